// servers.js DIRECTORY: kube-proxy's page, which is the file `page` there, and pods that answer with their node's name.
// The pods of the node `far` hold their answers back while the file `frozen` exists.
const fs = require('fs');
const http = require('http');
const path = (name) => `${process.argv[2]}/${name}`;
const nodeOf = (socket) => (socket.localAddress.endsWith('.4') ? 'far' : 'here');
const when = (condition, action) => (condition() ? action() : setTimeout(when, 20, condition, action));

http.createServer((request, response) => {
  fs.appendFileSync(path('polls'), `${request.socket.remotePort}\n`);
  const page = fs.readFileSync(path('page'), 'utf8');
  if (page.trim() !== 'hang') response.end(page);
}).listen(10256, '127.0.0.1');

const serve = (request, response) => {
  const node = nodeOf(request.socket);
  fs.appendFileSync(path('requests'), `${node} ${request.method} ${request.url}\n`);
  if (request.url === '/stream') {
    response.write('begun\n');
    when(() => fs.existsSync(path('finish')), () => response.end(`${node} finished\n`));
  } else {
    request.resume().on('end', () => when(() => node === 'here' || !fs.existsSync(path('frozen')), () => response.end(`${node}\n`)));
  }
};
http.createServer(serve).listen(9010, '0.0.0.0').on('upgrade', (request, socket) => {
  socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n');
  socket.on('error', () => {}).on('data', (data) => socket.write(`${nodeOf(socket)} ${data}`));
});
const pair = { key: fs.readFileSync(path('named.key')), cert: fs.readFileSync(path('named.crt')) };
require('https').createServer(pair, serve).listen(9011, '0.0.0.0');
