// The cases of the kinds that are not routes; see row.js. Each has an HTTPRoute that sends $id.test to a Service's port 80.
/* global module */
const { descriptive, effect, ignored, under, unsupported } = require('./row');

const A = 'backend a:80';
const FAR = 'backend far:80';
const PARAMETERS = { group: 'example.com', kind: 'Settings', name: 'x' };

const classRows = [
  effect('controllerName', 'skiff.local/gateway-controller', ['no port', '!GatewayClass .*'], A,
    { given: { controllerName: 'example.com/other' } }),
  descriptive('description', 'For tests', [A, 'GatewayClass Accepted=True/Accepted .*']),
  unsupported('parametersRef', PARAMETERS, A, ['no port', 'GatewayClass Accepted=False/InvalidParameters .*']),
];

// --- Gateway: it has one HTTP listener, on port 8001 ---

const NOT_ALLOWED = ['status 404', 'HTTPRoute Accepted=False/NotAllowedByListeners .*'];
const selecting = (selector) => ({ given: { namespaces: { from: 'Selector', selector } } });
const BLUE = selecting({ matchExpressions: [{ key: 'team', operator: 'In', values: ['blue'] }] });
const ONLY_HTTP = { given: { kinds: [{ kind: 'HTTPRoute' }] } };
const allowedRouteRows = [
  effect('kinds.kind', 'GRPCRoute', A, NOT_ALLOWED, ONLY_HTTP),
  unsupported('kinds.group', 'example.com', A, [...NOT_ALLOWED, 'listener ResolvedRefs=False/InvalidRouteKinds .*'], ONLY_HTTP),
  effect('namespaces.from', 'Same', FAR, NOT_ALLOWED, { far: true }),
  effect('namespaces.selector.matchLabels', { team: 'red' }, A, NOT_ALLOWED, selecting({ matchLabels: { team: 'blue' } })),
  effect('namespaces.selector.matchExpressions.key', 'floor', A, NOT_ALLOWED, BLUE),
  effect('namespaces.selector.matchExpressions.operator', 'NotIn', A, NOT_ALLOWED, BLUE),
  effect('namespaces.selector.matchExpressions.values', ['red'], A, NOT_ALLOWED, BLUE),
];

const SITE = { certificateRefs: [{ name: 'site' }] };
const withHttps = (rows) => under('', { 'listeners.protocol': 'HTTPS', 'listeners.tls': SITE }, rows)
  .map((row) => ({ ...row, request: { tls: true, ...row.request } }));
const NO_CERTIFICATE = ['no answer', 'listener ResolvedRefs=False/InvalidCertificateRef .*'];
const OPTIONS = { 'example.com/min-version': '1.3' };
const listenerTlsRows = [
  unsupported('certificateRefs.group', 'example.com', A, NO_CERTIFICATE),
  unsupported('certificateRefs.kind', 'ConfigMap', A, NO_CERTIFICATE),
  effect('certificateRefs.name', 'bob', [A, 'certificate site'], [A, 'certificate bob']),
  effect('certificateRefs.namespace', '$ns-far', [A, 'certificate site'], [A, 'certificate stranger']),
  unsupported('certificateRefs', [{ name: 'site' }, { name: 'bob' }], A, ['certificate site', ignored('listener', 'certificate')],
    { label: 'several' }),
  unsupported('options', OPTIONS, A, ['no answer', 'listener Accepted=False/UnsupportedValue .*']),
];

// alice's certificate is from the CA in the ConfigMap ca. The other objects with CAs have the stranger's.
const VALIDATION = { validation: { caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] } };
const ALICE = { request: { as: 'alice' } };
const validationRows = [
  unsupported('caCertificateRefs.group', 'example.com', A, ['no answer', 'listener ResolvedRefs=False/InvalidCACertificateKind .*'], ALICE),
  effect('caCertificateRefs.kind', 'Secret', A, 'status 400', ALICE),
  effect('caCertificateRefs.name', 'other-ca', A, 'status 400', ALICE),
  effect('caCertificateRefs.namespace', '$ns-far', A, 'status 400', ALICE),
  effect('mode', 'AllowInsecureFallback', 'status 400', [A, '> ssl-client-verify: NONE']),
];

const NO_IDENTITY = ['status 503', 'Gateway ResolvedRefs=False/InvalidClientCertificateRef .*'];
const identityRows = [
  unsupported('group', 'example.com', 'client alice', NO_IDENTITY),
  unsupported('kind', 'ConfigMap', 'client alice', NO_IDENTITY),
  effect('name', 'bob', 'client alice', 'client bob'),
  effect('namespace', '$ns-far', 'client alice', 'client stranger'),
];

const gatewayRows = [
  effect('gatewayClassName', 'other', A, 'no port'),
  effect('addresses.value', '10.1.3.200', 'Service ClusterIP any', 'Service LoadBalancer 10.1.3.200', { given: { addresses: [{}] } }),
  unsupported('addresses.type', 'Hostname', A, ['no answer', 'Gateway Accepted=False/UnsupportedAddress .*'],
    { given: { addresses: [{}] } }),
  ...['labels', 'annotations'].map((map) => effect(
    `infrastructure.${map}`, { team: 'red' }, [A, `!Service ${map} team=.*`], `Service ${map} team=red`,
  )),
  unsupported('infrastructure.parametersRef', PARAMETERS, A, ['no port', 'Gateway Accepted=False/InvalidParameters .*']),
  unsupported('allowedListeners', { namespaces: { from: 'All' } }, [A, 'Gateway Accepted=True/Accepted'],
    [A, ignored('Gateway', 'allowedListeners')], { given: { allowedListeners: { namespaces: { from: 'None' } } } }),
  unsupported('defaultScope', 'All', [A, 'Gateway Accepted=True/Accepted'], [A, ignored('Gateway', 'defaultScope')],
    { given: { defaultScope: 'None' } }),
  effect('listeners.name', 'renamed', A, 'status 404', { given: { 'route:parentRefs.sectionName': 'main' } }),
  effect('listeners.hostname', '*.example.com', A, ['status 404', 'HTTPRoute Accepted=False/NoMatchingListenerHostname .*']),
  effect('listeners.port', 8002, ['no port', 'Gateway Accepted=True/Accepted'], A, { request: { port: 8002 } }),
  ...withHttps([
    effect('listeners.protocol', 'HTTP', A, 'no answer'),
    ...under('listeners.tls.', {}, listenerTlsRows),
    ...under('tls.frontend.default.validation.', { 'tls.frontend.default': VALIDATION }, validationRows),
    ...under('', { 'tls.frontend': { default: {}, perPort: [{ port: 8001, tls: VALIDATION }] } }, [
      effect('tls.frontend.perPort.port', 8002, 'status 400', A),
      ...under('tls.frontend.perPort.tls.validation.', {}, validationRows),
    ]),
  ]),
  ...under('listeners.tls.', { 'listeners.tls': SITE }, [
    effect('mode', 'Passthrough', [A, 'certificate site'], [A, 'certificate server'], { routeKind: 'TLSRoute' }),
    unsupported('options', OPTIONS, A, [A, ignored('listener', 'options')],
      { routeKind: 'TLSRoute', label: 'Passthrough', given: { mode: 'Passthrough' } }),
  ]),
  ...under('listeners.allowedRoutes.', {}, allowedRouteRows),
  ...under('tls.backend.clientCertificateRef.', { 'tls.backend.clientCertificateRef.name': 'alice' }, identityRows),
];

// --- ReferenceGrant: it allows the route to use the Services of another namespace ---

const grantRows = Object.entries({
  'from.group': 'example.com', 'from.kind': 'GRPCRoute', 'from.namespace': 'default',
  'to.group': 'example.com', 'to.kind': 'Secret', 'to.name': 'b',
}).map(([field, value]) => effect(field, value, FAR, ['status 500', 'HTTPRoute ResolvedRefs=False/RefNotPermitted .*']));

// --- BackendTLSPolicy: the backend's certificate is from the ConfigMap issuer, for backend.test and spiffe://test/backend ---

const SECURE = [A, 'via TLS HTTP/1.1'];
const PLAIN = [A, 'via HTTP/1.1'];
const INVALID = ['status 503', 'BackendTLSPolicy Accepted=False/.*'];
const withName = (name) => ({ given: { 'validation.hostname': 'other.test', 'validation.subjectAltNames': [name] } });
const policyRows = [
  effect('targetRefs.group', 'example.com', SECURE, PLAIN),
  effect('targetRefs.kind', 'Bucket', SECURE, PLAIN),
  effect('targetRefs.name', 'nobody', SECURE, PLAIN),
  effect('targetRefs.sectionName', 'tcp-81', SECURE, PLAIN, { given: { 'targetRefs.sectionName': 'tcp-80' } }),
  effect('targetRefs.name', '$id', PLAIN, SECURE, { backends: ['ExternalName'], given: { 'targetRefs.name': 'nobody' } }),
  unsupported('targetRefs.name', '$id', PLAIN, [...PLAIN, ignored('TCPRoute', 'BackendTLSPolicy')],
    { label: 'TCPRoute', routeKind: 'TCPRoute', given: { 'targetRefs.name': 'nobody' } }),
  unsupported('options', OPTIONS, SECURE, INVALID),
  unsupported('validation.caCertificateRefs.group', 'example.com', SECURE, INVALID),
  effect('validation.caCertificateRefs.kind', 'Secret', SECURE, 'status 502'),
  effect('validation.caCertificateRefs.name', 'other-ca', SECURE, 'status 502'),
  effect('validation.wellKnownCACertificates', 'System', INVALID, SECURE, { given: { 'validation.caCertificateRefs': null } }),
  effect('validation.hostname', 'other.test', [...SECURE, 'sni backend.test'], 'status 502'),
  effect('validation.subjectAltNames.hostname', 'other.test', [...SECURE, 'sni other.test'], 'status 502',
    withName({ type: 'Hostname', hostname: 'backend.test' })),
  effect('validation.subjectAltNames.uri', 'spiffe://test/other', SECURE, 'status 502',
    withName({ type: 'URI', uri: 'spiffe://test/backend' })),
  effect('validation.subjectAltNames.type', [{ type: 'URI', uri: 'backend.test' }], SECURE, 'status 502',
    { ...withName({ type: 'Hostname', hostname: 'backend.test' }), path: 'validation.subjectAltNames' }),
];

module.exports = { classRows, gatewayRows, grantRows, policyRows };
