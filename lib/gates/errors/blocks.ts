/**
 * Tells a deny list from a rule that denies everybody. Undoing a deny list lets the attacker back
 * in. So 403, `PermissionDenied` and `REFUSED` are a fault only if the canary serves nobody but
 * probes, while stable pods serve clients. Otherwise they are only a finding. This file is pure.
 */

import type { Streak } from './gross-faults.ts';
import { hasLead, sumCounts, type Test } from './sequential-test.ts';
import type { Count } from './signals/signal-kind.ts';

export function mayBeDenyList({ signal, total, intervals }: Test | Streak): boolean {
  if (!signal.isBlock) return false;
  // An app may load the edit late. Its earlier answers do not show whom the edit serves.
  const sinceBlocks =
    typeof intervals === 'number'
      ? total
      : sumCounts(intervals.slice(intervals.findIndex((it) => hasLead(signal, it)) + 1));
  return servesClients(sinceBlocks.canary) || !servesClients(sinceBlocks.stable);
}

function servesClients({ served = 0 }: Count): boolean {
  return served >= 1;
}
