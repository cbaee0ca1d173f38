// Sends the request of a case, and describes the result in lines:
//   status 200, backend a:80, < HEADER: VALUE, certificate NAME    what the client has received
//   via TLS HTTP/1.1, path /, host NAME, > HEADER: VALUE, sni NAME, client NAME    what that backend has received
//   mirror b:80, mirror none    which other backends have received it
//   no answer, cut off
// A request has these optional members: method, path, headers, host, port (the Gateway's), tls, as (the client's certificate), repeat
// (the lines are those of all repetitions), and mirror (waits for the mirrors).
/* global module */
const dgram = require('dgram');
const http = require('http');
const http2 = require('http2');
const net = require('net');
const tls = require('tls');
const { keyPair } = require('./api');
const { received } = require('./backends');

const ANSWER_MS = 10000;
const DATAGRAM_MS = 1000;
let probes = 0;

function sendDatagram(port) {
  const socket = dgram.createSocket('udp4');
  return new Promise((resolve) => {
    socket.on('message', (name) => resolve([`backend ${name}`])).send('ping', port, '127.0.0.1');
    setTimeout(resolve, DATAGRAM_MS, ['no answer']);
  }).finally(() => socket.close());
}

function readBody(stream, status, headers, resolve) {
  let body = '';
  stream.on('data', (part) => { body += part; }).on('error', () => {});
  stream.on('close', () => resolve({ status, headers, body: body.trim(), isComplete: stream.complete ?? !stream.rstCode }));
}

// nginx reads a connection's next request only after the mirrors of the last one have answered.
async function sendHttp1(socket, { method, path, mirror }, headers) {
  const agent = Object.assign(new http.Agent({ keepAlive: true }), { createConnection: () => socket });
  const send = (options) => new Promise((resolve) => {
    http.request({ agent, ...options }, (response) => readBody(response, response.statusCode, response.headers, resolve))
      .on('error', () => resolve()).end();
  });
  const response = await send({ method, path, headers });
  return mirror && response ? await send({ headers: { host: 'nobody.test' } }) && response : response;
}

const sendGrpc = (socket, { path = '/shop.Cart/Get' }, { host, ...headers }) => new Promise((resolve) => {
  const session = http2.connect(`http://${host}`, { createConnection: () => socket }).on('error', () => resolve()).on('close', resolve);
  const stream = session.request({ ':authority': host, ':method': 'POST', ':path': path, 'content-type': 'application/grpc', ...headers });
  stream.on('response', (response) => readBody(stream, response[':status'], response, resolve)).on('error', () => resolve()).end();
});

function describe(response, arrivals) {
  const answered = arrivals.find(({ name }) => name === response.body);
  const mirrors = arrivals.filter((arrival) => arrival !== answered).map(({ name, lines }) => `mirror ${name} ${lines[0]}`);
  return [
    `status ${response.status}`,
    ...(response.isComplete ? [] : ['cut off']),
    ...(answered ? [`backend ${answered.name}`, ...answered.lines] : []),
    ...Object.entries(response.headers).map(([name, value]) => `< ${name}: ${value}`),
    ...(mirrors.length ? mirrors : ['mirror none']),
  ];
}

async function sendRequest(routeKind, port, request) {
  const id = String(probes += 1);
  const lines = [];
  const socket = request.tls || routeKind === 'TLSRoute'
    ? tls.connect({ host: '127.0.0.1', port, servername: request.host, rejectUnauthorized: false, ...(request.as && keyPair(request.as)) })
    : net.connect(port, '127.0.0.1');
  socket.on('secureConnect', () => lines.push(`certificate ${socket.getPeerCertificate().subject.CN}`));
  const timer = setTimeout(() => socket.destroy(), ANSWER_MS);
  received.set(id, []);
  const send = routeKind === 'GRPCRoute' ? sendGrpc : sendHttp1;
  const response = await send(socket, request, { host: request.host, 'x-probe': id, ...request.headers });
  clearTimeout(timer);
  socket.destroy();
  return [...lines, ...(response ? describe(response, received.get(id)) : ['no answer'])];
}

// port: the one behind the Gateway's in the controller's pod.
async function probe(routeKind, port, request) {
  const lines = new Set();
  for (let i = 0; i < (request.repeat || 1) && !lines.has('no answer'); i += 1) {
    for (const line of await (routeKind === 'UDPRoute' ? sendDatagram(port) : sendRequest(routeKind, port, request))) lines.add(line);
  }
  return [...lines];
}

module.exports = { probe };
