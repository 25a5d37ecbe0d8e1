/** Chooses the one step that an explanation advises. Each reason names its command in `next`. */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { COMMANDS, type CommandName } from '../model/advised-commands.ts';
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
  { metadata, status = {} }: Explained,
  statements: readonly Statement[],
  { change, isOnPage = false }: AdviceEvidence,
): string | null {
  const { phase, memory, sourceRevision, quarantined = [], conditions = [] } = status;
  if (phase !== 'Paused' && phase !== 'Degraded') return null;
  const { name: policy, namespace } = metadata;
  const has = (code: string) => statements.some((it) => it.code === code);
  const hasGap = (code: string) => conditions.some(({ reason }) => reason === code);
  const chosen = chooseCommand(statements);
  const isRevoked = has('SecretRevoked');
  const isRefused = quarantined.some(({ revision }) => revision === sourceRevision);
  const isFix = chosen?.command === 'fix' && !isRevoked;

  if (isFix && hasGap('CommandOutdated'))
    return `to give the pods the present command, run kubectl reload pin ${policy} -n ${namespace}`;
  if (isFix && has('PodRefused') && hasGap('HandleUnusable'))
    return `to correct spec.handle, run kubectl edit rp ${policy} -n ${namespace}`;
  if (change !== undefined && !isRevoked) {
    const revert = oneLine(adviseRevert(change, { isOnPage }));
    if ((isFix && isRefused) || chosen?.command === 'plan') return `fix the change, or ${revert}`;
    if (has('PodsFailing') && !chosen?.isInMessage)
      return `if the last change is the cause, ${revert}`;
  }
  if (isRevoked && statements.some(({ reason }) => reason && traitsOf(reason)?.kind === 'failure'))
    return 'fix the change, but do not revert the Secret: its old value is revoked';
  if (chosen === undefined) return null;
  if (isFix && isRefused && isOnPage) return 'fix or revert the change';
  const frozenNamespace = memory?.frozenNamespace;
  return COMMANDS[chosen.command]({ ...chosen, policy, namespace, frozenNamespace, isRefused });
}

type Choice = {
  readonly command: CommandName;
  readonly name: string;
  readonly text: string;
  readonly isInMessage?: boolean;
};

/** The first reason that has a command decides. A fix comes last, because a hold would block it. */
function chooseCommand(statements: readonly Statement[]): Choice | undefined {
  const choices = statements.flatMap(({ reason }): Choice | [] => {
    const command = reason && traitsOf(reason)?.next;
    if (!reason || !command) return [];
    const name = 'names' in reason ? (reason.names[0] ?? '') : '';
    return { command, name, text: 'text' in reason ? reason.text : '' };
  });
  const first = choices.find(({ command }) => command !== 'fix') ?? choices[0];
  const findings = statements.filter(({ reason }) => reason === null);
  if (first !== undefined || findings.length === 0) return first;
  const isInMessage = findings.some(({ clauses }) => clauses.some((it) => it.includes('kubectl ')));
  return { command: isInMessage ? 'inMessage' : 'doctor', name: '', text: '', isInMessage };
}
