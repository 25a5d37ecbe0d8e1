import { byId, h, show } from './dom.mjs';
import { hashParams, request } from './live.mjs';

/** @import { Overview } from '../overview.ts' */

const POLL_MS = 1000;

/** @param {Overview} overview */
function table({ policies, clusters }) {
  const heads = clusters.map(({ context, failing }) =>
    h('th', { scope: 'col' }, context, failing && h('small.bad', {}, failing)),
  );
  const rows = policies.map((policy) =>
    h(
      'tr',
      { 'data-key': policy },
      h('th', { scope: 'row' }, policy),
      ...clusters.map((cluster) => cell(cluster, policy)),
    ),
  );
  return h(
    'table',
    {},
    h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'Policy'), heads)),
    h('tbody', {}, rows),
  );
}

/**
 * @param {Overview['clusters'][number]} cluster
 * @param {string} policy
 */
function cell({ context, failing, cells }, policy) {
  if (cells[policy] === undefined)
    return h(
      'td.muted',
      {},
      failing === null ? 'no such policy' : h('span.pill.Unknown', {}, 'Unknown'),
    );
  const { phase, change, message } = cells[policy];
  const href = `/#${new URLSearchParams({ token: hashParams.get('token') ?? '', context, policy })}`;
  return h(
    'td',
    {},
    h(`a.pill.${phase}`, { href }, phase),
    change && h('small', {}, h('code', {}, change)),
    h('small', {}, message),
  );
}

for (;;) {
  /** @type {Overview | { message: string }} */
  const answer = await request('/overview', { signal: AbortSignal.timeout(5000) })
    .then((response) => response.json())
    .catch(() => ({
      message:
        'The page has lost its connection. Is `kubectl reload dashboard` still running in your terminal?',
    }));
  show(byId('notice'), 'message' in answer && answer.message);
  show(byId('overview'), 'clusters' in answer && table(answer));
  await new Promise((resolve) => setTimeout(resolve, POLL_MS));
}
