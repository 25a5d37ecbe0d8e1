import type { Reload } from '../../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../../crds/reload-request.ts';
import type { Ack, Assign, Hello } from '../../../../lib/protocol/protocol.ts';
import type { Assignment } from '../../../../operator/link/roster.ts';
import type { Journal } from '../../../../sidecar/state/journal.ts';
import type { Operator } from '../operator.ts';
import type { Pod } from '../pod.ts';

/**
 * The events of the sidecar simulation. Each invariant ("promise") in this folder implements the
 * hooks that it needs, and the simulation calls them through `context.promises`.
 */
export type Hooks = {
  // Operators.
  /** A reconcile begins. */
  readonly onReconcileStart: (operator: Operator) => void;
  /** A reconcile has read the source. */
  readonly onSourceRead: (operator: Operator, text: string | null) => void;
  /** A reconcile assigns a revision to one pod. */
  readonly onRevisionAssigned: (operator: Operator, assignment: Assignment) => void;
  /** A frame is about to leave for a pod. */
  readonly onAssignSend: (operator: Operator, pod: Pod, assign: Assign) => void;
  /** The operator writes an object or a log line. `where` is the resource's plural, or `log`. */
  readonly onOperatorOutput: (operator: Operator, output: object, where: string) => void;
  // The API server.
  /** The policy's status was written. */
  readonly onStatusWritten: (operator: Operator, before: ReloadPolicy, after: ReloadPolicy) => void;
  readonly onReloadCreated: (operator: Operator, reload: Reload) => void;
  /** A ReloadRequest's status was written. */
  readonly onRequestAnswered: (
    operator: Operator,
    before: ReloadRequest,
    after: ReloadRequest,
  ) => void;
  readonly onObjectDelete: (operator: Operator, plural: string, name: string) => void;
  /** A user has requested an action. */
  readonly onRequestCreated: (request: ReloadRequest) => void;
  /** The policy's status was taken away. */
  readonly onStatusCleared: () => void;
  // Sidecars.
  /** The sidecar is writing its journal. `pod.disk` still has the previous one. */
  readonly onJournalWrite: (pod: Pod, journal: Journal) => void;
  /** The sidecar has handled an assignment frame. */
  readonly onAssignReceived: (pod: Pod, assign: Assign, journalBefore: string | null) => void;
  /** A file has arrived. `isRight`: it has the expected digest. */
  readonly onFileReceived: (pod: Pod, isRight: boolean) => void;
  readonly onHello: (pod: Pod, hello: Hello) => void;
  readonly onAck: (pod: Pod, ack: Ack) => void;
  /**
   * The app is told to reload: by its handle, or by the swap if it watches its files. After a
   * refusal this happens once more, for the previous files. `inPlace` is the digest of the files.
   */
  readonly onAppReload: (pod: Pod, assign: Assign, inPlace: string) => void;
  // The simulation as a whole.
  /** Disturbances stop, and the system begins to settle. */
  readonly onSettleStart: () => void;
  /** While settling: nothing can happen until the clock advances. */
  readonly onIdle: () => void;
  /** The system has settled. */
  readonly onSettled: () => void;
  /** The system did not settle within the step limit. */
  readonly onSettleTimeout: (due: readonly string[]) => void;
  /** A period begins or ends in which no app should be reloaded. */
  readonly onQuietPeriod: (begins: boolean) => void;
  /** The pods are running without an operator. */
  readonly onSettledWithoutOperator: () => void;
};

const NAMES: readonly (keyof Hooks)[] = [
  'onReconcileStart',
  'onSourceRead',
  'onRevisionAssigned',
  'onAssignSend',
  'onOperatorOutput',
  'onStatusWritten',
  'onReloadCreated',
  'onRequestAnswered',
  'onObjectDelete',
  'onRequestCreated',
  'onStatusCleared',
  'onJournalWrite',
  'onAssignReceived',
  'onFileReceived',
  'onHello',
  'onAck',
  'onAppReload',
  'onSettleStart',
  'onIdle',
  'onSettled',
  'onSettleTimeout',
  'onQuietPeriod',
  'onSettledWithoutOperator',
];

/** Returns hooks that forward each event to all promises that listen to it. */
export function hooked(promises: readonly Partial<Hooks>[]): Hooks {
  const entries = NAMES.map((name) => {
    const listeners = promises.flatMap((promise) => promise[name] ?? []) as readonly ((
      ...args: readonly unknown[]
    ) => void)[];
    return [
      name,
      (...args: readonly unknown[]) => {
        for (const listener of listeners) listener(...args);
      },
    ] as const;
  });
  return Object.fromEntries(entries) as unknown as Hooks;
}
