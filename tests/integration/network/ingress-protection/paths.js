// paths.js SEED COUNT: sends generated requests to the hosts of path-sites.js, and is their backends and their auth-url. A violation is
// a request that reaches a backend with a path that its host forbids, or with another path or host than auth-url was asked about.
const http = require('http');
const http2 = require('http2');
const { posix } = require('path');
const { PORTS, sites } = require('./path-sites');

const [seed, count] = process.argv.slice(2).map(Number);
const hosts = Object.keys(sites);
const CLIENTS = 8;
const REQUESTS_PER_CONNECTION = 50;

// --- requests ---

let state = seed;
function random(below) {
  state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
  return Math.floor((state / 2 ** 32) * below);
}
const pick = (list) => list[random(list.length)];
const sometimes = (oneIn, list, otherwise = '') => (random(oneIn) ? otherwise : pick(list));

const NAMES = ['admin', 'admin', 'admin', 'app', 'pub', 'static', 'x', 'x', 'ADMIN', 'pub-private', 'a%2Fb', 'caf%C3%A9', '', '.', '..', '..'];
const SEPARATORS = ['//', '%2F', '%2f', '/%2F', '%252F', '\\', '%5C', '/./', '/../', ''];
const SUFFIXES = [';', ';x', ';x%2Fx', '%3B', '..', '.', '#', '%23', '?', '%3F', '%20', '%0A', '%09', '%00', '%25', '%', '%FF'];

function escapeOneCharacter(name) {
  const at = random(name.length);
  return name.slice(0, at) + pick(['%', '%', '%25']) + name.charCodeAt(at).toString(16) + name.slice(at + 1);
}

function generateSegment() {
  const name = pick(NAMES);
  return (name && !random(6) ? escapeOneCharacter(name) : name) + sometimes(5, SUFFIXES);
}

function generateRequest(id) {
  const host = pick(hosts);
  const start = sites[host].example.split('/')[1];
  let target = sometimes(10, ['//', '/\\', '//x/', '/\\x/'], '/') + (random(3) ? start + sometimes(8, SUFFIXES) : generateSegment());
  for (let n = random(5); n > 0; n--) target += sometimes(3, SEPARATORS, '/') + generateSegment();
  target += sometimes(6, ['?', '?a=/../admin', '?a#b']);
  const version = pick([1, 1, 2]);
  if (version === 1 && !random(5)) return { id, version, host: sometimes(2, hosts, host), target: `http://${host}${target}` };
  return { id, version, host, target };
}

// --- backends ---

const decode = (path) => path.replace(/%([0-9a-f]{2})/gi, (_, code) => String.fromCharCode(parseInt(code, 16)));
const withoutParameters = (path) => path.replace(/;[^/]*/g, '');
const withSlashes = (path) => path.replace(/\\/g, '/');
// What applications take a request's path for.
const readings = {
  literal: (path) => path,
  decoded: decode,
  normalized: (path) => posix.normalize(path),
  'decoded and normalized': (path) => posix.normalize(decode(path)),
  'WHATWG URL': (path) => (URL.canParse(path, 'http://a') ? new URL(path, 'http://a').pathname : path),
  servlet: (path) => posix.normalize(decode(withoutParameters(path))),
  Windows: (path) => posix.normalize(withSlashes(decode(path))),
};

const sent = [];
const authorized = new Map(); // request's number -> the URL that auth-url was asked about
const violations = new Map();

function findViolation({ headers, url }) {
  const host = headers.host ?? headers[':authority'];
  const asked = authorized.get(headers['x-id']);
  const [path] = url.split('?');
  const reading = Object.keys(readings).find((name) => sites[host].forbidden.test(readings[name](path)));
  if (reading) return `${host} got ${url}, which is forbidden (${reading})`;
  const isRewritten = sites[host].both?.['rewrite-target'];
  return asked && !isRewritten && asked !== host + url && `${host} got ${url}, but auth-url was asked about ${asked}`;
}

function serveBackend(request, response) {
  const violation = findViolation(request);
  if (violation) violations.set(request.headers['x-id'], violation);
  response.end();
}

function serveAuth({ headers, url }, response) {
  authorized.set(headers['x-id'], headers['x-original-url'].replace(/^https?:\/\//, ''));
  response.writeHead(url === '/everybody' ? 200 : 403).end();
}

// --- clients ---

const agent = new http.Agent({ keepAlive: true });
// A connection's error also fails its open requests.
const connect = () => http2.connect('https://127.0.0.1:8443', { rejectUnauthorized: false }).on('error', () => {});

// Resolves to the status.
const send = (session, { id, version, host, target }) => new Promise((resolve, reject) => {
  if (version === 1) {
    http.get({ agent, host: '127.0.0.1', port: 8080, path: target, headers: { host, 'x-id': id } },
      (response) => response.resume().on('end', () => resolve(response.statusCode))).on('error', reject);
  } else {
    session.request({ ':authority': host, ':path': target, 'x-id': id })
      .on('response', (headers) => resolve(headers[':status'])).on('error', reject).resume();
  }
});

async function runClient(statuses) {
  while (sent.length < count) {
    const session = connect();
    for (let n = 0; n < REQUESTS_PER_CONNECTION && sent.length < count; n++) {
      const request = generateRequest(sent.length);
      sent.push(request);
      const status = await send(session, request);
      statuses[status] = (statuses[status] ?? 0) + 1;
    }
    session.close();
  }
}

// Refusing everything would pass, too, so each host must serve its example.
async function waitUntilServed(host) {
  const deadline = Date.now() + 20000 * (process.env.PATIENCE ?? 1);
  while (await send(null, { id: host, version: 1, host, target: sites[host].example }) !== 200) {
    if (Date.now() > deadline) throw new Error(`${host} does not serve ${sites[host].example}`);
    await new Promise((resolve) => { setTimeout(resolve, 100); });
  }
}

async function main() {
  // nginx closes idle connections first.
  http.createServer({ keepAliveTimeout: 0 }, serveBackend).listen(PORTS.http);
  http.createServer({ keepAliveTimeout: 0 }, serveAuth).listen(PORTS.auth);
  http2.createServer(serveBackend).listen(PORTS.h2c);
  await Promise.all(hosts.map(waitUntilServed));
  const statuses = {};
  await Promise.all(Array.from({ length: CLIENTS }, () => runClient(statuses)));
  [...violations].slice(0, 20).forEach(([id, violation]) => console.log(`${JSON.stringify(sent[id])}: ${violation}`));
  console.log(`seed ${seed}: ${violations.size} violations in ${count} requests; statuses: ${JSON.stringify(statuses)}`);
  process.exit(violations.size || statuses[200] < count / 10 ? 1 : 0);
}

main();
