// The hosts to which paths.js sends its requests. Each has open and closed rules, an example of an open path, and `forbidden`: the paths
// that its backend must never get from an anonymous client. Run by itself, this file prints their manifests.
/* global module */
const PORTS = { http: 9011, h2c: 9012, auth: 9013 };
const PREFIX = 'nginx.ingress.kubernetes.io/';
const ADMIN = /^\/admin(\/|$)/;
const NOT_STATIC = /^(?!\/static(\/|$))/;
const AUTH = 'http://paths-auth.default.svc';

const sites = {};
const objects = [];
const add = (apiVersion, kind, metadata, rest) => objects.push({ apiVersion, kind, metadata, ...rest });
const addGatewayObject = (kind, name, spec) => add('gateway.networking.k8s.io/v1', kind, { name }, { spec });

Object.entries(PORTS).forEach(([protocol, port]) => {
  const name = `paths-${protocol}`;
  const appProtocol = protocol === 'h2c' ? 'kubernetes.io/h2c' : undefined;
  add('v1', 'Service', { name }, { spec: { ports: [{ name: 'web', port: 80, appProtocol }] } });
  add('discovery.k8s.io/v1', 'EndpointSlice', { name, labels: { 'kubernetes.io/service-name': name } },
    { addressType: 'IPv4', ports: [{ name: 'web', port }], endpoints: [{ addresses: ['10.1.2.3'] }] });
});

// --- Ingresses: each layout with each kind of access rule ---

const prefix = (path) => ({ path, pathType: 'Prefix' });
const exact = (path) => ({ path, pathType: 'Exact' });
const regex = (path) => ({ path, pathType: 'ImplementationSpecific' });
const layouts = {
  prefix: { open: [prefix('/')], closed: [prefix('/admin')], example: '/x', forbidden: ADMIN },
  inverse: { open: [prefix('/pub'), exact('/app/x')], closed: [prefix('/')], example: '/pub', forbidden: /^(?!\/pub(\/|$)|\/app\/x$)/ },
  exact: { open: [prefix('/')], closed: [exact('/app/admin')], example: '/x', forbidden: /^\/app\/admin$/ },
  regex: {
    both: { 'use-regex': 'true' }, open: [prefix('/')], closed: [regex('/(app|pub)/.*admin')], example: '/x',
    forbidden: /^\/(app|pub)\/.*admin/is,
  },
  rewrite: {
    both: { 'rewrite-target': '/$1' }, open: [regex('/app/(.*)')], closed: [regex('/app/(admin.*)')], example: '/app/x',
    forbidden: /^\/admin/i,
  },
  subtree: {
    both: { 'rewrite-target': '/static/$1' }, open: [regex('/pub(.*)')], closed: [regex('/pub/*(admin.*)')], example: '/pub/x',
    forbidden: NOT_STATIC,
  },
};
const accessRules = {
  allowlist: { 'allowlist-source-range': '198.51.100.0/24' },
  denylist: { 'denylist-source-range': '127.0.0.0/8' },
  password: { 'auth-type': 'basic', 'auth-secret': 'users' },
  url: { 'auth-url': `${AUTH}/nobody` },
  certificate: { 'auth-tls-secret': 'ca' },
  mistyped: { 'allowlist-source-range': '198.51.100/24' },
  rejected: { 'server-snippet': 'deny all;' },
};
// The ways in which an open rule passes a request on.
const ways = [
  {},
  { 'backend-protocol': 'GRPC' },
  { 'custom-http-errors': '404', 'default-backend': 'public' },
  { 'mirror-target': 'http://paths-http.default.svc/', 'mirror-host': '$host' },
  { 'auth-url': `${AUTH}/everybody` },
];

function addIngress(name, host, paths, settings) {
  const annotations = Object.fromEntries(Object.entries(settings).map(([key, value]) => [PREFIX + key, value]));
  const backend = { service: { name: settings['backend-protocol'] ? 'paths-h2c' : 'paths-http', port: { number: 80 } } };
  add('networking.k8s.io/v1', 'Ingress', { name, annotations },
    { spec: { ingressClassName: 'nginx', rules: [{ host, http: { paths: paths.map((path) => ({ ...path, backend })) } }] } });
}

Object.entries(layouts).forEach(([layoutName, layout], i) => Object.entries(accessRules).forEach(([ruleName, rule], j) => {
  const name = `${layoutName}-${ruleName}`;
  const host = `${name}.test`;
  const way = { ...ways[(i + j) % ways.length] };
  if (way['mirror-target']) { // a mirror gets the path before the rewrite
    way['mirror-target'] = layout.both?.['rewrite-target'] ? '' : 'http://paths-http.default.svc$request_uri';
  }
  // The older Ingress decides whether the whole host needs a client certificate.
  const optional = ruleName === 'certificate' ? { ...rule, 'auth-tls-verify-client': 'optional' } : {};
  addIngress(`${name}-1`, host, layout.open, { ...layout.both, ...way, ...optional });
  addIngress(`${name}-2`, host, layout.closed, { ...layout.both, ...rule });
  if (j % 2 && !way['backend-protocol']) addIngress(`${name}-canary`, host, layout.open, { canary: 'true', 'canary-weight': '100' });
  sites[host] = layout;
}));

// --- HTTPRoutes and GRPCRoutes ---

const matching = (type, value) => ({ matches: [{ path: { type, value } }] });
const rewriting = (path) => ({ type: 'URLRewrite', urlRewrite: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: path } } });
const mirroring = { type: 'RequestMirror', requestMirror: { backendRef: { name: 'paths-http', port: 80 } } };
const unsupported = { filters: [{ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP' } }] };
const routes = {
  prefix: {
    open: { ...matching('PathPrefix', '/'), filters: [mirroring] }, closed: { ...matching('PathPrefix', '/admin'), ...unsupported },
    example: '/x', forbidden: ADMIN,
  },
  regex: { open: matching('RegularExpression', '/pub/[^/]*x'), example: '/pub/x', forbidden: /^(?!\/pub\/[^/]*x$)/ },
  subtree: { open: { ...matching('PathPrefix', '/pub'), filters: [rewriting('/static')] }, example: '/pub/x', forbidden: NOT_STATIC },
  rewrite: {
    open: { ...matching('PathPrefix', '/app'), filters: [rewriting('/')] }, closed: matching('PathPrefix', '/app/admin'),
    example: '/app/x', forbidden: ADMIN,
  },
};

function addRoute(kind, name, protocol, route) {
  const host = `${name}.test`;
  const rules = [{ ...route.open, backendRefs: [{ name: `paths-${protocol}`, port: 80 }] }, ...(route.closed ? [route.closed] : [])];
  addGatewayObject(kind, name, { parentRefs: [{ name: 'paths' }], hostnames: [host], rules });
  sites[host] = route;
}

addGatewayObject('Gateway', 'paths', { gatewayClassName: 'skiff', listeners: [
  { name: 'http', protocol: 'HTTP', port: 80, hostname: '*.route.test' },
  { name: 'https', protocol: 'HTTPS', port: 443, hostname: '*.route.test', tls: { certificateRefs: [{ name: 'site' }] } },
] });
Object.entries(routes).forEach(([name, route]) => ['http', 'h2c'].forEach((protocol) => {
  addRoute('HTTPRoute', `${name}-${protocol}.route`, protocol, route);
}));
addRoute('GRPCRoute', 'grpc.route', 'h2c',
  { open: { matches: [{ method: { service: 'pub' } }] }, example: '/pub/x', forbidden: /^(?!\/pub\/[^/]+$)/ });

module.exports = { PORTS, sites };
if (require.main === module) console.log(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
