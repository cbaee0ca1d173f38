// A client of the test's control plane, and the files in the suite's directory.
/* global module */
const fs = require('fs');
const https = require('https');

const GROUP = 'gateway.networking.k8s.io';
const VERSIONS = { Namespace: 'v1', Service: 'v1', Secret: 'v1', ConfigMap: 'v1', EndpointSlice: 'discovery.k8s.io/v1' };

const read = (name) => fs.readFileSync(`${process.argv[2]}/${name}`, 'utf8');
const keyPair = (name) => ({ cert: read(`${name}.crt`), key: read(`${name}.key`) });

const { clusters: [{ cluster }], users: [{ user }] } = JSON.parse(read('kubeconfig.json'));
const decode = (text) => Buffer.from(text, 'base64');
const agent = new https.Agent({
  keepAlive: true,
  maxSockets: 8,
  ca: decode(cluster['certificate-authority-data']),
  cert: decode(user['client-certificate-data']),
  key: decode(user['client-key-data']),
});

const versionOf = (kind) => VERSIONS[kind] || `${GROUP}/${kind === 'ReferenceGrant' ? 'v1beta1' : 'v1'}`;

function pathOf(kind, namespace) {
  const resource = `${kind.toLowerCase().replace(/ss$/, 'sse').replace(/cy$/, 'cie')}s`;
  return `/${versionOf(kind) === 'v1' ? 'api' : 'apis'}/${versionOf(kind)}${namespace ? `/namespaces/${namespace}` : ''}/${resource}`;
}

const call = (method, path, body) => new Promise((resolve, reject) => {
  https.request(cluster.server + path, { method, agent, headers: { 'content-type': 'application/apply-patch+yaml' } }, (response) => {
    let text = '';
    response.setEncoding('utf8').on('data', (part) => { text += part; });
    response.on('end', () => (response.statusCode < 300 ? resolve(JSON.parse(text)) : reject(new Error(`${method} ${path}: ${text}`))));
  }).on('error', reject).end(body && JSON.stringify(body));
});

const list = async (kind, namespace) => (await call('GET', pathOf(kind, namespace))).items;

// Applies the Namespaces first.
async function apply(objects) {
  for (const isNamespace of [true, false]) {
    await Promise.all(objects.filter(({ kind }) => (kind === 'Namespace') === isNamespace).map((object) => call(
      'PATCH',
      `${pathOf(object.kind, object.metadata.namespace)}/${object.metadata.name}?fieldManager=test&force=true`,
      { apiVersion: versionOf(object.kind), ...object },
    )));
  }
}

module.exports = { GROUP, apply, keyPair, list, read };
