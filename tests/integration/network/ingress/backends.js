// backends.js DIRECTORY: the pods and the DNS server of backends.sh, with the certificates in that directory.
// A pod answers with a line for each fact about the request, unless the query asks for something else:
//   status=N, header=NAME:VALUE   the status, and a header of the response
//   sleep=SECONDS                 a pause before it reads the request
//   fail=HOW, times=N             the first N attempts (1) get this status, or "reset", "silence" or "garbage"; after=SECONDS delays that
//   bytes=N, framing=HOW          that many bytes, in "chunks" (the default), with a "length", or up to the connection's "end"
//   end=HOW                       "close", "reset" or "silence" in place of the end of those bytes
//   notes=NAME                    the files NAME.began, NAME.sent and NAME.closed in the directory show its progress
const fs = require('fs');
const { setTimeout: sleep } = require('timers/promises');

const path = (name) => `${process.argv[2]}/${name}`;
const BLOCK = Buffer.from(Array.from({ length: 10000 }, (_, i) => `${i}`.padStart(9).concat('\n')).join(''));
const attempts = new Map();
const connections = new Map(); // by the client's port; only a TCP socket can be reset, and TLS hides it

function breakOff(how, socket) {
  if (how === 'reset') connections.get(`${socket.localAddress} ${socket.remotePort}`).resetAndDestroy();
  else if (how === 'close') socket.end();
  else if (how === 'garbage') socket.end('HTTP/1.1 200 OK\r\nno header\r\n\r\n');
}

async function sendBytes(query, response, note) {
  const size = Number(query.get('bytes'));
  const { socket } = response;
  if (query.get('framing') === 'end') response.removeHeader('Transfer-Encoding');
  if (query.get('framing') === 'length') response.setHeader('Content-Length', size + (query.has('end') ? 1 : 0));
  for (let sent = 0; sent < size && !socket.destroyed; sent += BLOCK.length) {
    await new Promise((resolve) => { response.write(BLOCK.subarray(0, size - sent), resolve); });
    note('sent', Math.min(size, sent + BLOCK.length));
  }
  if (!query.has('end')) {
    response.end();
    return;
  }
  await sleep(300); // a reset discards what nginx has not read yet
  breakOff(query.get('end'), socket);
}

function describe(request, size) {
  const { socket } = request;
  const tls = socket.encrypted && {
    sni: socket.servername || 'none', client: socket.getPeerCertificate().subject?.CN, tls: socket.getProtocol(), cipher: socket.getCipher().name,
  };
  return Object.entries({ url: request.url, size, ...tls, ...request.headers }).map(([name, value]) => `${name}=${value ?? ''}\n`).join('');
}

const pod = (name) => async (request, response) => {
  const query = new URL(request.url, 'http://pod').searchParams;
  const note = (what, text) => query.has('notes') && fs.appendFileSync(path(`${query.get('notes')}.${what}`), `${text}\n`);
  const attempt = (attempts.get(request.headers['x-request-id']) ?? 0) + 1;
  const failure = attempt <= (query.get('times') ?? 1) && query.get('fail');
  let size = 0;
  attempts.set(request.headers['x-request-id'], attempt);
  note('began', name);
  response.on('close', () => note('closed', name));
  await sleep(1000 * query.get('sleep'));
  await new Promise((resolve) => { request.on('data', (data) => { size += data.length; }).on('end', resolve); });
  if (failure) await sleep(1000 * query.get('after'));
  if (failure && !Number(failure)) {
    breakOff(failure, request.socket);
    return;
  }
  response.statusCode = Number(failure || query.get('status') || 200);
  response.setHeader('Content-Type', 'text/html').setHeader('X-Pod', name).setHeader('X-Attempt', attempt);
  if (query.has('header')) response.setHeader(...query.get('header').split(/:(.*)/, 2));
  // nginx would reuse a TLS connection for an Ingress with other TLS settings.
  if (request.socket.encrypted && !query.has('bytes')) response.setHeader('Connection', 'close');
  if (query.has('bytes')) await sendBytes(query, response, note);
  else response.end(describe(request, size));
};

// The authentication server, the mirror and the server of error pages.
function assist(request, response) {
  const { headers } = request;
  request.resume().on('end', () => {
    if (request.url === '/mirror') fs.writeFileSync(path(`${headers['x-request-id']}.mirrored`), headers.host);
    const status = request.url === '/check' ? { good: 200, bad: 403 }[headers['x-key']] ?? 401 : Number(headers['x-code'] ?? 200);
    response.writeHead(status, {
      'X-Pod': 'assistant',
      'X-User': `${request.method} ${headers['x-auth-request-redirect']}`,
      'Set-Cookie': 'session=1',
      ...(status === 401 && { 'WWW-Authenticate': 'Bearer' }),
    }).end();
  });
}

function listen(server, port, address) {
  server.keepAliveTimeout = 0;
  server.requestTimeout = 0;
  server.on('connection', (socket) => connections.set(`${address} ${socket.remotePort}`, socket)).listen(port, address);
}
for (const [number, name] of [[11, 'a'], [12, 'b'], [13, 'c'], [14, 'canary']]) {
  const tls = { key: fs.readFileSync(path('deep.key')), cert: fs.readFileSync(path('deep.crt')), requestCert: true, rejectUnauthorized: false };
  listen(require('http').createServer(pod(name)), 80, `10.1.2.${number}`);
  listen(require('https').createServer(tls, pod(name)), 443, `10.1.2.${number}`);
}
listen(require('http').createServer(assist), 80, '10.1.2.20');

// The file "names" has a line for each name, with its IPv4 addresses. They follow a CNAME, as those of hosted services do.
const dns = require('dgram').createSocket('udp4');
dns.on('message', (query, from) => {
  const labels = [];
  let end = 12;
  for (; query[end]; end += query[end] + 1) labels.push(query.toString('ascii', end + 1, end + 1 + query[end]));
  const lines = fs.readFileSync(path('names'), 'ascii').split('\n').map((line) => line.split(' '));
  const known = lines.find(([name]) => name === labels.join('.'));
  const record = (owner, type, data) => Buffer.from([0xc0, owner, 0, type, 0, 1, 0, 0, 0, 30, 0, data.length, ...data]);
  const addresses = known && query.readUInt16BE(end + 1) === 1 ? known.slice(1) : [];
  const records = known ? [record(12, 5, [1, 120, 0xc0, 12]), ...addresses.map((text) => record(end + 17, 1, text.split('.')))] : [];
  const header = Buffer.from([query[0], query[1], 0x81, known ? 0x80 : 0x83, 0, 1, 0, records.length, 0, 0, 0, 0]);
  dns.send(Buffer.concat([header, query.subarray(12, end + 5), ...records]), from.port, from.address);
}).bind(53, '127.0.0.1');
