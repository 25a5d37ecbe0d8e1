import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { Outcome } from '../../../crds/rollout.ts';
import { rolloutOf } from '../../../lib/policy/policy-reloads.ts';
import { oneLine } from '../../../lib/text/one-line.ts';

/** What a message is about. A rollout ends with one of its outcomes. */
export type MessageKind = (typeof MESSAGE_KINDS)[number];
export const MESSAGE_KINDS = ['Started', 'AwaitingApproval', ...Outcome.options] as const;

/** What a receiver is told, as it is stored: the same again gives the same message, with the same id. */
export type Message = {
  /** Receivers know by it what they had already. */
  readonly id: string;
  readonly kind: MessageKind;
  /** In ISO 8601. Absent where it is not recorded. */
  readonly time?: string;
  readonly cluster?: string;
  readonly namespace: string;
  readonly policy: string;
  readonly rollout: number;
  readonly revision: string;
  /** The stable revision that it came from. */
  readonly from?: string;
  readonly changedBy?: string;
  readonly because: string;
  /** Of AwaitingApproval: the wave, and how a person lets it open. */
  readonly wave?: number;
  readonly command?: string;
  /** Of an end: the digest of the rollout's record. A copy of it outside the cluster shows whether the record was changed. */
  readonly digest?: string;
  /** All of it in one sentence, for people. */
  readonly text: string;
};

/** How far a receiver was told of a rollout: `Due` (of nothing yet), `Started`, `Wave2` (it waits for approval), `Ended`. Stored on the Reload. */
export type Mark = string;
export const DUE: Mark = 'Due';

type Told = { readonly message: Message; readonly mark: Mark };
type Listener = { readonly name: string; readonly only?: readonly MessageKind[] | undefined };

/**
 * The messages of a rollout that this receiver has yet to get, in order, by what is stored alone. A rollout that had ended before anybody was to be told of it has
 * no mark, and stays untold. An approval that was given meanwhile is asked for no more.
 */
export function dueMessages(reload: Reload, policy: ReloadPolicy | undefined, { name, only }: Listener, cluster = ''): readonly Told[] {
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
  const { policy, revision, from, changedBy } = spec;
  const isApproval = kind === 'AwaitingApproval' && wave !== null;
  const time = kind === 'Started' ? creationTimestamp : isApproval ? undefined : status.finishedAt;
  const because = oneLine((kind === 'Started' || isApproval ? undefined : status.message) ?? spec.because);
  const command = isApproval ? `kubectl reload approve ${policy} -n ${namespace} --wave ${wave}` : undefined;
  const about = `${cluster && `${cluster}: `}${namespace}/${policy}, rollout ${rollout}`;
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
    ...(changedBy !== undefined && { changedBy: oneLine(changedBy) }),
    because,
    ...(isApproval && { wave }),
    ...(command !== undefined && { command }),
    ...(kind !== 'Started' && !isApproval && status.digest !== undefined && { digest: status.digest }),
    text: `${about} ${say()}`,
  };

  function say(): string {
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
