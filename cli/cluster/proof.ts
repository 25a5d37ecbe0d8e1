// An edit is "proved" if something checks that the app really loaded it. A pod is "told" if it only got the files and the reload.

import { gatesIn } from '../../crds/gates/gates.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { oneLine } from '../../lib/text/one-line.ts';

type Spec = ReloadPolicy['spec'];

/** Whether `handle.verify` or a gate checks the apps after an edit. An app may answer 200 to a reload and still ignore the edit. */
export function provesEdits({ handle, gates }: Pick<Spec, 'handle' | 'gates'>): boolean {
  return handle.verify !== undefined || gatesIn(gates, (_kind, _entry, name) => name).some((name) => name !== 'errors');
}

/** A warning such as `3 told, 0 proved: set handle.verify`. Null if edits are checked, or if no pod is unconfirmed. */
export function describeUnproved({ spec, status }: Pick<ReloadPolicy, 'spec' | 'status'>): string | null {
  // A restarted pod always runs the edit. There, an unconfirmed pod is only not Ready yet.
  if (spec.handle.restart !== undefined) return null;
  const { applied = 0, confirmed = 0 } = status?.pods ?? {};
  return provesEdits(spec) || applied <= confirmed ? null : `${applied} told, ${confirmed} proved: set handle.verify`;
}

/** Why a bad edit would not be stopped, and whether nothing checks that the apps load an edit. */
export function describeWarnings(policy: Pick<ReloadPolicy, 'spec' | 'status'>): readonly string[] {
  const gap = policy.status?.conditions?.find(({ type, status }) => type === 'Protected' && status === 'False');
  return [gap && `not protected: ${oneLine(gap.message)}`, describeUnproved(policy)].filter((it) => it != null);
}
