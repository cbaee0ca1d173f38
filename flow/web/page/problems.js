// Lists what is broken, as `kubectl flow -A` does. The list is open if the page opens on a problem.
// A problem that appears later only changes the button, so that the page does not move.
import { ask, repeat, sleep } from './api.js';
import { button, byId, element, fillIfChanged, setText, withData } from './dom.js';
import { change, keyOf, objectsOf, setTarget, state } from './state.js';

const PAUSE_MS = 5000;
/** Examining a large cluster takes at most about a tenth of the time. */
const REST_FACTOR = 10;

async function loadProblems() {
  const began = performance.now();
  /** @type {Loaded<Diagnosis>} */
  const { value } = await ask('problems');
  const problems = value?.findings.filter((finding) => finding.state === 'stuck');
  if (problems) change({ problems, showsProblems: (state.showsProblems ?? true) && problems.length > 0 });
  await sleep(REST_FACTOR * (performance.now() - began));
}

/**
 * Pods come and go, so a pod's problem is shown at its workload.
 * @param {Finding} finding
 */
function show({ object }) {
  const pod = object.kind === 'Pod' && objectsOf('Pod').find((other) => keyOf(other) === keyOf(object));
  const [kind, name] = pod && pod.workload ? pod.workload.split('/') : [object.kind, object.name];
  setTarget({ kind, name, namespace: object.namespace });
  change({ showsProblems: false });
  byId('target').focus();
}

/** @param {Finding} finding */
const problemLine = (finding) =>
  element(
    'li',
    button(
      '.problem',
      () => show(finding),
      withData(element('span.badge', finding.object.namespace ?? 'cluster'), { state: 'stuck' }),
      element('span.text', finding.message),
      element('span.aside', finding.certainty),
    ),
  );

export function drawProblems() {
  const { problems = [], showsProblems = false } = state;
  const toggle = byId('problems-toggle');
  toggle.hidden = problems.length === 0;
  toggle.setAttribute('aria-expanded', String(showsProblems));
  setText(toggle, `${problems.length} problem${problems.length === 1 ? '' : 's'}`);
  byId('problems').hidden = !showsProblems;
  const shown = problems.map(({ message, certainty }) => [message, certainty]);
  fillIfChanged(byId('problem-list'), shown, () => problems.map(problemLine));
}

export function startProblems() {
  byId('problems-toggle').addEventListener('click', () => change({ showsProblems: !state.showsProblems }));
  repeat(PAUSE_MS, loadProblems);
}
