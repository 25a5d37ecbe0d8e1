/**
 * Turns a policy into the list of gates that the dashboard shows. A gate is a check that each wave
 * must pass for a time, called the bake.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { mapGates } from '../../lib/gates/table.ts';
import type { ComparisonVerdict } from '../../lib/model/situation.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { toFailureProse } from '../../lib/policy/prose.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { GateLine } from './gate-lines.ts';

type Status = NonNullable<ReloadPolicy['status']>;

type GateResult = Pick<NonNullable<Status['gates']>[number], 'verdict' | 'message' | 'rates'>;

/**
 * `verdict` is null if the status has no result of the gate. `line` is the chart of a metrics gate,
 * or null if the CLI cannot query it.
 */
export type GateView = {
  readonly name: string;
  readonly verdict: string | null;
  readonly message: string;
  readonly line: GateLine | null;
  readonly rates?: ComparisonVerdict['rates'];
};

/** The gate `readiness`, and then the policy's own gates. `lines` has the charts, by gate name. */
export function gateViews(
  { spec, status = {} }: ReloadPolicy,
  lines?: ReadonlyMap<string, GateLine>,
): readonly GateView[] {
  const ownGates = mapGates(spec.gates, (kind, entry) => {
    const { name } = kind.plan(entry);
    return gateView(name, findLastResult(name, status), lines?.get(name) ?? null);
  });
  return [readinessView(status), ...ownGates];
}

function gateView(name: string, result: GateResult | null, line: GateLine | null): GateView {
  const { verdict = null, message = 'measured while a wave is baking', rates } = result ?? {};
  return {
    name,
    verdict,
    message: oneLine(message),
    line,
    rates: rates && {
      unit: rates.unit,
      canary: rates.canary.map(Number),
      stable: rates.stable.map(Number),
    },
  };
}

/** The status has results only during a bake. Afterwards it remembers the gates that failed. */
function findLastResult(gate: string, status: Status): GateResult | null {
  const current = status.gates?.find(({ name }) => name === gate);
  // A gate passes only at the end of a bake. After a failure, `Pass` means "not failed so far".
  const isCutShort = current?.verdict === 'Pass' && rememberedIn(status).failed !== null;
  if (current !== undefined) return isCutShort ? { ...current, verdict: 'NotJudged' } : current;
  if (lastFailure(status) === undefined) return null;
  const failure = rememberedIn(status).gateFailures.find((it) => it.gate === gate);
  return failure ? { verdict: 'Fail', message: failure.message } : null;
}

/**
 * With these reasons, pods crashed or were not Ready. Undecided says that pods on stable may have
 * the same problem.
 */
const READINESS_FAILURES = ['PodRestarted', 'PodNotReady', 'Undecided'];

/**
 * Every policy has the gate `readiness`. The status has no verdict for it: a bake runs only while
 * the gate passes.
 */
function readinessView(status: Status): GateView {
  const failure = lastFailure(status);
  const { podFailures } = rememberedIn(status);
  const view = (verdict: string | null, message: string): GateView => ({
    name: 'readiness',
    verdict,
    message,
    line: null,
  });
  if (failure && READINESS_FAILURES.includes(failure.reason))
    return view('Fail', oneLine(toFailureProse(failure.message, podFailures, status.memory)));
  const verdict = status.candidateRevision && status.bakeStartTime ? 'Pass' : null;
  return view(verdict, 'always on: every pod stays Ready through the bake');
}

/**
 * Why the current or last rollout failed: it waits for a person, or its revision is in quarantine.
 */
function lastFailure(status: Status) {
  return (
    rememberedIn(status).failed ??
    status.quarantined?.findLast(({ rollout }) => rollout === status.rollout)
  );
}
