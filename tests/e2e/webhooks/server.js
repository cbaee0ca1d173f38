// Webhooks of all manners, by their path. GET /calls/PATH tells how often one was asked, GET /last/PATH what it was asked last.
const fs = require('fs')
const calls = {}, last = {}

const patch = (...operations) => ({ patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(operations)).toString('base64') })
const denied = (message, more) => ({ allowed: false, status: { message, ...more } })

// request => response; the review's uid is added.
const admission = {
  allow: () => ({}),
  deny: (r) => denied(`${r.userInfo.username} may not ${r.operation} ${r.resource.resource}${r.subResource ? '/' + r.subResource : ''} ${r.name}`),
  reason: () => denied('come back later', { code: 429, reason: 'TooManyRequests', details: { retryAfterSeconds: 0 } }),
  silent: () => ({ allowed: false }),
  label: (r) => patch({ op: 'add', path: '/metadata/labels', value: { ...r.object.metadata.labels, hooked: 'yes' } }),
  // Counts in the object how often it was asked about it.
  count: (r) => {
    const labels = r.object.metadata.labels || {}
    return patch({ op: 'add', path: '/metadata/labels', value: { ...labels, seen: String(1 + Number(labels.seen || 0)), ofhooked: labels.hooked || 'no' } })
  },
  sidecar: (r) => patch({ op: 'add', path: '/spec/containers/-', value: { name: 'sidecar', image: r.object.spec.containers[0].image, command: ['sleep', '1000'] } }),
  warn: () => ({ warnings: ['mind the gap'], auditAnnotations: { gap: 'wide' } }),
  warnings: () => ({ warnings: Array.from({ length: 500 }, (_, i) => `${i} `.repeat(300)) }),
  impossible: () => patch({ op: 'replace', path: '/metadata/labels/missing', value: 'x' }),
  wrongtype: () => patch({ op: 'add', path: '/data', value: 'no map' }),
  mischief: () => patch({ op: 'replace', path: '/metadata/name', value: 'another' }),
  lie: () => ({ uid: 'another' }),
}
// Version v1 has spec.hostPort "a:1", v2 spec.host and spec.port.
function converted(object, apiVersion) {
  const { hostPort, host, port } = object.spec || {}
  const [a, b] = (hostPort || '').split(':')
  const spec = apiVersion.endsWith('/v2') ? { host: host ?? a, port: port ?? b } : { hostPort: hostPort ?? `${host}:${port}` }
  return { ...object, apiVersion, spec }
}
const conversion = {
  convert: (r) => ({ result: { status: 'Success' }, convertedObjects: r.objects.map((o) => converted(o, r.desiredAPIVersion)) }),
  refuse: () => ({ result: { status: 'Failed', message: 'no way' } }),
  rename: (r) => ({ result: { status: 'Success' },
    convertedObjects: r.objects.map((o) => ({ ...converted(o, r.desiredAPIVersion), metadata: { ...o.metadata, name: 'another' } })) }),
}
// What is no answer at all.
const broken = {
  hang: () => {},
  die: (res) => res.destroy(),
  error: (res) => res.writeHead(500).end('it does not work today'),
  page: (res) => res.end('<html>hello</html>'),
  empty: (res) => res.end(),
  huge: (res) => { const mb = Buffer.alloc(1 << 20, ' '); let n = 64; const more = () => n-- ? res.write(mb, more) : res.end(); more() },
}
// Answers after which the connection is closed without TLS's farewell, as Python's http.server does it.
const abrupt = {
  unframed: (body) => `HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n${body}`,
  cut: (body) => `HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: ${body.length + 1}\r\n\r\n${body}`,
}

function answer(req, res) {
  const name = req.url.split('?')[0].slice(1)
  if (req.method === 'GET') {
    const [what, path] = name.split('/')
    res.end(what === 'calls' ? String(calls[path] || 0) : JSON.stringify(last[path] || null))
    return
  }
  const parts = []
  req.on('data', (p) => parts.push(p))
  req.on('end', () => {
    calls[name] = (calls[name] || 0) + 1
    const review = last[name] = JSON.parse(Buffer.concat(parts))
    if (broken[name]) return broken[name](res)
    const response = { uid: review.request.uid, ...(conversion[name] ? conversion[name](review.request) : { allowed: true, ...admission[name]?.(review.request) }) }
    const body = JSON.stringify({ apiVersion: review.apiVersion, kind: review.kind, response })
    if (abrupt[name]) return req.socket.write(abrupt[name](body), () => req.socket.destroy())
    res.setHeader('Content-Type', 'application/json')
    res.end(body)
  })
}
const tls = { key: fs.readFileSync('/server/tls.key'), cert: fs.readFileSync('/server/tls.crt') }
require('https').createServer(tls, answer).listen(8443)
require('http').createServer(answer).listen(8080) // for GET
