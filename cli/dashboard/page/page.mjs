import {
  actionButtons,
  actionDialog,
  fetchActions,
  openActionDialog,
  openChangeDialog,
} from './actions.mjs';
import { createFetcher } from './answers.mjs';
import { byId, h, mark, show } from './dom.mjs';
import { explanation } from './explanation.mjs';
import { hashParams, listen } from './live.mjs';
import { cellAfter, podMap } from './pod-map.mjs';
import { arrivals, diff, gates, history, waves } from './rollout.mjs';
import { sharedChanges } from './shared-changes.mjs';
import { lookOf, pill } from './states.mjs';
import { count, formatTime, policyKey } from './words.mjs';

/** @import { GroupVerb } from '../../actions/group-steps.ts' */
/** @import { PastLog, ReadExplanation } from '../../cluster/failure.ts' */
/** @import { Diff, PageUpdate } from '../dashboard.ts' */
/** @import { PolicyView, RolloutView } from '../view.ts' */

/**
 * The last update, and the user's choices. `compared` is the rollout whose changes the user has
 * asked for. That choice lasts while `until` describes the policy: see {@link describeEdits}.
 * `logged` is the rollout whose log the user has asked for.
 */
const state = {
  update: /** @type {PageUpdate | null} */ (null),
  receivedAt: 0,
  connectionError: /** @type {string | null} */ (null),
  policy: hashParams.get('policy'),
  pod: /** @type {string | null} */ (null),
  compared: /** @type {{ rollout: number, until: string } | null} */ (null),
  logged: /** @type {number | null} */ (null),
  filter: '',
  /** The failure whose log the user has asked for: see {@link describeFailure}. */
  shownLog: '',
};
/** @type {ReturnType<typeof createFetcher<ReadExplanation>>} */
const fetchExplanation = createFetcher(draw);
/** @type {ReturnType<typeof createFetcher<Diff>>} */
const fetchDiff = createFetcher(draw);
/** @type {ReturnType<typeof createFetcher<Diff>>} */
const fetchPendingDiff = createFetcher(draw);
/** @type {ReturnType<typeof createFetcher<PastLog>>} */
const fetchPastLog = createFetcher(draw);
/** A pod may log its error after the status has last changed. */
const EXPLANATION_REFRESH_MS = 10_000;

/** The clocks stand still while the data is old. */
function now() {
  const { update, receivedAt, connectionError } = state;
  if (update === null) return 0;
  if (update.failing !== null || connectionError !== null) return update.readAt ?? update.now;
  return update.now + (performance.now() - receivedAt);
}

function chosenPolicy() {
  return state.update?.policies.find((policy) => policyKey(policy) === state.policy) ?? null;
}

function draw() {
  drawConnection();
  if (state.update === null) return;
  const { namespace, server, policies, notices } = state.update;
  show(
    byId('where'),
    namespace === null ? 'all namespaces' : `namespace ${namespace}`,
    h('span.server', {}, hashParams.get('context') ?? new URL(server).host),
    h('span.mode', {}, state.update.canAct ? 'actions are on' : 'read-only'),
  );
  show(
    byId('service'),
    notices.map((notice) => h('p', {}, notice)),
  );
  show(byId('shared'), sharedChanges(state.update, now()));
  show(byId('policies'), policyList(policies));
  const policy = chosenPolicy();
  drawTitle(policy);
  if (policy === null) show(byId('policy'), noPolicy(state.update));
  else drawPolicy(policy);
}

/** @param {PolicyView | null} policy */
function drawTitle(policy) {
  const isOld = state.connectionError !== null || state.update?.failing !== null;
  const label = policy && (isOld ? 'Not connected' : lookOf(policy.state).label);
  document.title = policy ? `${label}: ${policyKey(policy)} · Fleet Reload` : 'Fleet Reload';
}

/** @param {PageUpdate} update */
function noPolicy({ namespace, policies, readAt, isNamespaceMissing }) {
  const lead = (/** @type {string} */ text) => h('p.lead', {}, text);
  if (readAt === null) return lead('Nothing is known yet.');
  if (isNamespaceMissing) return lead(`There is no namespace ${namespace}.`);
  const hint = h('p.muted', {}, 'With -A, the page shows all namespaces.');
  const scope = namespace === null ? 'this cluster' : `the namespace ${namespace}`;
  if (state.policy === null)
    return [lead(`There is no ReloadPolicy in ${scope}.`), namespace !== null && hint];
  if (namespace !== null && !state.policy.startsWith(`${namespace}/`))
    return [lead(`${state.policy} is not in ${scope}.`), hint];
  return [
    lead(`There is no ReloadPolicy ${state.policy}. It may have been deleted.`),
    policies.length > 0 && h('p.muted', {}, 'Choose another one from the list.'),
  ];
}

/** @param {PolicyView} policy */
function drawPolicy(policy) {
  const rollout = comparedRollout(policy);
  // The history goes into the shorter column.
  const isRightShorter =
    policy.gates.length === 1 || (Array.isArray(policy.pods) && policy.pods.length > 400);
  const past = h(
    'section.card.past',
    { 'data-key': 'history' },
    history(policy, { compared: rollout?.rollout ?? null, log: requestedLog(policy), now: now() }),
  );
  const left = [
    pendingCard(policy),
    h('section.card.all-pods', { 'data-key': 'all-pods' }, podMap(policy, state.pod)),
    rollout && changesCard(policy, rollout),
  ];
  const right = [
    h('section.card.rollout', { 'data-key': 'waves', 'data-ticks': true }, waves(policy, now())),
    h('section.card.gated', { 'data-key': 'gates' }, gates(policy)),
    policy.arrivals.length > 0 && h('section.card', { 'data-key': 'arrivals' }, arrivals(policy)),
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
    explanation(explain(policy)),
    // This element is always there, so that the cards do not move and lose their scroll position.
    h(
      'div',
      {},
      state.update?.canAct && actionButtons(policy),
      policy.unproved && h('p.unproved', {}, `${policy.unproved}.`),
    ),
    h('div.cards', { 'data-key': 'cards' }, h('div.column', {}, left), h('div.column', {}, right)),
  );
}

function drawConnection() {
  const { failing = null, readAt = null } = state.update ?? {};
  const notice =
    state.connectionError ??
    (failing && `What you see may be old, because a watch of the cluster fails: ${failing}`);
  const lastRead = readAt === null ? 'not connected' : `as of ${formatTime(readAt)}`;
  show(byId('connection'), notice === null ? 'live' : lastRead);
  byId('connection').className = notice === null ? 'live' : 'offline';
  show(byId('notice'), notice);
}

/** @param {readonly PolicyView[]} policies */
function policyList(policies) {
  const shown = policies.filter((policy) => policyKey(policy).includes(state.filter.trim()));
  const chosen = chosenPolicy();
  const items = shown.map((policy) =>
    h('li', { 'data-key': policyKey(policy) }, policyButton(policy, policy === chosen)),
  );
  const placeholder = `Filter ${count(policies.length, 'policy', 'policies')}`;
  const hasFilter = policies.length > 8 || state.filter !== '';
  return [
    hasFilter &&
      h('input', {
        type: 'search',
        id: 'filter',
        value: state.filter,
        placeholder,
        'aria-label': 'Filter the policies',
      }),
    h('ul', { 'data-key': 'list' }, items),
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
 * The result changes with each new edit and each new rollout.
 * @param {PolicyView} policy
 */
function describeEdits({ rollout, pending }) {
  return `${rollout} ${pending}`;
}

/**
 * The chosen rollout, or else the one that the buttons act on, or else the newest that has a
 * previous revision.
 * @param {PolicyView} policy
 * @returns {Pick<RolloutView, 'rollout' | 'from' | 'revision'> | null}
 */
function comparedRollout(policy) {
  const { history: all, rollout, stable, candidate } = policy;
  const chosen = state.compared?.until === describeEdits(policy) ? state.compared.rollout : null;
  // The history may lack the running rollout, because its Reload is written after the status.
  const running = candidate === null ? null : { rollout, from: stable, revision: candidate };
  return all.find((it) => it.rollout === chosen) ?? running ?? all.find((it) => it.from) ?? null;
}

/**
 * The explanation with the app's own error, once the server has read that.
 * @param {PolicyView} policy
 */
function explain(policy) {
  const { namespace, name, phase, history: all, explanation: ofStatus } = policy;
  if (phase === 'Healthy') return ofStatus;
  const version = [all[0], Math.floor(now() / EXPLANATION_REFRESH_MS)];
  const query = new URLSearchParams({ namespace, policy: name });
  if (state.shownLog === describeFailure(policy)) query.set('log', 'true');
  const answer = fetchExplanation(`/explanation?${query}`, ofStatus, version);
  return answer !== null && 'what' in answer ? answer : ofStatus;
}

/**
 * A click on "Show the log" is no consent for another policy, or for a later rollout.
 * @param {PolicyView} policy
 */
function describeFailure({ namespace, name, history: all }) {
  return `${namespace}/${name} ${all[0]?.rollout}`;
}

/** @param {PolicyView} policy */
function requestedLog({ namespace, name }) {
  const rollout = state.logged;
  if (rollout === null) return null;
  const query = new URLSearchParams({ namespace, policy: name, rollout: String(rollout) });
  return { rollout, answer: fetchPastLog(`/past-log?${query}`, null, null) };
}

/**
 * Compares stable with the user's objects. A second pod template keeps the revision, so each new
 * status fetches the lines again.
 * @param {PolicyView} policy
 */
function pendingCard({ namespace, name, resourceVersion, stable, pending, refused }) {
  const revision = pending ?? refused;
  if (revision === null) return null;
  const query = new URLSearchParams({ namespace, policy: name });
  const answer = fetchPendingDiff(`/pending-diff?${query}`, [stable, revision], resourceVersion);
  const heading =
    pending === null
      ? ['What the sources still have', h('span.count', {}, 'no pod gets it')]
      : ['What will change', h('span.count', {}, 'its rollout has not begun')];
  return h(
    'section.card.pending',
    { 'data-key': 'pending' },
    diff(heading, { from: stable, revision }, answer),
  );
}

/**
 * @param {PolicyView} policy
 * @param {Pick<RolloutView, 'rollout' | 'from' | 'revision'>} shown
 */
function changesCard({ namespace, name, history: all }, { rollout, from, revision }) {
  const query = new URLSearchParams({ namespace, policy: name, rollout: String(rollout) });
  const recorded = all.find((it) => it.rollout === rollout);
  const answer = fetchDiff(
    `/diff?${query}`,
    [from, revision],
    [recorded?.startTime, recorded?.outcome],
  );
  const heading = ['What changed', h('span.count', {}, `rollout ${rollout}`)];
  return h(
    'section.card.changes',
    { 'data-key': 'diff' },
    diff(heading, { from, revision }, answer),
  );
}

/** @param {string} key */
function choosePolicy(key) {
  Object.assign(state, { policy: key, pod: null, compared: null, logged: null });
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
    closest(
      target,
      '[data-policy], [data-pod], [data-compare], [data-log], [data-action], [data-close], [data-show-log]',
    ) ?? {};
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
  if (dataset.showLog !== undefined && policy) state.shownLog = describeFailure(policy);
  if (dataset.pod !== undefined) state.pod = dataset.pod;
  if (dataset.log !== undefined) state.logged = Number(dataset.log);
  if (dataset.compare !== undefined && policy)
    state.compared = { rollout: Number(dataset.compare), until: describeEdits(policy) };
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
  state.filter = target.value;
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

state.connectionError = await listen(
  (update) => {
    Object.assign(state, { update, receivedAt: performance.now(), connectionError: null });
    // The most urgent policy comes first. The page then stays with it, whatever its state becomes.
    const [first] = update.policies;
    if (state.policy === null && first) return choosePolicy(policyKey(first));
    draw();
    refreshActions();
  },
  (message) => {
    state.connectionError = message;
    draw();
  },
);
// Another run of the dashboard has this port now, perhaps for another cluster.
state.update = null;
actionDialog.close();
for (const id of ['where', 'service', 'shared', 'policies', 'policy']) show(byId(id));
drawTitle(null);
drawConnection();
