/**
 * A sidecar runs `handle.check` before a reload. A release or `restartOn` replaces the pods
 * instead, and an app may start on a typo. So the new pods run the check as a gate.
 */

import { millis } from '../../../crds/duration.ts';
import { CHECK_GATE, type ExecSpec } from '../../../crds/gates/exec.ts';
import type { GatesSpec } from '../../../crds/gates/gates.ts';
import type { ReloadPolicySpec } from '../../../crds/reload-policy.ts';
import type { Measure } from '../../model/situation.ts';

/** A sidecar accepts no longer timeout for a gate's command. */
const MAX_TIMEOUT = '1m';

/** It takes two failures, because the check is repeated, and one run may be late on a busy node. */
export function describeCheckGate({ check, timeout }: ReloadPolicySpec['handle']): ExecSpec | null {
  if (check === undefined) return null;
  const limit = millis(timeout) < millis(MAX_TIMEOUT) ? timeout : MAX_TIMEOUT;
  return { ...check, name: CHECK_GATE, timeout: limit, interval: '10s', failures: 2 };
}

/** The gates to measure in this bake. */
export function listMeasuredGates(
  { gates, handle }: ReloadPolicySpec,
  measure: Measure,
): GatesSpec {
  const check = measure.runsCheck ? describeCheckGate(handle) : null;
  return check === null ? gates : { ...gates, exec: [...(gates.exec ?? []), check] };
}
