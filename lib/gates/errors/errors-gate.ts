/**
 * The gate `errors` catches a bad edit that leaves the pods Ready. It compares pods on the
 * candidate (the canary) with pods on stable. If none is left on stable, it uses a baseline: a
 * sample from before the change. Every 10 s:
 * 1. pods/ reads the metrics and logs of at most 10 pods, and samples/ reduces them to counts.
 * 2. comparison.ts adds up these counts for each kind of fault in signals/, such as 5xx responses.
 * 3. judge-comparison.ts turns the totals into a verdict.
 * comparer.ts takes these steps for each workload. In the first wave, shared-fault.ts also compares
 * both sides with their past.
 */

import type { ErrorsSpec } from '../../../crds/gates/errors.ts';
import { isSlowToCompile } from '../../../crds/re2.ts';
import { rankByFinding } from '../../model/findings.ts';
import type { ComparisonVerdict } from '../../model/situation.ts';
import { type Gate, type GateRunner, notJudged, type PodOf } from '../gate.ts';
import { type Baselines, createBaselines } from './baselines.ts';
import { createComparer, hasFault, NOTHING_TO_COMPARE } from './comparer.ts';
import { findWorst } from './judge-comparison.ts';
import { chooseGroups, chooseWorkloads, podsIn } from './pods/choose-pods.ts';
import { INTERVAL_SECONDS } from './pods/pod-reader.ts';

/** The first interval begins this late. Two intervals then end before a bake of 30 s does. */
const FIRST_ROUND_MS = 5_000;
/**
 * A reloaded pod has its traffic already, so only its app needs time. An app that watches its files
 * usually waits a second or two for more changes.
 */
const AFTER_RELOAD_MS = 3_000;

export type ErrorsEntry = ErrorsSpec & { readonly name: string };

export const errors: GateRunner<ErrorsEntry> = {
  plan: ({ name, mode }) => ({ kind: 'errors', name, dryRun: mode === 'Observe' }),
  measure: (entry, context) => errorsGate(entry, context.podOf, createBaselines(entry, context)),
};

/** The gate of one bake. `baselines` may outlive it. */
export function errorsGate(spec: ErrorsEntry, podOf: PodOf, baselines: Baselines): Gate {
  const { reader } = baselines;
  const comparer = createComparer(baselines);

  return {
    name: spec.name,
    spec,
    firstMs: FIRST_ROUND_MS,
    afterReloadMs: AFTER_RELOAD_MS,
    everyMs: INTERVAL_SECONDS * 1000,
    measure: async ({ policy, measure }, signal) => {
      if (spec.pattern !== undefined && isSlowToCompile(spec.pattern))
        return notJudged('gates.errors.pattern takes too long to read: shorten it');
      const workloads = chooseWorkloads(measure, podOf, (owner) =>
        baselines.canReplaceStable(owner, measure),
      );
      await reader.select(policy, podsIn(workloads));
      const verdicts = await comparer.compareRound(workloads, measure, signal);

      const { hasSeenEnough: _, hasRecovered, ...worst } = combineVerdicts(verdicts);
      const lacksLogs = worst.state === 'not judged' && reader.isLogForbidden();
      // A round that lacks the pods of one side is no measurement. They may be briefly unready.
      const sides = [measure.canary, measure.control];
      const hasBothSides = sides.every((uids) => chooseGroups(uids, podOf).length > 0);
      const isBlind = verdicts.length > 0 ? lacksLogs : hasBothSides;
      const cannotRead = comparer.hasReadNothing() && isBlind;
      const haveAllPassed = verdicts.length > 0 && verdicts.every((it) => it.hasSeenEnough);
      const hasSeenEnough = cannotRead || haveAllPassed;
      const hasUnreachableCanary = workloads.some((it) =>
        it.canary.pods.some(reader.isUnreachable),
      );
      // The status has one list for all workloads, so it names only what each of them shows.
      const signals = comparer.commonSignals();
      return {
        ...(lacksLogs && !worst.finding ? LOGS_FORBIDDEN : worst),
        ...(hasSeenEnough && { hasSeenEnough }),
        ...(hasUnreachableCanary && { hasUnreachableCanary }),
        ...(hasRecovered && verdicts.every((it) => it.hasRecovered) && { hasRecovered }),
        ...(signals && { signals }),
      };
    },
  };
}

const LOGS_FORBIDDEN = notJudged('the operator may not read logs: set the Helm value podLogs');

/** The worst verdict of all workloads. Without a fault, it reports the most serious finding. */
function combineVerdicts(verdicts: readonly ComparisonVerdict[]): ComparisonVerdict {
  const worst = findWorst(verdicts) ?? NOTHING_TO_COMPARE;
  const [reported] = rankByFinding(verdicts);
  if (hasFault(worst) || reported?.finding === undefined) return worst;
  return { ...worst, finding: reported.finding, message: reported.message };
}
