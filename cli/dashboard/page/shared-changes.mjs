// Draws each shared change of a fleet as a pipeline: a column for each stage, and a cell for each
// namespace.

import { h, mark } from './dom.mjs';
import { lookOf, pill } from './states.mjs';
import { capitalize, count, duration } from './words.mjs';

/** @import { Cell, Counts, GroupView, StageView } from '../../show/change-groups.ts' */
/** @import { ProgressState } from '../../show/change-progress.ts' */
/** @import { PageUpdate } from '../dashboard.ts' */

const MAX_CHANGES = 5;
/** In a larger stage, only failed and running namespaces show their names. The rest are squares. */
const MAX_NAMES = 6;
const MAX_REASONS = 3;

/**
 * A button is shown if it may apply to a namespace. Its dialog then says exactly what it would do.
 * @type {Record<string, (part: Cell['policies'][number]) => boolean>}
 */
const BUTTONS = {
  abort: (it) => isIn(it, 'Failed', 'Retrying', 'Stopped', 'Paused', 'Running', 'Waiting'),
  undo: (it) => isIn(it, 'Done'),
  approve: (it) => it.reason === 'AwaitingApproval',
  retry: (it) => !it.isOver && isIn(it, 'Failed', 'RolledBack', 'Aborted', 'Undone'),
};

/**
 * The server sends failed changes first, and in each stage the failed namespaces first.
 * @param {PageUpdate} update
 * @param {number} now
 */
export function sharedChanges(update, now) {
  const cards = update.changes.map((change) => card(change, update, now));
  const rest = cards.slice(MAX_CHANGES);
  return [
    cards.slice(0, MAX_CHANGES),
    rest.length > 0 && h('details', {}, h('summary', {}, count(rest.length, 'more change')), rest),
  ];
}

/**
 * @param {GroupView} change
 * @param {PageUpdate} update
 * @param {number} now
 */
function card(change, { namespace, canAct }, now) {
  const { address, source, fleet, state, summary, counts, stages, startedAt, finishedAt } = change;
  const clock =
    finishedAt === null
      ? `began ${duration(now - startedAt)} ago`
      : `took ${duration(finishedAt - startedAt)}`;
  const scope =
    namespace === null ? summary : `Only ${namespace} is shown. With -A, you see all namespaces`;
  const key = `${address} ${startedAt}`;
  return h(
    `section.card.change.is-${lookOf(state).tone}`,
    { 'aria-label': address, 'data-key': key },
    h(
      'header',
      {},
      h('h2', {}, pill(state), address, h('span.count', {}, `${source} · fleet ${fleet}`)),
      canAct && namespace === null && state !== 'Replaced' && buttons(change, key),
    ),
    h('p.summary', {}, scope, h('time.muted', {}, clock)),
    !change.isFinished && [
      progress(counts),
      h(
        'ol.pipeline',
        {},
        stages.map((stage) => column(stage, key, now)),
      ),
      state === 'Failed' && h('p.advice', {}, 'Next step: fix or revert the source.'),
    ],
  );
}

/**
 * @param {GroupView} change
 * @param {string} key
 */
function buttons({ address, addresses, stages }, key) {
  const parts = stages.flatMap(({ cells }) => cells.flatMap((it) => it.policies));
  // Only a guess joins own values without a name, and no action may go by a guess.
  if (addresses.length > 1 && parts.filter((it) => it.address === address).length <= 1)
    return h('span.muted', {}, 'These contents have no common name. Open a cell to act on it.');
  const shown = Object.entries(BUTTONS).filter(([, applies]) => parts.some(applies));
  return h(
    'div.actions',
    { role: 'group', 'aria-label': 'In all namespaces' },
    shown.map(([verb]) =>
      h(
        'button',
        {
          type: 'button',
          'data-key': `${key} ${verb}`,
          'data-action': verb,
          'data-change': address,
        },
        `${capitalize(verb)} all`,
      ),
    ),
  );
}

/** @param {Counts} counts */
function progress({ total, failed, done, running, stopped }) {
  const shares = Object.entries({ bad: failed, good: done, busy: running, warn: stopped });
  return h(
    'div.shares',
    { role: 'progressbar', 'aria-label': 'Done', 'aria-valuenow': done, 'aria-valuemax': total },
    shares.map(([tone, size]) => size > 0 && h(`i.is-${tone}`, { 'data-share': size / total })),
  );
}

/**
 * @param {StageView} view
 * @param {string} changeKey
 * @param {number} now
 */
function column({ stage, cells, counts }, changeKey, now) {
  const key = `${changeKey} stage ${stage}`;
  const title = stage === 'last' ? 'Last stage' : `Stage ${stage}`;
  const isLarge = cells.length > MAX_NAMES;
  const isNotable = (/** @type {Cell} */ it) => ['bad', 'busy'].includes(lookOf(it.state).tone);
  const named = isLarge ? cells.filter(isNotable).slice(0, MAX_NAMES) : cells;
  const squares = cells.filter((it) => !named.includes(it));
  const explained = cells.filter(({ why }) => why !== '');
  const reasons = [...Map.groupBy(explained, (it) => `${it.state} ${it.reason}`).values()];
  return h(
    `li.stage.is-${lookOf(cells[0]?.state ?? 'Waiting').tone}${isLarge ? '.large' : ''}`,
    { 'aria-label': title, 'data-key': key },
    h('h3', {}, title, h('span.count', {}, `${counts.done} of ${counts.total} done`)),
    h(
      'div.named',
      {},
      named.map((cell) => namedCell(cell, key, now)),
    ),
    h(
      'div.squares',
      {},
      squares.map((cell) => square(cell, key)),
    ),
    reasons.slice(0, MAX_REASONS).map(reason),
  );
}

/**
 * @param {Cell} cell
 * @param {string} stageKey
 * @param {number} now
 */
function namedCell(cell, stageKey, now) {
  const { label, symbol, tone } = lookOf(cell.state);
  const age = cell.isOver || cell.since === null ? '' : ` · ${duration(now - cell.since)}`;
  return h(
    `button.cell.is-${tone}`,
    cellAttributes(cell, stageKey),
    mark(symbol),
    h('b', {}, cell.namespace),
    h('small', {}, label + age),
  );
}

/**
 * The Tab key skips the squares: the list of policies leads to the same pages.
 * @param {Cell} cell
 * @param {string} stageKey
 */
function square(cell, stageKey) {
  const { symbol, tone } = lookOf(cell.state);
  return h(`button.cell.is-${tone}`, { ...cellAttributes(cell, stageKey), tabindex: -1 }, symbol);
}

/**
 * @param {Cell} cell
 * @param {string} stageKey
 */
function cellAttributes({ namespace, state, why, policies }, stageKey) {
  const name = `${namespace}: ${lookOf(state).label}`;
  return {
    type: 'button',
    'data-key': `${stageKey} ${namespace}`,
    'data-policy': `${namespace}/${policies[0]?.name}`,
    'aria-label': name,
    title: why === '' ? name : `${name}: ${why}`,
  };
}

/**
 * A message that names a pod or a revision is true of one namespace only.
 * @param {readonly Cell[]} cells
 */
function reason([first, ...others]) {
  if (first === undefined) return null;
  const { label, tone } = lookOf(first.state);
  const subject =
    others.length === 0 ? first.namespace : `${others.length + 1} ${label.toLowerCase()}`;
  const example = others.every(({ why }) => why === first.why)
    ? ''
    : `, such as ${first.namespace}`;
  return h('p.reason', {}, h(`b.${tone}`, {}, `${subject}${example}: `), first.why);
}

/**
 * @param {{ state: ProgressState }} part
 * @param {...ProgressState} states
 */
function isIn({ state }, ...states) {
  return states.includes(state);
}
