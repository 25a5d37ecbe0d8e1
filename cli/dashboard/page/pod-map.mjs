import { h, mark } from './dom.mjs';
import { count, short } from './words.mjs';

/** The page lists at most this many problems, and this many pod names for each. */
const MAX_PROBLEMS = 12;
const MAX_NAMES = 5;

/** Renders a cell for each pod. `chosen` is the name of the pod whose details are shown below the map. */
export function podMap(policy, chosen) {
  const { pods } = policy;
  if (typeof pods === 'string')
    return [h('h2', {}, 'Pods'), h('p.muted', {}, `Its pods are not known: ${pods}`)];
  if (pods.length === 0)
    return [h('h2', {}, 'Pods'), h('p.muted', {}, 'The policy selects no pod.')];
  const groups = groupByRole(policy);
  const selected = pods.find(({ name }) => name === chosen);
  const size = cellSize(pods.length);
  const shares = groups.map(({ role, pods: podCount }) =>
    h(`i.${role}`, { 'data-share': podCount / pods.length }),
  );
  const cells = pods.map((pod, i) =>
    cell(pod, policy, { isChosen: pod === selected, isFirst: selected === undefined && i === 0 }),
  );
  const details = selected
    ? podDetails(selected, policy)
    : h('span.muted', {}, 'Choose a pod to see what it runs.');
  return [
    h('h2', {}, 'Pods', h('span.count', {}, count(pods.length, 'pod'))),
    h('div.shares', { 'aria-hidden': 'true' }, shares),
    h('ul.legend', {}, groups.map(legend)),
    h(
      `div.map.${size}`,
      { role: 'listbox', 'aria-label': `${count(pods.length, 'pod')}. Use the arrow keys.` },
      cells,
    ),
    h('p.pod', { 'aria-live': 'polite' }, details),
    problemList(pods),
  ];
}

/** The CSS classes that size the cells. */
function cellSize(podCount) {
  if (podCount <= 48) return 'large';
  if (podCount <= 400) return 'medium';
  return podCount <= 1200 ? 'small' : 'small.tiny';
}

const ROLES = {
  candidate: 'on the candidate',
  failed: 'on the failed revision',
  stable: 'on stable',
  other: 'on another revision',
  unknown: 'not known',
  unprotected: 'not protected',
};

function roleOf({ revision, state }, { candidate, failed, stable }) {
  if (state.startsWith('not protected')) return 'unprotected';
  if (revision === '') return 'unknown';
  if (revision === candidate) return 'candidate';
  if (revision === stable) return 'stable';
  return revision === failed ? 'failed' : 'other';
}

function groupByRole(policy) {
  const byRole = Object.groupBy(policy.pods, (pod) => roleOf(pod, policy));
  return Object.keys(ROLES).flatMap((role) =>
    byRole[role] ? { role, pods: byRole[role].length, revision: policy[role] ?? null } : [],
  );
}

function legend({ role, pods, revision }) {
  const name = revision && h('code', { title: revision }, short(revision));
  return h(
    'li',
    {},
    h(`i.swatch.${role}`),
    h('b', {}, pods.toLocaleString('en')),
    ` ${ROLES[role]} `,
    name,
  );
}

function cell(pod, policy, { isChosen, isFirst }) {
  const markClass = { '✗': '.refused', '!': '.warned', '●': '.asked' }[pod.mark] ?? '';
  const role = roleOf(pod, policy);
  const attributes = {
    role: 'option',
    'data-key': pod.name,
    'data-pod': pod.name,
    title: pod.name,
    'aria-selected': String(isChosen),
    'aria-label': `${pod.name}, ${pod.state}, ${ROLES[role]}`,
    tabindex: isChosen || isFirst ? '0' : '-1',
  };
  return h(`span.${role}${markClass}`, attributes, markClass && pod.mark);
}

function podDetails(pod, policy) {
  const role = roleOf(pod, policy);
  return [
    h('b', {}, pod.name),
    ` ${ROLES[role]} `,
    pod.revision && h('code', {}, pod.revision),
    pod.state === ROLES[role] ? null : ` · ${pod.state}`,
    pod.message && h('span.why', {}, pod.message),
  ];
}

/** Pods with the same problem are grouped: 300 refusals of one mistake are one item. */
function problemList(pods) {
  const unhealthy = pods.filter((pod) => pod.mark === '✗' || pod.mark === '!' || pod.message);
  if (unhealthy.length === 0) return null;
  const problems = [...Map.groupBy(unhealthy, ({ message, state }) => message ?? state)];
  return h(
    'section.problems',
    {},
    h(
      'h3',
      {},
      unhealthy.length === 1
        ? '1 pod needs a look'
        : `${unhealthy.length.toLocaleString('en')} pods need a look`,
    ),
    h('ul', {}, problems.slice(0, MAX_PROBLEMS).map(problemItem)),
    problems.length > MAX_PROBLEMS &&
      h(
        'p.muted',
        {},
        `and ${count(problems.slice(MAX_PROBLEMS).flatMap(([, alike]) => alike).length, 'more pod')}`,
      ),
  );
}

function problemItem([message, pods]) {
  const symbol = pods[0].mark;
  const names = pods.slice(0, MAX_NAMES).map(({ name }) => name);
  const more =
    pods.length > MAX_NAMES && ` and ${(pods.length - MAX_NAMES).toLocaleString('en')} more`;
  return h(
    'li',
    {},
    mark(symbol, symbol === '✗' ? 'bad' : 'warn'),
    h('div', {}, message),
    h('div.state', {}, names.join(', '), more),
  );
}

/** The cell that a key moves to, in the map's current layout. Null for other keys. */
export function cellAfter(cell, key) {
  const cells = [...cell.parentElement.children];
  const at = cells.indexOf(cell);
  const firstOfSecondRow = cells.findIndex(({ offsetTop }) => offsetTop > cells[0].offsetTop);
  const columns = Math.max(1, firstOfSecondRow);
  const steps = {
    ArrowLeft: -1,
    ArrowRight: 1,
    ArrowUp: -columns,
    ArrowDown: columns,
    Home: -at,
    End: cells.length - 1 - at,
  };
  return Object.hasOwn(steps, key) ? (cells[at + steps[key]] ?? cell) : null;
}
