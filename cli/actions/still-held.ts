import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { readReason, type ReasonCode, sayReasons } from '../../operator/plan/reasons.ts';

/** What an approval does not lift. */
const HOLDS: ReadonlySet<ReasonCode> = new Set(['PolicyPaused', 'RolloutPaused', 'Frozen', 'WindowClosed', 'WindowInvalid']);

/** `paused by admin`; null where nothing but the approval was missing. */
export function stillHeld({ status }: ReloadPolicy): string | null {
  const holds = (status?.reasons ?? []).flatMap((it) => readReason(it) ?? []).filter(({ reason }) => HOLDS.has(reason));
  return holds.length === 0 ? null : sayReasons(holds);
}
