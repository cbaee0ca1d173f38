// The backends, and a name server for the ExternalName Services. Each port takes HTTP/1.1 and HTTP/2, with or without TLS, and UDP.
/* global module */
const dgram = require('dgram');
const http = require('http');
const http2 = require('http2');
const net = require('net');

const NAME_SERVER = '10.1.3.1';
const ADDRESSES = { a: '10.1.3.11', b: '10.1.3.12', far: '10.1.3.13' };
const PORTS = [80, 81];
const SLOW_MS = 1500;

// The value of a request's header x-probe -> what each backend has received.
const received = new Map();

function answer(name, request, response) {
  const { headers, socket } = request;
  received.get(headers['x-probe'])?.push({
    name,
    lines: [
      `via ${socket.encrypted ? 'TLS ' : ''}HTTP/${request.httpVersion}`,
      `path ${request.url}`,
      `host ${headers[':authority'] || headers.host}`,
      ...(socket.encrypted ? [`sni ${socket.servername}`, `client ${socket.getPeerCertificate().subject?.CN || 'none'}`] : []),
      ...Object.entries(headers).map(([header, value]) => `> ${header}: ${value}`),
    ],
  });
  request.resume();
  for (const header of ['x-one', 'x-two']) response.setHeader(header, 'old');
  if (headers['x-slow'] === 'body') response.write(' ');
  if (headers['x-slow']) setTimeout(() => response.end(name), SLOW_MS);
  else response.end(name);
}

function listen(name, address, port, keyPair) {
  const handle = (request, response) => answer(name, request, response);
  const secure = http2.createSecureServer({ ...keyPair, allowHTTP1: true, requestCert: true, rejectUnauthorized: false }, handle);
  const h2c = http2.createServer(handle);
  const plain = http.createServer(handle);
  net.createServer((socket) => socket.on('error', () => {}).once('data', (first) => {
    socket.pause().unshift(first);
    const server = (first[0] === 0x16 && secure) || (first.toString('latin1', 0, 3) === 'PRI' && h2c) || plain;
    server.emit('connection', socket);
    if (server === plain) socket.resume();
  })).listen(port, address);
  const udp = dgram.createSocket('udp4', (_, from) => udp.send(name, from.port, from.address)).bind(port, address);
}

// NAME.test has the address of the backend NAME, and no other records.
function resolve(query) {
  const end = query.indexOf(0, 12) + 5;
  const address = query.readUInt16BE(end - 4) === 1 && ADDRESSES[query.toString('latin1', 13, 13 + query[12])];
  const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, address ? 1 : 0, 0, 0, 0, 0];
  const record = address ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...address.split('.').map(Number)] : [];
  return Buffer.from([...header, ...query.subarray(12, end), ...record]);
}

// A backend answers with its name and port, such as "a:80".
function startBackends(keyPair) {
  for (const [name, address] of Object.entries(ADDRESSES)) for (const port of PORTS) listen(`${name}:${port}`, address, port, keyPair);
  const dns = dgram.createSocket('udp4', (query, from) => dns.send(resolve(query), from.port, from.address)).bind(53, NAME_SERVER);
}

module.exports = { ADDRESSES, PORTS, received, startBackends };
