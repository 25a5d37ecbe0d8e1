/** Chooses the one step that an explanation advises. Each reason names its command in `next`. */

import { ERRORS_GATE_NAMES } from '../../crds/gates/errors.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { COMMANDS, type CommandName } from '../model/advised-commands.ts';
import { hasCommand } from '../model/clauses.ts';
import { traitsOf } from '../model/reasons.ts';
import { oneLine } from '../text/one-line.ts';
import { adviseRevert, type Change } from './advise-revert.ts';
import type { Statement } from './statements.ts';

/** What an explanation reads of a policy. */
export type Explained = {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly status?: ReloadPolicyStatus | undefined;
};

export type AdviceEvidence = {
  /** The tool that made the change. The step then reverts the change with that tool. */
  readonly change?: Change | undefined;
  /** The reader has the diff in front of them, and needs no command for it. */
  readonly isOnPage?: boolean | undefined;
};

/** Null while nothing waits for a person, or if a statement has the command already. */
export function sayNextStep(
  policy: Explained,
  statements: readonly Statement[],
  evidence: AdviceEvidence,
): string | null {
  const { metadata, status = {} } = policy;
  const { phase, memory, sourceRevision, quarantined = [] } = status;
  if (phase !== 'Paused' && phase !== 'Degraded') return null;
  const restart = statements[0]?.code === 'RestartNeeded' ? status.verdicts?.[0]?.next : undefined;
  if (restart !== undefined) return restart;
  const chosen = chooseCommand(statements);
  if (chosen === undefined) return null;
  const isRefused = quarantined.some(({ revision }) => revision === sourceRevision);
  const isRevoked = statements.some(({ code }) => code === 'SecretRevoked');
  const hasFailed = statements.some(({ code }) => traitsOf({ reason: code })?.kind === 'failure');
  // A revert would bring back a value that may have leaked.
  if (isRevoked && hasFailed)
    return 'fix the change, but do not revert the Secret: its old value is revoked';
  const repair = chosen.command === 'fix' ? sayHandleRepair(policy, statements) : null;
  const excuse = findExcuse(status, statements);
  const facts = { ...chosen, isRefused, excuse, hasStableServed: wasStableServing(status) };
  const revert = isRevoked ? null : sayRevert(facts, statements, evidence);
  const { name, namespace } = metadata;
  const given = { policy: name, namespace, frozenNamespace: memory?.frozenNamespace, isRefused };
  const step = repair ?? revert ?? COMMANDS[chosen.command]({ ...chosen, ...given });
  return excuse && isAboutFailure(facts) ? step + sayOverride(metadata, isRefused, excuse) : step;
}

function isAboutFailure({ command, isRefused }: Choice & RevertFacts): boolean {
  return command === 'abort' || (command === 'fix' && isRefused);
}

/** Why a change may be good although the gate `errors` has failed. */
type Excuse = 'split' | 'intended';

function findExcuse(status: ReloadPolicyStatus, statements: readonly Statement[]): Excuse | null {
  if (!hasOnlyErrorsGateFailed(status, statements)) return null;
  const clauses = statements.flatMap((it) => it.clauses);
  return clauses.some(({ kind }) => kind === 'Split') ? 'split' : 'intended';
}

/** Continues a step with the commands that give the failed change to all pods. */
function sayOverride(
  { name, namespace }: Explained['metadata'],
  isRefused: boolean,
  excuse: Excuse,
): string {
  const promote = `kubectl reload promote ${name} -n ${namespace} --full`;
  const retry = `kubectl reload retry ${name} -n ${namespace} --reason ${excuse}`;
  const run = `run ${isRefused ? `${retry} && ${promote}` : promote}`;
  if (excuse === 'intended') return `; if the errors are intended, ${run}`;
  // A long message loses what follows a semicolon. Only a rollback tells a split from an outage.
  return isRefused
    ? `. If the rollback cures the errors, the pods may need the change all at once: ${run}`
    : `. If the pods need the change all at once, ${run}`;
}

/** That gate cannot tell a maintenance page from an outage. Nobody intends a rejected file. */
function hasOnlyErrorsGateFailed(status: ReloadPolicyStatus, statements: readonly Statement[]) {
  const { gateFailures: gates = [], evidence = [] } = status.memory?.progress ?? {};
  if (evidence.some((it) => it.revision === status.sourceRevision && it.hasComplaint)) return false;
  const isByGate = statements.some(
    ({ code }) => code === 'GateFailed' || code === 'WorseThanBefore',
  );
  return (
    isByGate && gates.length > 0 && gates.every(({ gate }) => ERRORS_GATE_NAMES.includes(gate))
  );
}

/** The change is not at fault if the pods could not be told to reload it. */
function sayHandleRepair(
  { metadata: { name, namespace }, status }: Explained,
  statements: readonly Statement[],
): string | null {
  const hasGap = (code: string) => status?.conditions?.some(({ reason }) => reason === code);
  if (hasGap('CommandOutdated'))
    return `to give the pods the present command, run kubectl reload pin ${name} -n ${namespace}`;
  return hasGap('HandleUnusable') && statements.some(({ code }) => code === 'PodRefused')
    ? `to correct spec.handle, run kubectl edit rp ${name} -n ${namespace}`
    : null;
}

type RevertFacts = {
  readonly isRefused: boolean;
  readonly excuse: Excuse | null;
  readonly hasStableServed: boolean;
};

/** Null if the reason's own command is the better step. */
function sayRevert(
  { command, isInMessage, isRefused, excuse, hasStableServed }: Choice & RevertFacts,
  statements: readonly Statement[],
  { change, isOnPage = false }: AdviceEvidence,
): string | null {
  const isFix = command === 'fix' && isRefused;
  if (change === undefined)
    return isFix && (isOnPage || excuse === 'split') ? 'fix or revert the change' : null;
  const revert = oneLine(adviseRevert(change, { isOnPage }));
  if (isFix || command === 'plan') return `fix the change, or ${revert}`;
  const has = (wanted: string) => statements.some(({ code }) => code === wanted);
  if (has('CannotRollBack') && change.workload !== undefined && hasStableServed)
    return `fix the change. If no new image has migrated the data, you can also ${revert}`;
  return has('PodsFailing') && !isInMessage ? `if the last change is the cause, ${revert}` : null;
}

/** False if the rollout has skipped its waves because nothing was serving well before it. */
function wasStableServing(status: ReloadPolicyStatus): boolean {
  const { noWaves, releases = [] } = status.memory?.progress ?? {};
  return ![noWaves, ...releases.map((it) => it.noWaves)].some(
    (why) => why === 'NeverReady' || why === 'Unhealthy' || why === 'GoingBack' || why === 'NoPods',
  );
}

type Choice = {
  readonly command: CommandName;
  readonly name: string;
  readonly text: string;
  readonly isInMessage?: boolean;
};

/**
 * The first reason that has a command decides. A fix comes last, because a hold would block it. A
 * decision comes first, because the end of a pause does not continue a failed rollout.
 */
function chooseCommand(statements: readonly Statement[]): Choice | undefined {
  const decisions = statements.filter(
    ({ code }) => traitsOf({ reason: code })?.kind === 'decision',
  );
  const choices = [...decisions, ...statements].flatMap(({ reason }): Choice | [] => {
    const command = reason && traitsOf(reason)?.next;
    if (!reason || !command) return [];
    const name = 'names' in reason ? (reason.names[0] ?? '') : '';
    return { command, name, text: 'text' in reason ? reason.text : '' };
  });
  const first = choices.find(({ command }) => command !== 'fix') ?? choices[0];
  const findings = statements.filter(({ reason }) => reason === null);
  if (first !== undefined || findings.length === 0) return first;
  const isInMessage = findings.some(({ clauses }) => clauses.some(hasCommand));
  return { command: isInMessage ? 'inMessage' : 'doctor', name: '', text: '', isInMessage };
}
