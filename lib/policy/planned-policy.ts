import { millis } from '../../crds/duration.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Policy, Trigger } from '../../operator/plan/situation.ts';
import { FEW_FILES } from '../sources/content.ts';
import { mapGates } from '../gates/table.ts';

/** For a sidecar to lay out one of many files, on a busy node. */
const FILE_MS = 2;

/** As the planner sees it: no text that has to be read, and every absent field has its meaning. `files`: of the largest revision in use. */
export function planned(spec: ReloadPolicySpec, files = 0): Policy {
  return {
    waves: spec.waves.map(({ upTo, bake, approval, spread }) => ({
      upTo,
      bakeMs: millis(bake),
      approval: approval === 'Required',
      spread: spread ?? null,
    })),
    timeoutMs: millis(spec.handle.restart?.timeout ?? spec.handle.timeout) + (files > FEW_FILES ? files * FILE_MS : 0),
    retries: spec.handle.retries,
    restarts: spec.gates.readiness.restarts,
    maxUnavailable: spec.maxUnavailable,
    maxFailures: spec.maxFailures,
    paused: spec.paused,
    trigger: triggerOf(spec),
    deadlineMs: millis(spec.deadline),
    onFailure: spec.onFailure,
    onNewRevision: spec.onNewRevision,
    gates: mapGates(spec.gates, (kind, entry) => kind.plan(entry)),
  };
}

/** One source is edited at once; several, as a rule, one after another. */
function triggerOf({ trigger, sources }: ReloadPolicySpec): Trigger {
  const quiet = trigger.quiet ?? (sources.length === 1 ? '0s' : '2s');
  return {
    quietMs: millis(quiet),
    maxWaitMs: millis(trigger.maxWait),
    minIntervalMs: millis(trigger.minInterval),
    renewalIntervalMs: millis(trigger.renewalInterval),
  };
}
