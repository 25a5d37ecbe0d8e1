import { gatesIn } from '../../crds/gates/gates.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';

type Spec = ReloadPolicy['spec'];

/** Does anything look whether apps took an edit? An app may answer 200 to its reload and ignore it. */
export function provesEdits({ handle, gates }: Pick<Spec, 'handle' | 'gates'>): boolean {
  return handle.verify !== undefined || gatesIn(gates, () => true).length > 0;
}

/** `3 told, 0 proved: set handle.verify`; null where edits are proved, or nobody was told. */
export function describeUnproved({ spec, status }: Pick<ReloadPolicy, 'spec' | 'status'>): string | null {
  // A pod that starts on an edit runs it. One that is not confirmed is not Ready yet.
  if (spec.handle.restart !== undefined) return null;
  const { applied = 0, confirmed = 0 } = status?.pods ?? {};
  return provesEdits(spec) || applied <= confirmed ? null : `${applied} told, ${confirmed} proved: set handle.verify`;
}
