// One backend for every kind of route. Its certificate comes from the environment, where the test puts it.
const { NAME: name, CERT: cert, KEY: key } = process.env;
const greetAndEcho = (greeting) => (socket) => {
  socket.on('error', () => {});
  socket.write(`${name} ${greeting}\n`);
  socket.pipe(socket);
};
const respond = (request, response) => {
  response.addTrailers({ 'grpc-status': '0' });
  response.write(`${name} http/${request.httpVersion} ${request.url} sni=${request.socket.servername}\n`);
  request.pipe(response);
};
const udp = require('dgram').createSocket('udp6');
udp.on('message', (text, from) => udp.send(`${name} udp ${text}`, from.port, from.address)).bind(7001);
require('net').createServer({ allowHalfOpen: true }, greetAndEcho('tcp')).listen(7000);
require('tls').createServer({ cert, key }, greetAndEcho('tls')).listen(7443);
require('http2').createSecureServer({ cert, key, allowHTTP1: true }, respond).listen(8443);
require('http2').createServer(respond).listen(8080);
