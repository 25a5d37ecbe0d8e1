import {
  actionButtons,
  actionDialog,
  fetchActions,
  openActionDialog,
  openChangeDialog,
} from './actions.mjs';
import { byId, h, mark, show } from './dom.mjs';
import { hashParams, listen, request } from './live.mjs';
import { cellAfter, podMap } from './pod-map.mjs';
import { diff, gates, history, waves } from './rollout.mjs';
import { sharedChanges } from './shared-changes.mjs';
import { lookOf, pill } from './states.mjs';
import { count, formatTime, policyKey } from './words.mjs';

/** @import { GroupVerb } from '../../actions/group-steps.ts' */
/** @import { DiffLine } from '../../show/changes.ts' */
/** @import { PageUpdate } from '../dashboard.ts' */
/** @import { PolicyView, RolloutView } from '../view.ts' */

/**
 * The last update, and the user's choices. `compared` is the rollout whose changes are shown. Null
 * means the newest.
 */
const state = {
  update: /** @type {PageUpdate | null} */ (null),
  receivedAt: 0,
  connectionError: /** @type {string | null} */ (null),
  policy: hashParams.get('policy'),
  pod: /** @type {string | null} */ (null),
  compared: /** @type {number | null} */ (null),
  filter: '',
};
/**
 * The diffs, by path. `lines` is an array, an error message, or null during the first fetch.
 * `retryAt` is the time of the retry after a failure.
 * @type {Map<string, { lines: DiffLine[] | string | null, retryAt: number }>}
 */
const diffs = new Map();
const DIFF_RETRY_MS = 5000;

const now = () => (state.update?.now ?? 0) + (performance.now() - state.receivedAt);

/** The server sends the most urgent policy first. */
function chosenPolicy() {
  const policies = state.update?.policies ?? [];
  return policies.find((policy) => policyKey(policy) === state.policy) ?? policies[0] ?? null;
}

function draw() {
  if (state.update === null) return;
  const { namespace, server, policies, failing } = state.update;
  show(
    byId('where'),
    namespace === null ? 'all namespaces' : `namespace ${namespace}`,
    h('span.server', {}, hashParams.get('context') ?? new URL(server).host),
    h('span.mode', {}, state.update.canAct ? 'actions are on' : 'read-only'),
  );
  drawConnection(failing);
  show(byId('shared'), sharedChanges(state.update, now()));
  show(byId('policies'), policyList(policies));
  const policy = chosenPolicy();
  if (policy === null) {
    const none = `There is no ReloadPolicy in ${namespace === null ? 'this cluster' : `the namespace ${namespace}`}.`;
    const hint = h('p.muted', {}, 'With -A, the page shows all namespaces.');
    return show(
      byId('policy'),
      h('p.lead', {}, failing === null ? none : 'Nothing is known yet.'),
      hint,
    );
  }
  drawPolicy(policy);
}

/** @param {PolicyView} policy */
function drawPolicy(policy) {
  document.title = `${lookOf(policy.state).label}: ${policyKey(policy)} · Fleet Reload`;
  const rollout = comparedRollout(policy);
  // The history goes into the shorter column.
  const isRightShorter =
    policy.gates.length === 1 || (Array.isArray(policy.pods) && policy.pods.length > 400);
  const past = h(
    'section.card.past',
    { 'data-key': 'history' },
    history(policy, rollout?.rollout ?? null, now()),
  );
  const left = [
    pendingCard(policy),
    h('section.card.all-pods', { 'data-key': 'all-pods' }, podMap(policy, state.pod)),
    rollout && changesCard(policy, rollout),
  ];
  const right = [
    h('section.card.rollout', { 'data-key': 'waves', 'data-ticks': true }, waves(policy, now())),
    h('section.card.gated', { 'data-key': 'gates' }, gates(policy)),
  ];
  (isRightShorter ? right : left).push(past);
  show(
    byId('policy'),
    h(
      'header.policy',
      {},
      h('h1', {}, h('span.muted', {}, `${policy.namespace} / `), policy.name),
      pill(policy.state),
    ),
    h('p.lead', { 'aria-live': 'polite' }, policy.message || 'It has not been reconciled yet.'),
    state.update?.canAct && actionButtons(policy),
    policy.unproved && h('p.unproved', {}, `${policy.unproved}.`),
    h('div.cards', { 'data-key': 'cards' }, h('div.column', {}, left), h('div.column', {}, right)),
  );
}

/** @param {string | null} failing */
function drawConnection(failing) {
  const notice =
    state.connectionError ?? (failing === null ? null : `What you see may be old: ${failing}`);
  show(
    byId('connection'),
    notice === null ? 'live' : `as of ${formatTime(state.update?.now ?? Date.now())}`,
  );
  byId('connection').className = notice === null ? 'live' : 'offline';
  show(byId('notice'), notice);
}

/** @param {readonly PolicyView[]} policies */
function policyList(policies) {
  const shown = policies.filter((policy) => policyKey(policy).includes(state.filter));
  const chosen = chosenPolicy();
  const items = shown.map((policy) =>
    h('li', { 'data-key': policyKey(policy) }, policyButton(policy, policy === chosen)),
  );
  const placeholder = `Filter ${count(policies.length, 'policy', 'policies')}`;
  const isLong = policies.length > 8;
  return [
    isLong &&
      h('input', {
        type: 'search',
        id: 'filter',
        placeholder,
        'aria-label': 'Filter the policies',
      }),
    h('ul', {}, items),
  ];
}

/**
 * @param {PolicyView} policy
 * @param {boolean} isChosen
 */
function policyButton(policy, isChosen) {
  const { label, symbol, tone } = lookOf(policy.state);
  const hasAllNamespaces = state.update?.namespace === null;
  return h(
    'button',
    { type: 'button', 'data-policy': policyKey(policy), 'aria-current': isChosen ? 'true' : null },
    mark(symbol, tone),
    h('b', {}, hasAllNamespaces ? policy.namespace : policy.name),
    h('small', {}, hasAllNamespaces && `${policy.name} · `, h(`span.${tone}`, {}, label)),
  );
}

/**
 * The chosen rollout, or else the newest rollout that has a previous revision.
 * @param {PolicyView} policy
 */
function comparedRollout({ history: all }) {
  return (
    all.find(({ rollout }) => rollout === state.compared) ??
    all.find(({ from }) => from !== null) ??
    null
  );
}

/** @param {PolicyView} policy */
function pendingCard({ namespace, name, stable, pending }) {
  if (pending === null) return null;
  // The server ignores the revisions. They are in the path so that a new edit is fetched anew.
  const query = new URLSearchParams({ namespace, policy: name, from: stable ?? '', to: pending });
  const heading = ['What will change', h('span.count', {}, 'its rollout has not begun')];
  return h(
    'section.card.pending',
    { 'data-key': 'pending' },
    diff(heading, { from: stable, revision: pending }, linesAt(`/pending-diff?${query}`)),
  );
}

/**
 * @param {PolicyView} policy
 * @param {RolloutView} rollout
 */
function changesCard({ namespace }, rollout) {
  const query = new URLSearchParams({ namespace, from: rollout.from ?? '', to: rollout.revision });
  const heading = ['What changed', h('span.count', {}, `rollout ${rollout.rollout}`)];
  return h(
    'section.card.changes',
    { 'data-key': 'diff' },
    diff(heading, rollout, linesAt(`/diff?${query}`)),
  );
}

/** @param {string} path */
function linesAt(path) {
  const { lines = null, retryAt = 0 } = diffs.get(path) ?? {};
  if (performance.now() >= retryAt) {
    diffs.set(path, { lines, retryAt: Infinity });
    void compare(path).then((answer) => {
      diffs.set(path, answer);
      draw();
    });
  }
  return lines;
}

/** @param {string} path */
async function compare(path) {
  /** @type {{ lines: DiffLine[] } | { message: string }} */
  const answer = await request(path)
    .then((response) => response.json())
    .catch(() => ({ message: 'The program does not answer.' }));
  if ('message' in answer)
    return { lines: answer.message, retryAt: performance.now() + DIFF_RETRY_MS };
  return {
    lines: answer.lines.length === 0 ? 'Nothing differs.' : answer.lines,
    retryAt: Infinity,
  };
}

/** @param {string} key */
function choosePolicy(key) {
  Object.assign(state, { policy: key, pod: null, compared: null });
  hashParams.set('policy', key);
  window.history.replaceState(null, '', `#${hashParams}`);
  draw();
  refreshActions();
}

function refreshActions() {
  const policy = chosenPolicy();
  if (state.update?.canAct && policy !== null) void fetchActions(policy, draw);
}

/**
 * @param {EventTarget | null} target
 * @param {string} selector
 */
function closest(target, selector) {
  const element = target instanceof Element ? target.closest(selector) : null;
  return element instanceof HTMLElement ? element : null;
}

document.addEventListener('click', ({ target }) => {
  const { dataset } =
    closest(target, '[data-policy], [data-pod], [data-compare], [data-action], [data-close]') ?? {};
  if (dataset === undefined) return;
  if (dataset.policy !== undefined) {
    choosePolicy(dataset.policy);
    if (closest(target, '#shared')) byId('policy').scrollIntoView({ block: 'nearest' });
    return;
  }
  if (dataset.change !== undefined)
    return void openChangeDialog(/** @type {GroupVerb} */ (dataset.action), dataset.change);
  const policy = chosenPolicy();
  if (dataset.action !== undefined && policy) return openActionDialog(policy, dataset.action);
  if (dataset.close !== undefined) {
    actionDialog.close();
    return refreshActions();
  }
  if (dataset.pod !== undefined) state.pod = dataset.pod;
  if (dataset.compare !== undefined) state.compared = Number(dataset.compare);
  draw();
});

// The link would replace the URL's fragment, which has the token.
document.querySelector('.skip')?.addEventListener('click', (event) => {
  event.preventDefault();
  byId('policy').focus();
});

document.addEventListener('keydown', (event) => {
  const cell = closest(event.target, '[data-pod]');
  const next = cell && cellAfter(cell, event.key);
  if (!next) return;
  event.preventDefault();
  state.pod = next.dataset.pod ?? null;
  draw();
  next.focus();
});

document.addEventListener('input', ({ target }) => {
  if (!(target instanceof HTMLInputElement) || target.id !== 'filter') return;
  state.filter = target.value.trim();
  draw();
});

// Between two updates, only the clocks and the progress bars move.
setInterval(() => {
  if (state.update === null || state.connectionError !== null) return;
  show(byId('shared'), sharedChanges(state.update, now()));
  const ticking = document.querySelector('[data-ticks]');
  const policy = chosenPolicy();
  if (ticking && policy?.candidate) show(ticking, waves(policy, now()));
}, 1000);

void listen(
  (update) => {
    Object.assign(state, { update, receivedAt: performance.now(), connectionError: null });
    draw();
    refreshActions();
  },
  (message) => {
    state.connectionError = message;
    drawConnection(null);
  },
);
