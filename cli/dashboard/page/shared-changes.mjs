import { h } from './dom.mjs';

/** @import { GroupView } from '../../show/change-groups.ts' */
/** @import { PageUpdate } from '../dashboard.ts' */

const MAX_GROUPS = 5;
const MAX_NAMES = 3;
/**
 * A state has the colour of this phase.
 * @type {Record<string, string>}
 */
const PHASES = { Done: 'Healthy', Running: 'Progressing', Waiting: 'Paused', Failed: 'Degraded' };

/** @param {PageUpdate} update */
export function sharedChanges({ changes, namespace }) {
  const cards = changes.map((change) => card(change, namespace));
  return [cards.slice(0, MAX_GROUPS), folded(cards.slice(MAX_GROUPS))];
}

/**
 * @param {GroupView} change
 * @param {string | null} namespace
 */
function card({ address, source, fleet, summary, isFinished, stages }, namespace) {
  const rows = stages.flatMap(({ stage, cells }) =>
    [...Map.groupBy(cells, (it) => it.state + it.reason).values()].map((same) => row(stage, same)),
  );
  const heads = ['Stage', 'State', 'Namespaces', 'Why'].map((it) => h('th', { scope: 'col' }, it));
  const command = h('code', {}, `kubectl reload abort ${address}`);
  const body = [
    h('table', {}, h('thead', {}, h('tr', {}, heads)), h('tbody', {}, rows)),
    h('p.muted', {}, 'To stop it everywhere: ', command, '. Approve, retry and undo work alike.'),
  ];
  const scope =
    namespace === null ? summary : `only ${namespace} is shown. With -A, you see all namespaces`;
  return h(
    'section.card',
    { 'aria-label': address },
    h('h2', {}, address, h('span.count', {}, `${source} · fleet ${fleet} · ${scope}`)),
    !isFinished && body,
  );
}

/**
 * @param {string} stage
 * @param {GroupView['stages'][number]['cells']} cells
 */
function row(stage, cells) {
  const [first, ...others] = cells.map((it) => it.namespace);
  const { state = '', why = '', policies = [] } = cells[0] ?? {};
  const policy = `${first}/${policies[0]?.name}`;
  const link = h('button.link', { type: 'button', 'data-policy': policy }, first);
  const names = others.map((name) => h('code', {}, ` ${name}`));
  return h(
    'tr',
    {},
    h('td', {}, stage),
    h('td', {}, h(`span.pill.${PHASES[state] ?? 'Unseen'}`, {}, state)),
    h('td', {}, link, names.slice(0, MAX_NAMES - 1), folded(names.slice(MAX_NAMES - 1))),
    h('td', {}, why),
  );
}

/** @param {Node[]} nodes */
function folded(nodes) {
  return nodes.length > 0 && h('details', {}, h('summary', {}, `${nodes.length} more`), nodes);
}
