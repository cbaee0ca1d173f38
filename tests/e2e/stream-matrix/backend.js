// The pod's end of the streams. Without arguments it is a server; with `consume PACE` it reads its standard input.
// A request names a size (0: endless) or a pace: "bytes per second,offset of the pause,seconds of the pause".
const crypto = require('crypto');
const fs = require('fs');
const { pipeline } = require('stream');
const { setTimeout: sleep } = require('timers/promises');

const ignore = () => {};
const data = (size) => (size ? fs.createReadStream('/data/data', { end: size - 1 }) : fs.createReadStream('/data/endless'));

async function consume(input, pace) {
  const [rate, offset, pause] = pace.split(',').map(Number);
  let received = 0;
  const hash = crypto.createHash('sha256');
  for await (const piece of input.iterator({ destroyOnReturn: false })) {
    hash.update(piece);
    if (rate) await sleep((1000 * piece.length) / rate);
    if (received <= offset && offset < received + piece.length) await sleep(1000 * pause);
    received += piece.length;
  }
  return hash.digest('hex');
}

function serveHttp(request, response) {
  const query = new URL(request.url, 'http://backend').searchParams;
  if (query.has('pace')) {
    consume(request, query.get('pace')).then((sum) => response.end(sum), ignore);
  } else if (query.has('size')) {
    const size = Number(query.get('size'));
    if (query.has('length')) response.setHeader('Content-Length', size || 2 ** 40);
    pipeline(data(size), response, ignore);
  } else {
    response.setHeader('Content-Type', 'application/json');
    response.end('{"kind": "APIResourceList", "groupVersion": "streams.example.com/v1", "resources": []}');
  }
}

// The data follows the end of the client's input, or with the size "echo" that input comes back.
function serveRaw(socket, size) {
  socket.on('error', ignore);
  if (size === 'echo') socket.pipe(socket);
  else socket.resume().on('end', () => data(Number(size)).pipe(socket));
}

function serveUpgrade(request, socket) {
  socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: raw\r\n\r\n');
  serveRaw(socket, request.url.slice(1));
}

if (process.argv[2] === 'consume') {
  consume(process.stdin, process.argv[3]).then((sum) => process.stdout.write(sum));
} else {
  const options = { key: fs.readFileSync('/data/key'), cert: fs.readFileSync('/data/crt'), requestTimeout: 0, keepAliveTimeout: 0 };
  require('http').createServer(options, serveHttp).on('upgrade', serveUpgrade).listen(8080);
  require('https').createServer(options, serveHttp).listen(8443);
  require('net').createServer({ allowHalfOpen: true }, (socket) => {
    socket.once('data', (size) => {
      socket.write('!');
      serveRaw(socket, String(size));
    });
  }).listen(7000);
}
