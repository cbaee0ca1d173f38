// The objects that all cases share, and those of one case.
/* global module */
const { GROUP, read } = require('./api');
const { ADDRESSES, PORTS } = require('./backends');

const CONTROLLER = 'skiff.local/gateway-controller';
const PROTOCOLS = { HTTPRoute: 'HTTP', GRPCRoute: 'HTTP', TLSRoute: 'TLS', TCPRoute: 'TCP', UDPRoute: 'UDP' };

const object = (kind, namespace, name, spec) => ({ kind, metadata: { namespace, name }, spec });
const namespaceOf = (name) => ({ kind: 'Namespace', metadata: { name, labels: { team: 'blue' } } });
const caRef = { group: '', kind: 'ConfigMap', name: 'issuer' };

function service(backend, ns, name, server) {
  const ports = PORTS.flatMap((port) => ['TCP', 'UDP'].map((protocol) => ({ name: `${protocol.toLowerCase()}-${port}`, port, protocol })));
  if (backend === 'ExternalName') return [object('Service', ns, name, { type: 'ExternalName', externalName: `${server}.test`, ports })];
  const appProtocol = backend === 'h2c' ? 'kubernetes.io/h2c' : undefined;
  return [
    object('Service', ns, name, { clusterIP: 'None', ports: ports.map((port) => ({ ...port, appProtocol })) }),
    {
      kind: 'EndpointSlice',
      metadata: { namespace: ns, name, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      ports,
      endpoints: [{ addresses: [ADDRESSES[server]] }],
    },
  ];
}

const policy = (ns, name) => object('BackendTLSPolicy', ns, name, {
  targetRefs: [{ group: '', kind: 'Service', name }], validation: { hostname: 'backend.test', caCertificateRefs: [caRef] },
});
const backendOf = (backend, ns, name, server) => [
  ...service(backend, ns, name, server), ...(backend === 'HTTPS' ? [policy(ns, name)] : []),
];

// certificates: the name of a Secret or ConfigMap -> that of the files.
const keyPairs = (namespace, certificates) => Object.entries(certificates).map(([name, file]) => ({
  kind: 'Secret',
  type: 'kubernetes.io/tls',
  metadata: { namespace, name },
  stringData: { 'tls.crt': read(`${file}.crt`), 'tls.key': read(`${file}.key`) },
}));
const authorities = (kind, namespace, certificates) => Object.entries(certificates).map(([name, file]) => ({
  kind, metadata: { namespace, name }, [kind === 'Secret' ? 'stringData' : 'data']: { 'ca.crt': read(`${file}.crt`) },
}));

const listener = (name, protocol, port) => ({
  name,
  protocol,
  port,
  allowedRoutes: { namespaces: { from: 'All' } },
  tls: protocol === 'TLS' || protocol === 'HTTPS' ? { certificateRefs: [{ name: 'site' }] } : undefined,
});
const gateway = (ns, name, listeners) => object('Gateway', ns, name, { gatewayClassName: 'skiff', listeners });

// Each kind of backend has a namespace with the Services a and b. The namespace NAME-far grants everything, and has other objects of
// the same names.
function sharedObjects(backends) {
  return backends.flatMap((backend) => {
    const ns = backend.toLowerCase();
    const far = `${ns}-far`;
    return [
      namespaceOf(ns),
      ...backendOf(backend, ns, 'a', 'a'),
      ...backendOf(backend, ns, 'b', 'b'),
      ...keyPairs(ns, { site: 'site', alice: 'alice', bob: 'bob' }),
      ...authorities('ConfigMap', ns, { issuer: 'ca', ca: 'ca', 'other-ca': 'other-ca' }),
      ...authorities('Secret', ns, { issuer: 'other-ca', ca: 'other-ca' }),
      ...['HTTP', 'TLS']
        .map((protocol) => gateway(ns, protocol.toLowerCase(), [listener('main', protocol, 8001), listener('other', protocol, 8002)])),
      namespaceOf(far),
      ...['a', 'b'].flatMap((name) => backendOf(backend, far, name, 'far')),
      ...keyPairs(far, { site: 'stranger', alice: 'stranger' }),
      ...authorities('ConfigMap', far, { issuer: 'ca', ca: 'other-ca' }),
      object('ReferenceGrant', far, 'all', {
        from: ['Gateway', ...Object.keys(PROTOCOLS)]
          .flatMap((kind) => backends.map((other) => ({ group: GROUP, kind, namespace: other.toLowerCase() }))),
        to: ['Service', 'Secret', 'ConfigMap'].map((kind) => ({ group: '', kind })),
      }),
    ];
  });
}

function setField(spec, path, value) {
  const names = path.split('.');
  const last = names.pop();
  names.reduce((parent, name) => [parent[name] ??= {}].flat()[0], spec)[last] = value;
}

// The route of a case, and the name of its Gateway, which is the case's own if it changes it or cannot share it by host name.
function routeAndGateway(c) {
  const kind = c.routeKind || (c.kind in PROTOCOLS ? c.kind : 'HTTPRoute');
  const protocol = PROTOCOLS[kind];
  const hasHosts = protocol === 'HTTP' || protocol === 'TLS';
  const own = c.kind.startsWith('Gateway') || !hasHosts;
  const parent = own ? c.id : protocol.toLowerCase();
  const route = object(kind, c.far ? `${c.ns}-far` : c.ns, c.id, {
    parentRefs: [{ name: parent, namespace: c.ns }],
    hostnames: hasHosts ? [`${c.id}.test`] : undefined,
    rules: [{ matches: protocol === 'HTTP' ? [{}] : undefined, backendRefs: [{ name: 'a', port: 80 }] }],
  });
  const listeners = [listener('main', protocol, 8001), ...(hasHosts ? [] : [listener('other', protocol, 8002)])];
  return { route, parent, objects: own ? [route, gateway(c.ns, c.id, listeners)] : [route] };
}

// What the tables of other kinds than routes and Gateways add.
const additions = {
  GatewayClass(c, [, ownGateway]) {
    ownGateway.spec.gatewayClassName = c.id;
    return [object('GatewayClass', undefined, c.id, { controllerName: CONTROLLER })];
  },
  ReferenceGrant(c, [route]) {
    setField(route.spec, 'rules.backendRefs.namespace', c.id);
    return [
      namespaceOf(c.id), ...backendOf(c.backend, c.id, 'a', 'far'), ...authorities('ConfigMap', c.id, { issuer: 'ca' }),
      object('ReferenceGrant', c.id, c.id, {
        from: [{ group: GROUP, kind: 'HTTPRoute', namespace: c.ns }], to: [{ group: '', kind: 'Service' }],
      }),
    ];
  },
  BackendTLSPolicy(c, [route]) {
    setField(route.spec, 'rules.backendRefs.name', c.id);
    return [...service(c.backend, c.ns, c.id, 'a'), policy(c.ns, c.id)];
  },
};

// Returns {objects, route, parent}.
function caseObjects(c, hasValue) {
  const copy = (value) => JSON.parse(JSON.stringify(value).replaceAll('$id', c.id).replaceAll('$ns', c.ns));
  const { objects: base, parent } = routeAndGateway(c);
  const objects = copy([...base, ...(additions[c.kind]?.(c, base) || [])]);
  const [route] = objects;
  const { spec } = objects.find(({ kind, metadata }) => kind === c.kind && metadata.name === c.id);
  for (const [path, value] of copy([...Object.entries(c.given || {}), ...(hasValue ? [[c.path || c.field, c.value]] : [])])) {
    setField(path.startsWith('route:') ? route.spec : spec, path.replace('route:', ''), value ?? undefined);
  }
  return { objects, route, parent };
}

module.exports = { caseObjects, sharedObjects };
