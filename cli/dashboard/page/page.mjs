import { actionButtons, fetchActions, openActionDialog } from './actions.mjs';
import { h, show } from './dom.mjs';
import { cellAfter, podMap } from './pod-map.mjs';
import { hashParams, request, listen } from './live.mjs';
import { diff, gates, history, waves } from './rollout.mjs';
import { sharedChanges } from './shared-changes.mjs';
import { formatTime, count } from './words.mjs';

const byId = (id) => document.getElementById(id);

/** The last update, and the user's choices. `compared` is the rollout whose changes are shown. Null means the newest. */
const state = {
  update: /** @type {import('../dashboard.ts').PageUpdate | null} */ (null),
  receivedAt: 0,
  connectionError: null,
  policy: hashParams.get('policy'),
  pod: null,
  compared: null,
  filter: '',
};
/**
 * The diffs, by query. `lines` is an array, an error message, or null during the first fetch. `retryAt` is the time of the retry after a
 * failure.
 */
const diffs = new Map();
const DIFF_RETRY_MS = 5000;

const keyOf = ({ namespace, name }) => `${namespace}/${name}`;
const now = () => state.update.now + (performance.now() - state.receivedAt);

/** Policies that need attention come first. An outage comes before all of them. */
const URGENCY = ['Degraded', 'Paused', 'Progressing', null, 'Healthy'];

function chosenPolicy() {
  const { policies } = state.update;
  return (
    policies.find((policy) => keyOf(policy) === state.policy) ?? byUrgency(policies)[0] ?? null
  );
}

function byUrgency(policies) {
  return policies.toSorted(
    (a, b) =>
      b.hasFailingPods - a.hasFailingPods || URGENCY.indexOf(a.phase) - URGENCY.indexOf(b.phase),
  );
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
  show(byId('shared'), sharedChanges(state.update));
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
  document.title = `${policy.name} ${policy.phase ?? ''} · Fleet Reload`;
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
    h('section.card.fleet', { 'data-key': 'fleet' }, podMap(policy, state.pod)),
    rollout &&
      h('section.card.changes', { 'data-key': 'diff' }, diff(rollout, changesOf(policy, rollout))),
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
      h('h1', {}, policy.name),
      pill(policy.phase),
      h('span.muted', {}, policy.namespace),
    ),
    h('p.lead', { 'aria-live': 'polite' }, policy.message || 'It has not been reconciled yet.'),
    state.update.canAct && actionButtons(policy),
    policy.unproved && h('p.unproved', {}, `${policy.unproved}.`),
    h('div.cards', { 'data-key': 'cards' }, h('div.column', {}, left), h('div.column', {}, right)),
  );
}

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

function pill(phase) {
  return h(`span.pill.${phase ?? 'Unseen'}`, {}, phase ?? 'not seen yet');
}

function policyList(policies) {
  const shown = byUrgency(policies).filter((policy) => keyOf(policy).includes(state.filter));
  const chosen = chosenPolicy();
  const items = shown.map((policy) =>
    h('li', { 'data-key': keyOf(policy) }, policyButton(policy, policy === chosen)),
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

function policyButton(policy, isChosen) {
  return h(
    'button',
    { type: 'button', 'data-policy': keyOf(policy), 'aria-current': isChosen ? 'true' : null },
    h(`i.dot.${policy.phase ?? 'Unseen'}`, { 'aria-hidden': 'true' }),
    h('b', {}, policy.name),
    h(
      'small',
      {},
      state.update.namespace === null ? `${policy.namespace} · ` : '',
      policy.phase ?? 'not seen yet',
    ),
  );
}

/** The chosen rollout, or else the newest rollout that has a previous revision. */
function comparedRollout({ history: all }) {
  return (
    all.find(({ rollout }) => rollout === state.compared) ??
    all.find(({ from }) => from !== null) ??
    null
  );
}

function changesOf({ namespace }, { from, revision }) {
  const query = new URLSearchParams({ namespace, from, to: revision }).toString();
  const { lines = null, retryAt = 0 } = diffs.get(query) ?? {};
  if (performance.now() >= retryAt) {
    diffs.set(query, { lines, retryAt: Infinity });
    void compare(query).then((answer) => {
      diffs.set(query, answer);
      draw();
    });
  }
  return lines;
}

async function compare(query) {
  const { lines, message } = await request(`/diff?${query}`)
    .then((response) => response.json())
    .catch(() => ({ message: 'The program does not answer.' }));
  if (lines === undefined) return { lines: message, retryAt: performance.now() + DIFF_RETRY_MS };
  return { lines: lines.length === 0 ? 'Nothing differs.' : lines, retryAt: Infinity };
}

function choosePolicy(key) {
  Object.assign(state, { policy: key, pod: null, compared: null });
  hashParams.set('policy', key);
  window.history.replaceState(null, '', `#${hashParams}`);
  draw();
  refreshActions();
}

function refreshActions() {
  const policy = chosenPolicy();
  if (state.update.canAct && policy !== null) void fetchActions(policy, draw);
}

document.addEventListener('click', ({ target }) => {
  const { dataset } =
    target.closest('[data-policy], [data-pod], [data-compare], [data-action], [data-close]') ?? {};
  if (dataset === undefined) return;
  if (dataset.policy !== undefined) return choosePolicy(dataset.policy);
  if (dataset.action !== undefined) return openActionDialog(chosenPolicy(), dataset.action);
  if (dataset.close !== undefined) {
    document.getElementById('action-dialog').close();
    return refreshActions();
  }
  if (dataset.pod !== undefined) state.pod = dataset.pod;
  if (dataset.compare !== undefined) state.compared = Number(dataset.compare);
  draw();
});

// The link would replace the URL's fragment, which has the token.
document.querySelector('.skip').addEventListener('click', (event) => {
  event.preventDefault();
  byId('policy').focus();
});

document.addEventListener('keydown', (event) => {
  const cell = event.target.closest('[data-pod]');
  const next = cell && cellAfter(cell, event.key);
  if (!next) return;
  event.preventDefault();
  state.pod = next.dataset.pod;
  draw();
  next.focus();
});

document.addEventListener('input', ({ target }) => {
  if (target.id !== 'filter') return;
  state.filter = target.value.trim();
  draw();
});

// Between two updates, only the progress bars move.
setInterval(() => {
  const ticking = document.querySelector('[data-ticks]');
  const policy = state.update && chosenPolicy();
  if (ticking && policy?.candidate && state.connectionError === null)
    show(ticking, waves(policy, now()));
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
