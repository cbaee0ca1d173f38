// The cases of the five kinds of route; see row.js. Without a case's fields, a route sends $id.test to port 80 of the Service a.
/* global module */
const { descriptive, effect, ignored, under, unsupported } = require('./row');

const A = 'backend a:80';
const B = 'backend b:80';
const MANY = { request: { repeat: 20 } };
const failed = (kind) => ({ HTTPRoute: 'status 500', GRPCRoute: 'status 503' }[kind] || 'no answer');
const unrouted = (kind) => (kind === 'HTTPRoute' || kind === 'GRPCRoute' ? 'status 404' : 'no answer');
const invalidKind = (kind) => `${kind} ResolvedRefs=False/InvalidKind .*`;
const refused = (kind) => ['status 500', `${kind} Accepted=False/UnsupportedValue .*`];

// --- all kinds ---

const commonRows = (kind) => [
  effect('parentRefs.group', 'example.com', A, unrouted(kind)),
  effect('parentRefs.kind', 'Service', A, unrouted(kind)),
  effect('parentRefs.name', 'nobody', A, unrouted(kind)),
  effect('parentRefs.namespace', 'default', A, unrouted(kind)),
  effect('parentRefs.port', 8002, A, [unrouted(kind), `${kind} Accepted=True/Accepted`]),
  effect('parentRefs.sectionName', 'other', A, [unrouted(kind), `${kind} Accepted=True/Accepted`]),
  unsupported('useDefaultGateways', 'All', A, [A, ignored(kind, 'useDefaultGateways')]),
  descriptive('rules.name', 'first', [A, `${kind} Accepted=True/Accepted`]),
  unsupported('rules.backendRefs.group', 'example.com', A, [failed(kind), invalidKind(kind)]),
  unsupported('rules.backendRefs.kind', 'Bucket', A, [failed(kind), invalidKind(kind)]),
  effect('rules.backendRefs.name', 'b', A, B),
  effect('rules.backendRefs.namespace', '$ns-far', A, 'backend far:80'),
  effect('rules.backendRefs.port', 81, A, 'backend a:81'),
  ...[[0, undefined, [B, `!${A}`]], [1000000, 'large', [A, `!${B}`]]].map(([weight, label, result]) => effect(
    'rules.backendRefs.weight', weight, [A, B], result,
    { ...MANY, label, given: { 'rules.backendRefs': [{ name: 'a', port: 80 }, { name: 'b', port: 80 }] } },
  )),
];

const hostRows = (kind) => [
  effect('hostnames', ['other-$id.test'], A, unrouted(kind)),
  effect('hostnames', ['*.$id.test'], [unrouted(kind), `${kind} Accepted=True/Accepted`], A,
    { label: 'wildcard', request: { host: 'x.y.$id.test' } }),
];

const streamRows = (kind) => [
  ...commonRows(kind),
  ...(kind === 'TLSRoute' ? hostRows(kind) : []),
];

// --- HTTPRoute and GRPCRoute ---

// rows: for the fields of the filter, which has these settings without them.
const filter = (place, type, settings, rows) => {
  const name = { URLRewrite: 'urlRewrite', CORS: 'cors' }[type] || type[0].toLowerCase() + type.slice(1);
  return under(`${place}.${name}.`, { [place]: [{ type, [name]: settings }] }, rows);
};

// side: ">" for the headers of the request, "<" for those of the response. Both have x-one and x-two with the value "old".
function modifierRows(side) {
  const request = { headers: { 'x-one': 'old', 'x-two': 'old' } };
  const header = (name, value) => `${side} x-${name}: ${value}`;
  const changing = (verb) => ({ request, given: { [verb]: [{ name: 'X-One', value: 'new' }] } });
  return [
    effect('set.name', 'X-Two', [header('one', 'new'), header('two', 'old')], [header('one', 'old'), header('two', 'new')],
      changing('set')),
    effect('set.value', 'newer', header('one', 'new'), header('one', 'newer'), changing('set')),
    effect('add.name', 'X-Three', header('one', 'old, ?new'), [header('one', 'old'), header('three', 'new')], changing('add')),
    effect('add.value', 'newer', header('one', 'old, ?new'), header('one', 'old, ?newer'), changing('add')),
    effect('remove', ['X-ONE'], header('one', 'old'), [header('two', 'old'), `!${header('one', '.*')}`], { request }),
  ];
}

// The headers that nginx sets itself.
function proxyHeaderRows(kind) {
  const request = { headers: { authorization: 'old', 'x-request-id': 'old' } };
  const names = ['authorization', 'x-request-id', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-port', 'x-forwarded-proto'];
  const each = (value) => names.map((name) => `> ${name}: ${value}`);
  const all = names.map((name) => ({ name, value: 'new' }));
  const label = "nginx's own headers";
  return [
    effect('set', all, '> authorization: old', [...each('new'), 'host $id.test'], { label, request }),
    effect('add', all, '> authorization: old', each('[^,]+, ?new'), { label, request }),
    effect('remove', names, each('.+'), [A, ...each('.*').map((line) => `!${line}`)], { label, request }),
    effect('set', [{ name: 'Host', value: 'new.test' }], 'host $id.test', 'host new.test', { label: 'Host' }),
    unsupported('remove', ['Host'], A, [A, ignored(kind, 'Host')], { label: 'Host' }),
    unsupported('set', [{ name: 'X-Real-IP', value: 'new' }], A, ['> x-real-ip: 127.0.0.1', ignored(kind, 'X-Real-IP')],
      { label: 'X-Real-IP' }),
    unsupported('add', [{ name: 'Proxy', value: 'new' }], A, [A, ignored(kind, 'Proxy')], { label: 'Proxy' }),
  ];
}

const mirrorTo = (name) => ({ type: 'RequestMirror', requestMirror: { backendRef: { name, port: 80 } } });
const PLACES = ['rules.filters', 'rules.backendRefs.filters'];

const filterRows = (kind) => PLACES.flatMap((place) => [
  effect(`${place}.type`, 'ResponseHeaderModifier', ['> x-new: 1', '!< x-new: .*'], ['< x-new: 2', '!> x-new: .*'], {
    given: {
      [place]: [{
        type: 'RequestHeaderModifier',
        requestHeaderModifier: { set: [{ name: 'x-new', value: '1' }] },
        responseHeaderModifier: { set: [{ name: 'x-new', value: '2' }] },
      }],
    },
  }),
  ...filter(place, 'RequestHeaderModifier', {}, [...modifierRows('>'), ...(place === PLACES[0] ? proxyHeaderRows(kind) : [])]),
  ...filter(place, 'ResponseHeaderModifier', {}, [
    ...modifierRows('<'),
    effect('remove', ['Server'], '< server: nginx', [A, '!< server: .*'], { label: 'Server' }),
  ]),
  unsupportedFilter(place, 'ExtensionRef', { group: 'example.com', kind: 'Login', name: 'x' }, ['status 500', invalidKind(kind)]),
]);

// Its row replaces the whole list of filters, and counts for the filter's own fields.
function unsupportedFilter(place, type, settings, result, options) {
  const name = type[0].toLowerCase() + type.slice(1);
  return { ...unsupported(`${place}.${name}`, [{ type, [name]: settings }], A, result, options), path: place };
}

// what: headers or queryParams. The request has x-version=v1.
function pairRows(what, request) {
  const options = (type, value) => ({ request, given: { [`rules.matches.${what}`]: [{ name: 'x-version', type, value }] } });
  return [
    effect(`rules.matches.${what}.name`, 'x-other', A, 'status 404', options('Exact', 'v1')),
    effect(`rules.matches.${what}.value`, 'V1', A, 'status 404', options('Exact', 'v1')),
    effect(`rules.matches.${what}.type`, 'Exact', A, 'status 404', options('RegularExpression', 'v[0-9]')),
    effect(`rules.matches.${what}.name`, 'x_version', A, 'status 404', { ...options('Exact', 'v1'), label: 'underscore' }),
  ];
}

const requestRows = (kind) => [
  ...commonRows(kind),
  ...hostRows(kind),
  ...filterRows(kind),
  ...pairRows('headers', { headers: { 'X-Version': 'v1' } }),
  unsupported('rules.sessionPersistence', { sessionName: 'id', type: 'Cookie' }, A, [A, ignored(kind, 'sessionPersistence')]),
];

// --- GRPCRoute: the call is /shop.Cart/Get ---

const grpcRows = [
  ...requestRows('GRPCRoute'),
  ...under('rules.matches.method.', {}, [
    effect('service', 'shop.Stock', A, 'status 404', { given: { service: 'shop.Cart' } }),
    effect('method', 'Put', A, 'status 404', { given: { method: 'Get' } }),
    effect('type', 'Exact', A, 'status 404', { given: { type: 'RegularExpression', service: 'shop.Cart', method: 'G.t' } }),
  ]),
  ...PLACES.map((place) => unsupportedFilter(place, 'RequestMirror', mirrorTo('b').requestMirror, refused('GRPCRoute'))),
];

// --- HTTPRoute ---

const IN_SHOP = { request: { path: '/shop/cart?x=1' } };

// shows(path): the line that has the new path.
const pathRows = (shows) => [
  effect('path.type', 'ReplacePrefixMatch', shows('/full'), shows('/new/cart'),
    { ...IN_SHOP, given: { path: { type: 'ReplaceFullPath', replaceFullPath: '/full', replacePrefixMatch: '/new' } } }),
  effect('path.replaceFullPath', '/other', shows('/full'), shows('/other'),
    { ...IN_SHOP, given: { path: { type: 'ReplaceFullPath', replaceFullPath: '/full' } } }),
  effect('path.replacePrefixMatch', '', shows('/new/cart'), shows('/cart'),
    { ...IN_SHOP, given: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/new/' } } }),
];
const inShop = (rows) => under('', { 'rules.matches.path.value': '/shop' }, rows);

const UNCHANGED = '< location: http://$id.test:8001/';
const redirectRows = [
  effect('scheme', 'https', UNCHANGED, '< location: https://$id.test/'),
  effect('hostname', 'new.test', UNCHANGED, '< location: http://new.test:8001/'),
  effect('port', 80, UNCHANGED, '< location: http://$id.test/'),
  effect('statusCode', 308, 'status 302', 'status 308'),
];

const ORIGIN = 'https://app.example.com';
const allows = (what, value) => `< access-control-${what}: ${value}`;
const CROSS = { request: { headers: { origin: ORIGIN } } };
const PREFLIGHT = {
  request: {
    method: 'OPTIONS', headers: { origin: ORIGIN, 'access-control-request-method': 'PUT', 'access-control-request-headers': 'x-key' },
  },
};
const corsRow = (field, value, header, result, options) => effect(
  field, value, [allows('allow-origin', ORIGIN), `!${allows(header, '.*')}`], allows(header, result), options,
);
const originRow = (origin, label) => effect('allowOrigins', [origin], [A, `!${allows('allow-origin', '.*')}`],
  allows('allow-origin', ORIGIN), { ...CROSS, label, given: { allowOrigins: ['https://example.com'] } });
const corsRows = [
  originRow(ORIGIN),
  originRow('https://*.com', 'wildcard'),
  originRow(`${ORIGIN}:443`, 'default port'),
  corsRow('allowCredentials', true, 'allow-credentials', 'true', CROSS),
  corsRow('exposeHeaders', ['x-one', 'x-two'], 'expose-headers', 'x-one, x-two', CROSS),
  corsRow('allowMethods', ['GET', 'DELETE'], 'allow-methods', 'GET, DELETE', PREFLIGHT),
  corsRow('allowMethods', ['*'], 'allow-methods', 'PUT', { ...PREFLIGHT, label: 'wildcard' }),
  corsRow('allowHeaders', ['x-token'], 'allow-headers', 'x-token', PREFLIGHT),
  corsRow('allowHeaders', ['*'], 'allow-headers', 'x-key', { ...PREFLIGHT, label: 'wildcard' }),
  effect('maxAge', 600, ['status 204', allows('max-age', 5)], allows('max-age', 600), PREFLIGHT),
  unsupported('exposeHeaders', ['*'], A, [A, `!${allows('expose-headers', '.*')}`, ignored('HTTPRoute', 'exposeHeaders')],
    { ...CROSS, label: 'wildcard with credentials', given: { allowCredentials: true } }),
];

const MIRRORED = [A, 'mirror b:80 .*', '!mirror none'];
const SOMETIMES = [A, 'mirror b:80 .*', 'mirror none'];
const NEVER = [A, '!mirror b:80 .*'];
const mirroring = (repeat, given) => ({ request: { mirror: true, repeat }, given, backends: ['Service', 'ExternalName', 'HTTPS'] });
const mirrorRows = [
  unsupported('backendRef.group', 'example.com', MIRRORED, [...NEVER, invalidKind('HTTPRoute')], mirroring(1)),
  unsupported('backendRef.kind', 'Bucket', MIRRORED, [...NEVER, invalidKind('HTTPRoute')], mirroring(1)),
  effect('backendRef.name', 'b', 'mirror a:81 .*', 'mirror b:81 .*', mirroring(1, { backendRef: { name: 'a', port: 81 } })),
  effect('backendRef.namespace', '$ns-far', MIRRORED, [A, 'mirror far:80 .*'], mirroring(1)),
  effect('backendRef.port', 81, MIRRORED, [A, 'mirror b:81 .*'], mirroring(1)),
  effect('percent', 50, MIRRORED, SOMETIMES, mirroring(10)),
  effect('fraction.numerator', 0, MIRRORED, NEVER, mirroring(10, { fraction: { numerator: 100 } })),
  effect('fraction.denominator', 4, MIRRORED, SOMETIMES, mirroring(10, { fraction: { numerator: 2, denominator: 2 } })),
];

const slow = (part) => ({ request: { headers: { 'x-slow': part } } });
const timeoutRows = ['request', 'backendRequest'].flatMap((field) => [
  effect(field, '300ms', A, 'status 504', slow('start')),
  effect(field, '0s', 'status 504', A, { ...slow('start'), label: 'zero', given: { [field]: '300ms' } }),
  effect(field, '500ms', [A, '!cut off'], ['status 200', 'cut off'], { ...slow('body'), label: 'stalled body' }),
]);

const httpRows = [
  ...requestRows('HTTPRoute'),
  ...pairRows('queryParams', { path: '/?x-version=v1' }),
  effect('rules.matches.method', 'POST', A, 'status 404', { given: { 'rules.matches.method': 'GET' } }),
  unsupported('rules.matches.method', 'TRACE', 'status 405', ['status 405', ignored('HTTPRoute', 'TRACE')],
    { label: 'TRACE', request: { method: 'TRACE' } }),
  ...inShop([
    effect('rules.matches.path.value', '/sho', A, 'status 404', IN_SHOP),
    effect('rules.matches.path.type', 'Exact', A, 'status 404', IN_SHOP),
  ]),
  effect('rules.matches.path.type', 'RegularExpression', ['status 404', 'HTTPRoute Accepted=True/Accepted'], A,
    { ...IN_SHOP, label: 'expression', given: { 'rules.matches.path.value': '/s.*t' } }),
  ...PLACES.flatMap((place) => [
    ...filter(place, 'RequestRedirect', {}, redirectRows),
    ...inShop(filter(place, 'RequestRedirect', {}, pathRows((path) => `< location: http://$id.test:8001${path}\\?x=1`))),
    ...filter(place, 'URLRewrite', {}, [effect('hostname', 'new.test', 'host $id.test', 'host new.test')]),
    ...inShop(filter(place, 'URLRewrite', {}, pathRows((path) => `path ${path}\\?x=1`))),
    ...filter(place, 'CORS', { allowOrigins: [ORIGIN] }, corsRows),
    ...filter(place, 'RequestMirror', mirrorTo('b').requestMirror, mirrorRows),
    unsupportedFilter(place, 'RequestMirror', mirrorTo('b').requestMirror, [A, 'mirror b:80 via HTTP/1.1', ignored('HTTPRoute', 'h2c')],
      { request: { mirror: true }, backends: ['h2c'], protocols: 'any' }),
    ...filter(place, 'RequestMirror', { backendRef: { name: 'nobody', namespace: 'service-far', port: 80 } }, [
      effect('backendRef.name', 'b', [A, 'mirror none'], [A, 'mirror far:80 via HTTP/1.1'],
        { label: 'to a Service', request: { mirror: true }, backends: ['ExternalName', 'h2c'], protocols: 'any' }),
    ]),
    unsupportedFilter(place, 'ExternalAuth', { protocol: 'HTTP', backendRef: { name: 'b', port: 80 }, http: {} }, refused('HTTPRoute')),
  ]),
  unsupported('rules.backendRefs.filters', [mirrorTo('b')], A, [A, ignored('HTTPRoute', 'mirrors')],
    { label: 'fifth mirror', backends: ['Service'], given: { 'rules.filters': Array(4).fill(mirrorTo('b')) } }),
  unsupported('rules.filters', [mirrorTo('b'), { type: 'RequestRedirect', requestRedirect: {} }], A,
    ['status 302', ignored('HTTPRoute', 'redirect')], { label: 'mirror of a redirect', backends: ['Service'] }),
  ...under('rules.timeouts.', {}, timeoutRows),
  unsupported('rules.retry', { codes: [503], attempts: 2, backoff: '1s' }, A, [A, ignored('HTTPRoute', 'retry')]),
];

module.exports = { grpcRows, httpRows, streamRows };
