import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { formatDuration, renderTable } from './screen.ts';

type TableOptions = { readonly everywhere: boolean; readonly wide: boolean; readonly now: number };

/** Renders one line for each policy. `UP-TO-DATE` counts the managed pods on the candidate, or on stable between rollouts. */
export function renderPolicies(policies: readonly ReloadPolicy[], { everywhere, wide, now }: TableOptions): string {
  const heads = [...(everywhere ? ['NAMESPACE'] : []), 'NAME', 'PHASE', 'REASON', 'STABLE', 'CANDIDATE', 'WAVE', 'UP-TO-DATE', 'AGE'];
  const rows = policies.map(({ metadata, spec, status = {} }) => {
    const { phase = '', stableRevision = '', candidateRevision = '', wave, pods, message = '', conditions = [] } = status;
    return [
      ...(everywhere ? [metadata.namespace] : []),
      metadata.name,
      phase,
      conditions.find(({ type }) => type === 'Ready')?.reason ?? '',
      stableRevision,
      candidateRevision,
      candidateRevision && wave ? `${wave}/${spec.waves.length}` : '',
      pods ? `${pods.applied}/${pods.managed}` : '',
      metadata.creationTimestamp ? formatDuration(now - Date.parse(metadata.creationTimestamp)) : '',
      ...(wide ? [message] : []),
    ];
  });
  return renderTable(wide ? [...heads, 'MESSAGE'] : heads, rows);
}

/** The state of a policy in one line: `web Progressing, wave 2 of 3, 1 of 4 applied: wave 2 of 3 bakes`. */
export function renderSummary({ metadata, spec, status = {} }: ReloadPolicy): string {
  const { phase, message, wave, candidateRevision, pods } = status;
  if (!phase) return `${metadata.name} was looked at by no operator yet\n`;
  const waveText = candidateRevision && wave ? `, wave ${wave} of ${spec.waves.length}` : '';
  const applied = pods ? `, ${pods.applied} of ${pods.managed} applied` : '';
  return `${metadata.name} ${phase}${waveText}${applied}${message ? `: ${oneLine(message)}` : ''}\n`;
}
