import { millis } from '../../crds/duration.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Policy, Trigger } from '../../operator/plan/situation.ts';
import { FEW_FILES } from '../sources/content.ts';
import { mapGates } from '../gates/table.ts';

/** The time that a sidecar needs to write one file on a busy node. */
const FILE_MS = 2;

/**
 * Converts a spec to the planner's policy: durations in ms, and no absent fields. `files`: the file count of the largest revision in use.
 */
export function toPlannerPolicy(spec: ReloadPolicySpec, files = 0): Policy {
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
    trigger: readTrigger(spec),
    deadlineMs: millis(spec.deadline),
    onFailure: spec.onFailure,
    onNewRevision: spec.onNewRevision,
    releases: spec.releases ?? 'WithConfig',
    gates: mapGates(spec.gates, (kind, entry) => kind.plan(entry)),
  };
}

/** Several sources are usually edited one after another, so the default waits 2 s for the next edit. */
function readTrigger({ trigger, sources }: ReloadPolicySpec): Trigger {
  const quiet = trigger.quiet ?? (sources.length === 1 ? '0s' : '2s');
  return {
    quietMs: millis(quiet),
    maxWaitMs: millis(trigger.maxWait),
    minIntervalMs: millis(trigger.minInterval),
    renewalIntervalMs: millis(trigger.renewalInterval),
  };
}
