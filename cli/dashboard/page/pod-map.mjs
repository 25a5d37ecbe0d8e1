import { h, mark } from './dom.mjs';
import { count, short } from './words.mjs';

/** @import { PodView, PolicyView } from '../view.ts' */

/** The page lists at most this many problems, and this many pod names for each. */
const MAX_PROBLEMS = 12;
const MAX_NAMES = 5;

/**
 * Renders a cell for each pod. `chosen` is the name of the pod whose details are shown below the
 * map.
 * @param {PolicyView} policy
 * @param {string | null} chosen
 */
export function podMap(policy, chosen) {
  const { pods } = policy;
  if (typeof pods === 'string')
    return [h('h2', {}, 'Pods'), h('p.muted', {}, `Its pods are not known: ${pods}`)];
  if (pods.length === 0)
    return [h('h2', {}, 'Pods'), h('p.muted', {}, 'The policy selects no pod.')];
  const groups = groupByRole(pods, policy);
  const selected = pods.find(({ name }) => name === chosen);
  const size = cellSize(pods.length);
  const shares = groups.map(({ role, podCount }) =>
    h(`i.${role}`, { 'data-share': podCount / pods.length }),
  );
  const cells = pods.map((pod, i) =>
    cell(pod, { isChosen: pod === selected, isFirst: selected === undefined && i === 0 }),
  );
  const details = selected
    ? podDetails(selected)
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

/**
 * The CSS classes that size the cells.
 * @param {number} podCount
 */
function cellSize(podCount) {
  if (podCount <= 48) return 'large';
  if (podCount <= 400) return 'medium';
  return podCount <= 1200 ? 'small' : 'small.tiny';
}

/** @type {Record<PodView['role'], string>} */
const ROLES = {
  candidate: 'on the candidate',
  failed: 'on the failed revision',
  stable: 'on stable',
  other: 'on another revision',
  unknown: 'not known',
  unprotected: 'not protected',
};

/**
 * @param {readonly PodView[]} pods
 * @param {PolicyView} policy
 */
function groupByRole(pods, policy) {
  const { candidate, failed, stable } = policy;
  /** @type {Record<string, string | null>} */
  const revisions = { candidate, failed, stable };
  return Object.entries(ROLES).flatMap(([role, label]) => {
    const podCount = pods.filter((pod) => pod.role === role).length;
    // A new pod template alone keeps the revision of stable.
    const revision = role !== 'stable' && revisions[role] === stable ? null : revisions[role];
    return podCount > 0 ? [{ role, label, podCount, revision }] : [];
  });
}

/** @param {ReturnType<typeof groupByRole>[number]} group */
function legend({ role, label, podCount, revision }) {
  const name = revision && h('code', { title: revision }, short(revision));
  return h(
    'li',
    {},
    h(`i.swatch.${role}`),
    h('b', {}, podCount.toLocaleString('en')),
    ` ${label} `,
    name,
  );
}

/**
 * @param {PodView} pod
 * @param {{ isChosen: boolean, isFirst: boolean }} options
 */
function cell(pod, { isChosen, isFirst }) {
  const markClass = { '✗': '.refused', '!': '.warned', '●': '.asked' }[pod.mark] ?? '';
  const { role } = pod;
  const attributes = {
    role: 'option',
    'data-key': `pod ${pod.name}`,
    'data-pod': pod.name,
    title: pod.name,
    'aria-selected': String(isChosen),
    'aria-label': `${pod.name}, ${pod.state}, ${ROLES[role]}`,
    tabindex: isChosen || isFirst ? '0' : '-1',
  };
  return h(`span.${role}${markClass}`, attributes, markClass && pod.mark);
}

/** @param {PodView} pod */
function podDetails(pod) {
  const { role } = pod;
  return [
    h('b', {}, pod.name),
    ` ${ROLES[role]} `,
    pod.revision && h('code', {}, pod.revision),
    pod.state === ROLES[role] ? null : ` · ${pod.state}`,
    pod.message && h('span.why', {}, pod.message),
  ];
}

/**
 * Pods with the same problem are grouped: 300 refusals of one mistake are one item.
 * @param {readonly PodView[]} pods
 */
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

/** @param {[message: string, pods: PodView[]]} problem */
function problemItem([message, pods]) {
  const symbol = pods[0]?.mark ?? '';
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

/**
 * The cell that a key moves to, in the map's current layout. Null for other keys.
 * @param {HTMLElement} cell
 * @param {string} key
 */
export function cellAfter(cell, key) {
  const cells = [...(cell.parentElement?.querySelectorAll('span') ?? [])];
  const firstRowTop = cells[0]?.offsetTop ?? 0;
  const at = cells.indexOf(cell);
  const firstOfSecondRow = cells.findIndex(({ offsetTop }) => offsetTop > firstRowTop);
  const columns = Math.max(1, firstOfSecondRow);
  /** @type {Record<string, number>} */
  const steps = {
    ArrowLeft: -1,
    ArrowRight: 1,
    ArrowUp: -columns,
    ArrowDown: columns,
    Home: -at,
    End: cells.length - 1 - at,
  };
  const step = steps[key];
  return step === undefined ? null : (cells[at + step] ?? cell);
}
