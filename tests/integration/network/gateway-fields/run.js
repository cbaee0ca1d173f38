// run.js DIRECTORY [REGEX]: runs the cases whose names match, with the certificates and the kubeconfig.json in that directory. It
// applies the objects of a kind's cases, and repeats each request until it has the expected result: without the values, then with them.
const { apply, keyPair, list } = require('./api');
const { startBackends } = require('./backends');
const { cases, tables } = require('./cases');
const { caseObjects, sharedObjects } = require('./objects');
const { probe } = require('./probe');

const DEADLINE_MS = 15000 * (process.env.PATIENCE || 1); // since a case last passed
const CLIENTS = 24;

// Lines such as "HTTPRoute Accepted=True/Accepted MESSAGE", for the object's present generation.
function conditionLines(kind, { metadata, status = {} }) {
  const linesOf = (subject) => ({ conditions = [] }) => conditions.filter((c) => c.observedGeneration === metadata.generation)
    .map((c) => `${subject} ${c.type}=${c.status}/${c.reason} ${c.message}`.trim());
  const ofObject = [status, ...status.parents || [], ...status.ancestors || []].flatMap(linesOf(kind));
  return [...ofObject, ...(status.listeners || []).flatMap(linesOf('listener'))];
}

const serviceLines = ({ metadata, spec }) => [
  `Service ${spec.type} ${spec.loadBalancerIP || 'any'}`,
  ...['labels', 'annotations'].flatMap((map) => Object.entries(metadata[map]).map(([key, value]) => `Service ${map} ${key}=${value}`)),
];

// Returns the Gateways' Services by "namespace/name", and the conditions of each case's objects by its id.
async function readCluster(kinds) {
  const services = new Map((await list('Service', 'ingress-nginx')).map((s) => [s.metadata.annotations['skiff.local/gateway'], s]));
  const conditions = {};
  for (const kind of kinds) for (const o of await list(kind)) (conditions[o.metadata.name] ??= []).push(...conditionLines(kind, o));
  return { services, conditions };
}

async function observe({ c, route, parent }, cluster) {
  const request = { port: 8001, ...c.request, host: (c.request?.host || '$id.test').replace('$id', c.id) };
  const service = cluster.services.get(`${c.ns}/${parent}`);
  const port = service?.spec.ports.find((p) => p.port === request.port)?.targetPort;
  return [
    ...(port ? await probe(route.kind, port, request) : ['no port']),
    ...cluster.conditions[c.id] || [],
    ...(service && parent === c.id ? serviceLines(service) : []),
  ];
}

const unmet = (c, patterns, lines) => patterns.filter((pattern) => {
  const expression = new RegExp(`^(?:${pattern.replace(/^!/, '').replaceAll('$id', c.id)})$`);
  return lines.some((line) => expression.test(line)) === pattern.startsWith('!');
});

// Whichever backend a request reaches, it must arrive with the protocol of the case's kind of backend.
function protocolRule({ c, route }) {
  const protocol = `via ${c.backend === 'HTTPS' ? 'TLS ' : ''}HTTP/${route.kind === 'GRPCRoute' || c.backend === 'h2c' ? '2.0' : '1.1'}`;
  return c.kind === 'BackendTLSPolicy' || c.protocols === 'any' ? [] : [`!(mirror \\S+ )?(?!${protocol})via .*`];
}

function problemsOf(run, hasValue, lines) {
  const { c } = run;
  const report = hasValue && c.isUnsupported ? ['\\w+ \\w+=\\w+/\\w+ .*(not supported|only).*'] : [];
  const problems = unmet(c, [...(hasValue ? c.after : c.before), ...protocolRule(run), ...report], lines).map((p) => `wanted: ${p}`);
  if (hasValue && !c.isDescriptive && !c.isUnsupported && !unmet(c, c.before, lines).length) problems.push('the value changes nothing');
  return problems;
}

// Sets `failure` in the cases that do not get their result.
async function runAll(selected, hasValue) {
  let pending = selected.map((c) => ({ c, ...caseObjects(c, hasValue) }));
  const objects = pending.flatMap((run) => run.objects);
  const kinds = new Set(objects.map(({ kind }) => kind).filter((kind) => kind in tables));
  await apply(objects);
  for (let deadline = Date.now() + DEADLINE_MS; pending.length && Date.now() < deadline;) {
    await new Promise((resolve) => { setTimeout(resolve, 300); });
    const cluster = await readCluster(kinds);
    const queue = pending.values();
    await Promise.all(Array.from({ length: CLIENTS }, async () => {
      for (const run of queue) {
        const lines = await observe(run, cluster);
        const problems = problemsOf(run, hasValue, lines);
        run.c.failure = problems.length ? [`${hasValue ? 'with' : 'without'} the value (${run.c.id})`, ...problems, ...lines] : null;
        if (!problems.length) deadline = Date.now() + DEADLINE_MS;
      }
    }));
    pending = pending.filter(({ c }) => c.failure);
  }
}

async function main() {
  const selected = cases.filter(({ name }) => new RegExp(process.argv[3] || '').test(name));
  startBackends(keyPair('server'));
  await apply(sharedObjects(tables.HTTPRoute.backends));
  for (const kind of Object.keys(tables)) {
    const ofKind = selected.filter((c) => c.kind === kind);
    await runAll(ofKind, false);
    await runAll(ofKind.filter((c) => !c.failure), true);
    for (const c of ofKind) {
      console.log(`  ${c.failure ? 'FAIL' : 'ok  '}  ${c.name}${c.isUnsupported ? ': reported as unsupported' : ''}`);
      for (const line of c.failure || []) console.log(`        | ${line}`);
    }
  }
  const failed = selected.filter((c) => c.failure).length;
  process.stdout.write(`${selected.length - failed} passed, ${failed} failed\n`, () => process.exit(failed || !selected.length ? 1 : 0));
}

main();
