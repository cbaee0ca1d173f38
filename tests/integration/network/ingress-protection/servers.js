// servers.js DIRECTORY SOCKET: the backends of ingress-protection.sh, with the certificates in that directory.
const fs = require('fs');
const read = (name) => fs.readFileSync(`${process.argv[2]}/${name}`);
const plain = (name) => (request, response) => {
  response.setHeader('X-Powered-By', 'node');
  if (request.url === '/to-closed') response.setHeader('X-Accel-Redirect', '/closed');
  if (request.url === '/closed') fs.appendFileSync(`${process.argv[2]}/closed-requests`, `${name}\n`);
  request.resume().on('end', () => response.end(`${name} ${request.url} ${JSON.stringify(request.headers)}\n`));
};
const secure = (request, response) => {
  const { socket } = request;
  const client = (socket.getPeerCertificate().subject || {}).CN;
  response.end(`secure http/${request.httpVersion} sni=${socket.servername} client=${client} ${socket.getProtocol()}`
    + ` ${socket.getCipher().name}\n`);
};
const listenSecurely = (port, name, options) => require('http2').createSecureServer({
  key: read(`${name}.key`), cert: read(`${name}.crt`), allowHTTP1: true, requestCert: true, rejectUnauthorized: false, ...options,
}, secure).listen(port);

require('http').createServer(plain('private')).listen(9001);
require('http').createServer(plain('public')).listen(9002);
require('http').createServer((request, response) => response.writeHead(request.headers['x-key'] === 'good' ? 200 : 401).end()).listen(9003);
listenSecurely(9004, 'backend');
listenSecurely(9005, 'deep');
listenSecurely(9006, 'backend', { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' });
listenSecurely(9007, 'named');

// Stands for a socket in the controller's pod, which no request may reach.
require('http').createServer((request, response) => {
  fs.appendFileSync(`${process.argv[2]}/socket-requests`, `${request.url}\n`);
  response.end();
}).listen({ path: process.argv[3], writableAll: true });
