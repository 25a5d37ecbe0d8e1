/** Chooses the exit code of `wait` for an edit that has not failed. 0 needs all pods to run it. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { traitsOfVerdict, type VerdictGroup } from '../../lib/model/verdicts.ts';
import { explain } from '../../lib/policy/explain.ts';
import type { Goal, Progress } from '../cluster/progress.ts';
import { sayVerdict } from '../cluster/verdicts.ts';
import { done, type Outcome } from '../terminal/outcome.ts';

/** The help text of `wait` explains them. */
export const EXIT = {
  failed: 1,
  unknown: 3,
  superseded: 4,
  unprotected: 5,
  timedOut: 6,
  worse: 7,
  lacking: 8,
} as const;

/** The command ends with the worst code of all doubts, and of all workloads of a release. */
export const WORST_FIRST = [
  EXIT.timedOut,
  EXIT.lacking,
  EXIT.unprotected,
  EXIT.failed,
  EXIT.worse,
  EXIT.unknown,
] as const;

export type Strictness = {
  readonly allowUnconfirmed?: true;
  readonly allowPendingRestart?: true;
  readonly allowMoreErrors?: true;
  readonly requireGate?: true;
};

type Success = Extract<Progress, { kind: Goal }>;
/** A waived doubt is still printed. */
type Doubt = {
  readonly code: Outcome['exitCode'];
  readonly isWaived: boolean | undefined;
  readonly lines: readonly string[];
};

const DELIVERED = 'all pods have the edit and are Ready. The last bake can still roll it back';

export function judgeSuccess(
  name: string,
  policy: ReloadPolicy | null,
  progress: Success,
  strictness: Strictness,
): Outcome {
  const doubts = listDoubts(policy, progress, strictness);
  const counting = doubts.filter(({ isWaived }) => !isWaived);
  const outcome = done(
    `${name} ${sayState(progress)}: ${progress.kind === 'delivered' ? DELIVERED : progress.message}`,
    ...doubts.flatMap(({ lines }) => lines).map((line) => `${name}: ${line}`),
  );
  const exitCode = WORST_FIRST.find((code) => counting.some((it) => it.code === code)) ?? 0;
  return { ...outcome, exitCode };
}

function listDoubts(
  policy: ReloadPolicy | null,
  { verdicts = [], gap, findings = [], isWorse, isByProbesOnly }: Success,
  strictness: Strictness,
): readonly Doubt[] {
  const { allowMoreErrors, requireGate } = strictness;
  const doubts = verdicts.map((it) => doubtPods(it, strictness));
  if (gap !== undefined)
    doubts.push({ code: EXIT.unprotected, isWaived: false, lines: [`not protected: ${gap}`] });
  if (isByProbesOnly) {
    const lines = ['judged by probes only: kubectl reload status says what a gate would need'];
    doubts.push({ code: EXIT.unprotected, isWaived: !requireGate, lines });
  }
  if (findings.length > 0) {
    const isWaived = !isWorse || allowMoreErrors;
    // A finding is of little use without the gate's figures.
    const figures = policy === null ? [] : explain(policy).details;
    const advice = isWaived ? [] : [adviseOnErrors(policy)];
    doubts.push({ code: EXIT.worse, isWaived, lines: [...findings, ...figures, ...advice] });
  }
  return doubts;
}

export function exitCodeOfVerdict(verdict: Pick<VerdictGroup, 'reason' | 'state'>): Doubt['code'] {
  if (verdict.state === 'Lacks') return EXIT.lacking;
  return traitsOfVerdict(verdict).isUnjudged ? EXIT.unprotected : EXIT.unknown;
}

function doubtPods(verdict: VerdictGroup, strictness: Strictness): Doubt {
  const isOnlyUnknown = strictness.allowPendingRestart && traitsOfVerdict(verdict).isAlsoUnknown;
  const code = isOnlyUnknown ? EXIT.unknown : exitCodeOfVerdict(verdict);
  const isWaived =
    (code === EXIT.lacking && strictness.allowPendingRestart) ||
    (code === EXIT.unknown && strictness.allowUnconfirmed);
  return { code, isWaived, lines: [sayVerdict(verdict)] };
}

function sayState({ kind, verdicts = [], isUntried }: Success): string {
  if (verdicts.some(({ state }) => state === 'Lacks')) return 'has pods that do not run the edit';
  if (kind === 'undone') return 'is back';
  // `kubectl rollout status` succeeds, too. An autoscaler may have stopped an idle app.
  if (isUntried) return 'has no pods, so nothing has tried the edit';
  return verdicts.length > 0 ? 'has up-to-date files' : 'is up to date';
}

/** A wrong password looks like a revocation, so only the user can tell which of the two it was. */
function adviseOnErrors(policy: ReloadPolicy | null): string {
  const hasSecret = policy?.status?.observedSources?.some(({ kind }) => kind === 'Secret');
  const revocation = '. If the edit has revoked a login, denials are expected: do not roll back';
  return `the edit stays on all pods. Check the app, and use --allow-more-errors to accept the errors${hasSecret ? revocation : ''}`;
}
