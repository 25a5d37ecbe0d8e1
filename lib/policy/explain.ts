/**
 * Describes the rollout of a policy for a person: what happened, why, and what to do. The status
 * message, `get`, `wait`, the dashboard and the notifications all show this result. It is pure, and
 * reads only the stored status. A caller that knows more passes that as `Evidence`.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Outcome } from '../../crds/rollout.ts';
import {
  type ClauseText,
  capitalize,
  hasCommand,
  joinClauses,
  readClauses,
  splitClauses,
  splitSentences,
  toSentence,
  withPeriod,
} from '../model/clauses.ts';
import { isUnproved, phaseOf, traitsOf } from '../model/reasons.ts';
import { cut, shortenDigests } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';
import { readOldMessage } from './migrate-memory.ts';
import { type AdviceEvidence, type Explained, sayNextStep } from './next-step.ts';
import { readStatements, type Statement } from './statements.ts';

export type Explanation = {
  /** `Rolled back. 1 of 3 pods had the edit, for 22s.` A success needs nothing else. */
  readonly what: string;
  /** The app's own line, or the operator's finding, such as a gate's figures. */
  readonly why: string | null;
  /** One step. It ends with its command. */
  readonly next: string | null;
  /** Sentences that repeat nothing of the above. */
  readonly details: readonly string[];
};

export type Evidence = AdviceEvidence & {
  /** The error in the failed pod's log. A log may contain credentials, so this is never stored. */
  readonly appLine?: string | undefined;
};

export function explain(policy: Explained, evidence: Evidence = {}): Explanation {
  const { status = {} } = policy;
  if (status.phase === undefined) return headlineOnly('The operator has not seen this policy yet.');
  const statements = readStatements(status);
  if (statements === null) return headlineOnly(oneLine(status.message ?? ''));
  const remarks = (status.memory?.remarks ?? []).map(oneLine).map(toPlain);
  if (status.phase === 'Healthy') return explainSuccess(statements, remarks);

  const main = findMain(statements, status);
  const others = [...statements.flatMap((it) => (it === main ? [] : it.clauses)), ...remarks];
  const next = sayNextStep(policy, statements, evidence);
  if (status.phase === 'Progressing' && !isFailure(main)) {
    const [first, ...rest] = main.clauses;
    const what = withPeriod(`${sayProgress(main, status)}: ${first?.text ?? ''}`);
    return { what, why: null, next, details: toDetails([...rest, ...others]) };
  }

  const { why, rest } = sayWhy(main, evidence.appLine);
  const what = isFailure(main) ? sayFailure(main, status) : sayStop(main, status);
  return { what, why, next, details: toDetails([...rest, ...others]) };
}

/** Whether the cause of the failure is to be found in the log of a pod. */
export function isCauseInLog(policy: Explained): boolean {
  const { status = {} } = policy;
  const statements = readStatements(status);
  return statements !== null && pointsToLog(findMain(statements, status));
}

function headlineOnly(what: string): Explanation {
  return { what, why: null, next: null, details: [] };
}

function toPlain(text: string): ClauseText {
  return { kind: 'Plain', text };
}

function toDetails(clauses: readonly ClauseText[]): readonly string[] {
  return [...new Set(clauses.map((it) => withPeriod(capitalize(it))))];
}

/** One line, which keeps each caveat, such as a skipped bake. The gates' figures are details. */
function explainSuccess(
  statements: readonly Statement[],
  remarks: readonly ClauseText[],
): Explanation {
  const all = statements.flatMap((it) => it.clauses);
  const verdicts = all.filter(isVerdict);
  // A gate that has judged no wave is a caveat, too.
  const unjudged = [...Map.groupBy(verdicts, ({ gate }) => gate)]
    .filter(([, own]) => own.every(({ kind }) => kind === 'Unjudged'))
    .map(([gate]) => toPlain(`gate ${gate} gave no verdict`));
  const caveats = all.filter(({ gate }) => gate === undefined);
  const figures = all.filter(({ gate }) => gate !== undefined);
  const details = verdicts.map((it) =>
    toSentence(joinClauses(takeUntil(figures.slice(figures.indexOf(it)), isVerdict))),
  );
  return {
    what: joinClauses([...caveats, ...unjudged, ...remarks]),
    why: null,
    next: null,
    details,
  };
}

/** The clause begins the result of a gate. */
function isVerdict({ kind }: ClauseText): boolean {
  return kind === 'Gate' || kind === 'Unjudged' || kind === 'Rejection' || kind === 'Split';
}

/** The first clause, and those before the next one that `isEnd`. */
function takeUntil(clauses: readonly ClauseText[], isEnd: (it: ClauseText) => boolean) {
  const end = clauses.findIndex((it, i) => i > 0 && isEnd(it));
  return end < 0 ? clauses : clauses.slice(0, end);
}

/** A finding, or else the failure, or else the first reason of the policy's phase. */
function findMain(statements: readonly Statement[], { phase }: ReloadPolicyStatus): Statement {
  const [first = { code: '', reason: null, clauses: [] }] = statements;
  if (first.reason === null) return first;
  const isOfPhase = ({ reason }: Statement) => reason !== null && phaseOf([reason]) === phase;
  const main = statements.find(isFailure) ?? statements.find(isOfPhase) ?? first;
  // A wait for a person's decision follows its cause, such as a gate that cannot measure.
  const isDecision = traitsOf({ reason: main.code })?.kind === 'decision';
  return (isDecision ? statements[statements.indexOf(main) - 1] : undefined) ?? main;
}

function isFailure({ code }: Statement): boolean {
  return traitsOf({ reason: code })?.kind === 'failure';
}

/**
 * A refusal without `kubectl logs` has the app's answer already. A gate has its own figures, unless
 * it has found in the log that the app rejected the files.
 */
function pointsToLog({ code, clauses }: Statement): boolean {
  const [first] = clauses;
  if (first?.gate !== undefined) return first.kind === 'Rejection';
  if (code === 'PodRefused') return clauses.some(({ kind }) => kind === 'Log');
  return ['PodRestarted', 'PodNotReady', 'Undecided', 'PodsFailing'].includes(code);
}

function sayWhy(main: Statement, appLine: string | undefined) {
  const { clauses } = main;
  if (appLine !== undefined && pointsToLog(main)) {
    const rest = clauses.filter(({ kind }) => kind !== 'Log');
    return { why: `the app logged: ${oneLine(appLine)}`, rest };
  }
  // A gate's figures for the canary mean nothing without those for stable, in its next clause.
  const isByGate = clauses[0]?.gate !== undefined;
  const why = takeUntil(clauses, (it) => !isByGate || isVerdict(it) || hasCommand(it));
  return { why: joinClauses(why), rest: clauses.slice(why.length) };
}

function sayProgress({ code }: Statement, status: ReloadPolicyStatus): string {
  const { candidateRevision, rollout = 0, outcome, memory } = status;
  if (candidateRevision !== undefined)
    return memory?.summary ? `Rolling out ${oneLine(memory.summary)}` : 'Rolling out';
  if (rollout > 0 && outcome === undefined) return 'Rolling back';
  const reason = traitsOf({ reason: code })?.public;
  if (reason === 'RollingBack') return 'Rolled back';
  return reason === 'Pending' ? 'Pending' : 'In progress';
}

/** The headline of a policy that is Paused, or is Degraded without a failed rollout. */
function sayStop({ code }: Statement, status: ReloadPolicyStatus): string {
  const { phase, candidateRevision, wave, rollout = 0, outcome, reasons = [] } = status;
  if (code === 'PodsFailing') return 'Pods are failing.';
  if (code === 'Outage') return 'The app is failing.';
  if (code === 'RestartNeeded') return 'A restart is needed.';
  if (code === 'HeldByUndo')
    return wasAbortedInQueue(status) ? 'Aborted. The edit has reached no pod.' : 'Undone.';
  if (code === 'PreflightFailed') return 'Held. The edit was not rolled out.';
  if (outcome === 'RollbackFailed' && code === 'PodsNotBack') return 'The rollback failed.';
  const state = phase === 'Degraded' ? 'Stopped' : 'Paused';
  if (traitsOf({ reason: code })?.kind === 'unplanned') return `${state}.`;
  if (candidateRevision !== undefined)
    return wave === undefined ? `${state} before the first wave.` : `${state} in wave ${wave}.`;
  if (rollout > 0 && outcome === undefined) return 'The rollback is waiting.';
  const isWaiting = reasons.some(({ reason }) => reason === 'RevisionWaits');
  return isWaiting ? 'Held. The change has not begun to roll out.' : `${state}.`;
}

/** `abort change/…` refuses a fleet's waiting change with an undo. */
function wasAbortedInQueue({ sourceRevision, memory }: ReloadPolicyStatus): boolean {
  const change = memory?.fleet?.changes.findLast(({ revision }) => revision === sourceRevision);
  return change !== undefined && change.begunAt === undefined;
}

const OUTCOMES: Readonly<Record<Outcome, string>> = {
  Succeeded: 'Succeeded.',
  RolledBack: 'Rolled back.',
  RollbackFailed: 'The rollback failed.',
  Aborted: 'Aborted.',
  Superseded: 'Ended early.',
};

function sayFailure({ code, reason }: Statement, status: ReloadPolicyStatus): string {
  const { candidateRevision, stableRevision, rollout, outcome, quarantined = [] } = status;
  const revision = reason !== null && 'revision' in reason ? reason.revision : undefined;
  const change = revision === stableRevision ? 'the new pod template' : 'the edit';
  if (candidateRevision !== undefined)
    return `Failed, and not rolled back.${sayReachAtFailure(status, change)}`;
  if (stableRevision === undefined) return 'Failed. There is no stable revision to go back to.';
  const failure = quarantined.findLast((it) => it.revision === revision);
  if (failure === undefined) return 'Pods refuse the stable revision.';
  if (failure.rollout !== rollout)
    return `Held. ${toSentence(`${change} failed in rollout ${failure.rollout ?? 0}`)}`;
  const reach = sayReach(status, change, Date.parse(failure.failureTime));
  if (outcome === undefined) return `Rolling back. ${reach}`;
  const isTriedAgain = outcome === 'RolledBack' && isUnproved(code);
  return `${isTriedAgain ? 'Rolled back for now.' : OUTCOMES[outcome]} ${reach}`;
}

/** Empty for a restart, as for `pin`, which brings neither an edit nor a template. */
function sayReachAtFailure(status: ReloadPolicyStatus, change: string): string {
  const { candidateRevision, stableRevision, rollout, memory: { reach, progress } = {} } = status;
  const hasTemplate = progress?.releases?.some((it) => it.rollout === rollout);
  if (reach === undefined || (candidateRevision === stableRevision && !hasTemplate)) return '';
  return ` ${sayPods(reach)} had ${change} when it failed.`;
}

function sayPods({ pods, of }: { readonly pods: number; readonly of: number }): string {
  return `${pods} of ${of} ${of === 1 ? 'pod' : 'pods'}`;
}

/** `1 of 3 pods had the edit, for 22s.` The pods of later waves have had it for less time. */
function sayReach({ waves = [], memory }: ReloadPolicyStatus, change: string, end: number): string {
  const [first] = waves;
  if (first === undefined) return `No pod got ${change}.`;
  const seconds = Math.max(1, Math.round((end - Date.parse(first.openTime)) / 1000));
  const duration = seconds < 120 ? `${seconds}s` : `${Math.round(seconds / 60)}m`;
  const reach = memory?.reach;
  if (reach === undefined)
    return toSentence(`${change} was stopped in wave ${waves.length}, after ${duration}`);
  return `${sayPods(reach)} had ${change}, for ${waves.length > 1 ? 'up to ' : ''}${duration}.`;
}

/** A rollout of the history. Its next step is left out, because that may be long done. */
export function explainPast({ status = {} }: Reload): Explanation {
  const { outcome, explanation, message = '' } = status;
  if (outcome === undefined) return headlineOnly('Rolling out.');
  const { what, why = null, details = [] } = explanation ?? explainOutcome(outcome, message);
  return {
    what: oneLine(what),
    why: why && oneLine(why),
    next: null,
    details: details.map(oneLine),
  };
}

/** For a Reload without an explanation, as after a rollout that was superseded or reverted. */
function explainOutcome(outcome: Outcome, message: string): Explanation {
  const clauses = readClauses(readOldMessage(outcome, shortenDigests(message))).flatMap(
    splitSentences,
  );
  const main = { code: outcome, reason: null, clauses };
  if (outcome === 'Succeeded') return explainSuccess([main], []);
  const { why, rest } = sayWhy(main, undefined);
  return { what: OUTCOMES[outcome], why: why || null, next: null, details: toDetails(rest) };
}

/** The first lines of an explanation, as a terminal shows them. */
export function listLines({ what, why, next }: Explanation): readonly string[] {
  return [
    what,
    ...(why === null ? [] : [`Why: ${why}`]),
    ...(next === null ? [] : [`Next step: ${next}`]),
  ];
}

/**
 * The explanation as one text of at most `max` characters. The step comes last, so that its command
 * is easy to copy, and stays whole. A second step is left out if that makes room for the cause.
 */
export function sayExplanation({ what, why, next, details }: Explanation, max: number): string {
  const head = why === null ? what : `${what} Why: ${withPeriod(why)}`;
  const all = next === null ? '' : ` Next step: ${next}`;
  const [first = all] = splitClauses(all);
  const fits = (text: string) => head.length + text.length <= max;
  const savesCause = !fits(all) && fits(first) && hasCommand({ kind: 'Plain', text: first });
  const step = savesCause ? first : all;
  return cut(cut([head, ...details].join(' '), Math.max(1, max - step.length)) + step, max);
}

/** The text of `status.message`. It also names the change: its reader may see nothing else. */
export function sayStatus(policy: Explained, max: number): string {
  const explanation = explain(policy);
  const { phase, memory, quarantined = [], rollout, candidateRevision } = policy.status ?? {};
  if (phase === 'Healthy') return cut(explanation.what, max);
  const hasFailed = (policy.status?.reasons ?? []).some((it) =>
    quarantined.some((failure) => failure.rollout === rollout && failure.reason === it.reason),
  );
  const isAboutRollout = explanation.why !== null && (candidateRevision !== undefined || hasFailed);
  const changed = isAboutRollout && memory?.summary ? [`Changed: ${oneLine(memory.summary)}.`] : [];
  const details = [...explanation.details, ...changed];
  const whole = sayExplanation({ ...explanation, details }, Infinity);
  return whole.length <= max ? whole : sayExplanation(explanation, max);
}
