/** Renders policies for `kubectl reload get`, one line for each. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { ContextPolicies } from '../cluster/objects.ts';
import { formatDuration, renderTable } from '../show/screen.ts';

type TableOptions = { readonly everywhere: boolean; readonly wide: boolean; readonly now: number };

/**
 * Renders one line for each policy. `UP-TO-DATE` counts the pods that run the candidate, or stable
 * between rollouts.
 */
export function renderPolicies(policies: readonly ReloadPolicy[], options: TableOptions): string {
  const { heads, rows } = tableOf(policies, options);
  return renderTable(heads, rows);
}

/**
 * The same for several contexts. A context that cannot be read has a line with the phase Unknown.
 */
export function renderContexts(
  contexts: readonly ContextPolicies[],
  options: TableOptions,
): string {
  const { heads } = tableOf([], options);
  const rows = contexts.flatMap(({ context, policies, failing }) => {
    const policyRows = tableOf(policies, options).rows.map((row, i) => [
      context,
      policies[i]?.status?.change ?? '',
      ...row,
    ]);
    if (policyRows.length > 0) return policyRows;
    const phase = failing === null ? '' : 'Unknown';
    const cells = heads.map((head) => (head === 'PHASE' ? phase : ''));
    return [[context, '', ...cells]];
  });
  return renderTable(['CONTEXT', 'CHANGE', ...heads], rows);
}

/** Each function gives the cell of one policy. */
const COLUMNS: Readonly<Record<string, (policy: ReloadPolicy, now: number) => string | undefined>> =
  {
    NAMESPACE: ({ metadata }) => metadata.namespace,
    NAME: ({ metadata }) => metadata.name,
    PHASE: ({ status }) => status?.phase,
    REASON: ({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')?.reason,
    STABLE: ({ status }) => status?.stableRevision,
    CANDIDATE: ({ status }) => status?.candidateRevision,
    WAVE: ({ spec, status }) =>
      status?.candidateRevision && status.wave ? `${status.wave}/${spec.waves.length}` : '',
    'UP-TO-DATE': ({ status }) => sayShare(status?.pods?.upToDate, status?.pods?.total),
    PROTECTED: ({ status }) => sayShare(status?.pods?.protected, status?.pods?.total),
    AGE: ({ metadata: { creationTimestamp } }, now) =>
      creationTimestamp && formatDuration(now - Date.parse(creationTimestamp)),
    MESSAGE: ({ status }) => status?.message,
  };

function sayShare(count: number | undefined, total: number | undefined): string {
  return count === undefined ? '' : `${count}/${total}`;
}

function tableOf(policies: readonly ReloadPolicy[], { everywhere, wide, now }: TableOptions) {
  const hidden = [...(everywhere ? [] : ['NAMESPACE']), ...(wide ? [] : ['MESSAGE'])];
  const heads = Object.keys(COLUMNS).filter((head) => !hidden.includes(head));
  const rows = policies.map((policy) => heads.map((head) => COLUMNS[head]?.(policy, now) ?? ''));
  return { heads, rows };
}

/**
 * The state of a policy in one line: `web Progressing, wave 2 of 3, 1 of 4 applied: wave 2 of 3 is
 * baking`.
 */
export function renderSummary({ metadata, spec, status = {} }: ReloadPolicy): string {
  const { phase, message, wave, candidateRevision, pods } = status;
  if (!phase) return `${metadata.name} has not been reconciled yet\n`;
  const waveText = candidateRevision && wave ? `, wave ${wave} of ${spec.waves.length}` : '';
  const applied = pods ? `, ${pods.applied} of ${pods.total} applied` : '';
  return `${metadata.name} ${phase}${waveText}${applied}${message ? `: ${oneLine(message)}` : ''}\n`;
}
