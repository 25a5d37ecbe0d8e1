import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { span } from './age.ts';
import { table } from './table.ts';

type Shown = { readonly everywhere: boolean; readonly wide: boolean; readonly now: number };

/** A line a policy. `UP-TO-DATE` counts those on the candidate, or on stable between rollouts, of the pods that have our sidecar. */
export function policies(found: readonly ReloadPolicy[], { everywhere, wide, now }: Shown): string {
  const heads = [...(everywhere ? ['NAMESPACE'] : []), 'NAME', 'PHASE', 'REASON', 'STABLE', 'CANDIDATE', 'WAVE', 'UP-TO-DATE', 'AGE'];
  const rows = found.map(({ metadata, spec, status = {} }) => {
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
      metadata.creationTimestamp ? span(now - Date.parse(metadata.creationTimestamp)) : '',
      ...(wide ? [message] : []),
    ];
  });
  return table(wide ? [...heads, 'MESSAGE'] : heads, rows);
}
