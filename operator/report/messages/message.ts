/** Builds the messages about a rollout for receivers such as Slack. They come from the rollout's Reload object, which is its history. */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { Outcome } from '../../../crds/rollout.ts';
import { rolloutOf } from '../../../lib/policy/policy-reloads.ts';
import { oneLine } from '../../../lib/text/one-line.ts';

/** The subject of a message. The last message of a rollout has its outcome as the kind. */
export type MessageKind = (typeof MESSAGE_KINDS)[number];
export const MESSAGE_KINDS = ['Started', 'AwaitingApproval', ...Outcome.options] as const;

/** A message to a receiver. It is derived only from stored objects, so a repeated message has the same content and id. */
export type Message = {
  /** Receivers use the id to drop duplicates. */
  readonly id: string;
  readonly kind: MessageKind;
  /** In ISO 8601. Absent where it is not recorded. */
  readonly time?: string;
  readonly cluster?: string;
  readonly namespace: string;
  readonly policy: string;
  readonly rollout: number;
  readonly revision: string;
  /** The stable revision before the rollout. */
  readonly from?: string;
  /** The name of the edit, from `spec.change`. It is the same in all clusters. */
  readonly change?: string;
  readonly changedBy?: string;
  readonly because: string;
  /** For AwaitingApproval: the wave, and the command that approves it. */
  readonly wave?: number;
  readonly command?: string;
  /** For an outcome: the digest of the rollout's record. A copy outside the cluster shows whether the record was changed. */
  readonly digest?: string;
  /** The whole message in one sentence, for people. */
  readonly text: string;
};

/**
 * The last message of a rollout that a receiver accepted: `Due` (none yet), `Started`, `Wave2` (awaits approval) or `Ended`.
 * It is stored on the Reload.
 */
export type Mark = string;
export const DUE: Mark = 'Due';

type DueMessage = { readonly message: Message; readonly mark: Mark };
type ReceiverFilter = { readonly name: string; readonly only?: readonly MessageKind[] | undefined };

/**
 * The messages of a rollout that the receiver has not accepted yet, in order.
 * A rollout that ended before the receiver was configured has no mark, and no messages. A wave that was approved meanwhile has no message.
 */
export function dueMessages(
  reload: Reload,
  policy: ReloadPolicy | undefined,
  { name, only }: ReceiverFilter,
  cluster = '',
): readonly DueMessage[] {
  const rollout = rolloutOf(reload);
  const { outcome, messages } = reload.status ?? {};
  const mark = messages?.[name];
  if (rollout === null || (outcome !== undefined && mark === undefined)) return [];
  const wave = outcome === undefined ? waveToApprove(policy, rollout) : null;
  const steps: readonly { readonly kind: MessageKind; readonly mark: Mark }[] = [
    { kind: 'Started', mark: 'Started' },
    ...(wave === null ? [] : [{ kind: 'AwaitingApproval', mark: `Wave${wave}` } as const]),
    ...(outcome === undefined ? [] : [{ kind: outcome, mark: 'Ended' }]),
  ];
  const due = steps.filter((step) => rankOf(step.mark) > rankOf(mark ?? DUE) && (only?.includes(step.kind) ?? true));
  return due.map((step) => ({ message: messageOf(reload, rollout, step.kind, wave, cluster), mark: step.mark }));
}

/** The order of marks: Due is 0, Started is 1, WaveN is 1 + N, and Ended is last. */
function rankOf(mark: Mark): number {
  if (mark === 'Started') return 1;
  if (mark === 'Ended') return Number.POSITIVE_INFINITY;
  return 1 + Number(/^Wave([0-9]+)$/.exec(mark)?.[1] ?? -1);
}

function waveToApprove(policy: ReloadPolicy | undefined, rollout: number): number | null {
  if (policy?.status?.rollout !== rollout) return null;
  return policy.status.reasons?.find(({ reason }) => reason === 'AwaitingApproval')?.wave ?? null;
}

function messageOf(
  { metadata, spec, status = {} }: Reload,
  rollout: number,
  kind: MessageKind,
  wave: number | null,
  cluster: string,
): Message {
  const { namespace, uid, creationTimestamp } = metadata;
  const { policy, revision, from, change, changedBy } = spec;
  const isApproval = kind === 'AwaitingApproval' && wave !== null;
  const time = kind === 'Started' ? creationTimestamp : isApproval ? undefined : status.finishedAt;
  const because = oneLine((kind === 'Started' || isApproval ? undefined : status.message) ?? spec.because);
  const command = isApproval ? `kubectl reload approve ${policy} -n ${namespace} --wave ${wave}` : undefined;
  const subject = `${cluster && `${cluster}: `}${namespace}/${policy}, rollout ${rollout}${change === undefined ? '' : ` (change ${oneLine(change)})`}`;
  return {
    id: `${uid}-${isApproval ? `${kind}-${wave}` : kind}`,
    kind,
    ...(time !== undefined && { time }),
    ...(cluster && { cluster }),
    namespace,
    policy,
    rollout,
    revision,
    ...(from !== undefined && { from }),
    ...(change !== undefined && { change: oneLine(change) }),
    ...(changedBy !== undefined && { changedBy: oneLine(changedBy) }),
    because,
    ...(isApproval && { wave }),
    ...(command !== undefined && { command }),
    ...(kind !== 'Started' && !isApproval && status.digest !== undefined && { digest: status.digest }),
    text: `${subject} ${describe()}`,
  };

  function describe(): string {
    switch (kind) {
      case 'Started':
        return `began with ${revision}: ${because}${changedBy === undefined ? '' : ` (edited by ${oneLine(changedBy)})`}`;
      case 'AwaitingApproval':
        return `waits for approval of wave ${wave}: ${command}`;
      case 'Succeeded':
        return `succeeded: ${because}`;
      case 'RolledBack':
        return `failed, and was rolled back${from === undefined ? '' : ` to ${from}`}: ${because}`;
      case 'RollbackFailed':
        return `failed, and could not be rolled back. A person has to look: ${because}`;
      case 'Aborted':
        return `was aborted: ${because}`;
      case 'Superseded':
        return `ended early: ${because}`;
    }
  }
}
