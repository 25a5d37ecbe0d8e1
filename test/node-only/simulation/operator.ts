import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import type { Gates } from '../../../operator/gates/measuring.ts';
import { createAssignmentEncoder } from '../../../operator/link/encode-assignments.ts';
import { createSession } from '../../../operator/link/pod-stream.ts';
import { createRoster, type Roster } from '../../../operator/link/roster.ts';
import { NO_COUNTERS } from '../../../operator/link/testing/no-counters.ts';
import { collectRevisions } from '../../../operator/report/history/collect.ts';
import { reconcile } from '../../../operator/runtime/reconcile.ts';
import { NAMESPACE, type Objects, POLICY, type Table } from './api.ts';
import { gatesOf, type PendingMeasurement } from './gates.ts';
import { never } from './kube.ts';
import { nothingObserved, type Observed } from './observed.ts';
import { contextOf, logOf, RAISE } from './operator-context.ts';
import type { Pod } from './pod.ts';
import { sayHello } from './sidecar.ts';
import { asWebSocket, openStream } from './stream.ts';
import {
  createWatches,
  goBack,
  listAgain,
  nextChange,
  type WatchEvent,
  type Watches,
} from './watches.ts';
import type { Context } from './world.ts';

/**
 * One simulated operator process, which runs the real reconcile, roster and gate loop. The story
 * decides when its watches deliver events, and when its writes complete.
 */
export type Operator = {
  /** The epoch's first number. */
  epoch: number;
  readonly since: number;
  readonly roster: Roster;
  readonly gates: Gates;
  readonly context: ReturnType<typeof contextOf>;
  watches: Watches;
  /** Pending writes, oldest first. */
  readonly calls: Call[];
  /** Measurements under way. */
  readonly pendingMeasurements: PendingMeasurement[];
  /** When another process took the Lease, by the monotonic clock. This one may not have noticed. */
  deposedAt: number | null;
  hasNoticedLeaseLoss: boolean;
  /** Something has changed, so a reconcile is needed. */
  needsReconcile: boolean;
  /** When the last reconcile asked to run again, by the monotonic clock. */
  wakeAt: number | null;
  /** The end of the backoff after a failed reconcile. */
  notBefore: number;
  /** A reconcile is running. */
  isReconciling: boolean;
  isCollecting: boolean;
  /** A reconcile is handing an assignment to the roster right now. */
  isPublishing: boolean;
  /** The input of the latest reconcile. Its `policy` is updated by each status write. */
  observed: Observed;
  /** The revisions assigned since the latest reconcile began. */
  readonly assignedRevisions: Set<string>;
  /**
   * By pod uid: the new content requested since the latest reconcile began, except for rollbacks.
   */
  readonly asked: Map<string, string>;
  /** The policy as of this operator's last status write. */
  lastWrittenPolicy: ReloadPolicy | null;
};

type Call = { readonly description: string; readonly end: (how: Answer) => void };
/**
 * How a write ends. `outage`: it is not applied. `lost`: it is applied, but the response is lost.
 */
export type Answer = 'ok' | 'outage' | 'lost' | 'denied';

const KEY = `${NAMESPACE}/${POLICY}`;
const BACKOFF_MS = 1_000;

/** Creates a process that has just taken the Lease. Its watches start up to date. */
export function createOperator(context: Context, epoch: number): Operator {
  const touch = () => {
    operator.needsReconcile = true;
    // As in the real leader: a sidecar may know a higher epoch if the Lease was deleted or
    // restored.
    const seen = roster.outrankedBy();
    if (seen !== null && !operator.calls.some(({ description }) => description === RAISE))
      operator.context.lead.raiseAbove(seen[0]).catch(touch);
  };
  const self = () => operator;
  const roster = createRoster({
    clock: { now: context.wall },
    log: logOf(context, self),
    counters: NO_COUNTERS,
    onChange: touch,
  });
  const gates = gatesOf(context, self);
  const operator: Operator = {
    epoch,
    since: context.wall(),
    roster,
    gates,
    watches: createWatches(context.api),
    calls: [],
    pendingMeasurements: [],
    deposedAt: null,
    hasNoticedLeaseLoss: false,
    needsReconcile: true,
    wakeAt: null,
    notBefore: 0,
    isReconciling: false,
    isCollecting: false,
    isPublishing: false,
    observed: nothingObserved(context.wall()),
    assignedRevisions: new Set(),
    asked: new Map(),
    lastWrittenPolicy: null,
    context: contextOf(context, self, gates),
  };
  roster.lead(epoch);
  return operator;
}

/** Starts a reconcile. It goes on with each answer of the API server. */
export function reconcileOnce(context: Context, operator: Operator): void {
  if (!isReconcileDue(context, operator)) return;
  operator.needsReconcile = false;
  operator.isReconciling = true;
  operator.wakeAt = null;
  context.promises.onReconcileStart(operator);
  void reconcile(KEY, operator.context)
    .then((wakeAt) => {
      if (wakeAt !== null)
        operator.wakeAt = context.time.now() + Math.max(0, wakeAt - context.wall());
    })
    .catch((error: unknown) => {
      if (!(error instanceof KubeError)) context.failed(error);
      operator.needsReconcile = true;
      operator.notBefore = context.time.now() + BACKOFF_MS;
    })
    .finally(() => {
      operator.isReconciling = false;
    });
}

export function isReconcileDue(
  { time }: Context,
  { isReconciling, needsReconcile, wakeAt, notBefore }: Operator,
): boolean {
  return (
    !isReconciling &&
    time.now() >= notBefore &&
    (needsReconcile || (wakeAt !== null && time.now() >= wakeAt))
  );
}

/** Without a renewal, a leader stops by its own clock after this time: see lib/kube/lease.ts. */
const RENEW_DEADLINE_MS = 10_000;

/**
 * Deletes unused revisions. A deposed leader may reconcile for any length of time here, because its
 * writes are fenced. Only the Lease guards a deletion, so the renew deadline applies.
 */
export function collect(context: Context, operator: Operator): void {
  const hasLeaseExpired = context.time.now() > (operator.deposedAt ?? Infinity) + RENEW_DEADLINE_MS;
  if (operator.isCollecting || hasLeaseExpired) return;
  operator.isCollecting = true;
  // The collector's list must not replace what a running reconcile has observed.
  const pods = { ...operator.context.pods, list: () => [...operator.watches.pods.known.values()] };
  void collectRevisions({ ...operator.context, pods })
    .catch((error: unknown) => {
      if (!(error instanceof KubeError)) context.failed(error);
    })
    .finally(() => {
      operator.isCollecting = false;
    });
}

/** Accepts a sidecar's connection, if the operator's watch already knows the pod. */
export function accept(context: Context, operator: Operator, pod: Pod): void {
  if (!operator.watches.pods.known.has(pod.uid) || pod.sidecar === null) return;
  const stream = openStream(pod.name, operator);
  pod.stream = stream;
  context.streams.push(stream);
  const identity = { uid: pod.uid, namespace: NAMESPACE, name: pod.name };
  operator.roster.welcome(identity, (callbacks) => {
    const session = createSession({
      pod: identity,
      countFrame: () => null,
      stream: asWebSocket(stream),
      clock: { now: context.wall, after: context.time.after, every: never },
      log: logOf(context, () => operator),
      counters: NO_COUNTERS,
      turn: async () => () => {},
      listOf: () => null,
      encode: createAssignmentEncoder(),
      answer: () => {},
      ...callbacks,
    });
    return {
      ...session,
      sendAssign: (assign, since, bytes) => {
        context.promises.onAssignSend(operator, pod, assign);
        return session.sendAssign(assign, since, bytes);
      },
    };
  });
  sayHello(context, pod);
}

/**
 * Delivers the next watch event of a table. `how` can ask for something else:
 * - `all`: delivers all pending events.
 * - `anew`: lists the table again.
 * - `again`: rewinds the watch, so that its last events are repeated.
 */
export function show({ api }: Context, operator: Operator, table: Table, how: string): void {
  const { watches } = operator;
  if (how === 'again') return goBack(watches, table, countRepeatable(api, operator, table));
  if (how === 'anew')
    return listAgain(api, watches, table).forEach((change) => handleWatchEvent(operator, change));
  for (
    let change = nextChange(api, watches, table);
    change !== null;
    change = how === 'all' ? nextChange(api, watches, table) : null
  )
    handleWatchEvent(operator, change);
}

/**
 * How many events a rewound watch may repeat. Once the watch has delivered the operator's last
 * status write, it must not repeat an older version of the policy. In a real cluster that happens
 * only after a restore of etcd, and then the leader has to accept the older status.
 */
function countRepeatable(
  api: Context['api'],
  { watches, lastWrittenPolicy }: Operator,
  table: Table,
): number {
  const max = 3;
  if (table !== 'policies' || lastWrittenPolicy === null) return max;
  const shown =
    watches.policies.seen -
    api.changes.policies.findLastIndex((it) => it.object === lastWrittenPolicy);
  return shown < 0 ? max : Math.min(max, shown);
}

/** Mirrors the real leader's watch handlers. */
function handleWatchEvent(operator: Operator, { table, before, object }: WatchEvent): void {
  operator.needsReconcile = true;
  if (table === 'policies')
    forgetDeletedPolicy(
      operator,
      before as Objects['policies'] | undefined,
      object as Objects['policies'] | null,
    );
  if (table === 'pods') {
    const pod = object as Objects['pods'] | null;
    const uid = pod?.uid ?? (before as Objects['pods'] | undefined)?.uid;
    if (uid !== undefined && (pod === null || pod.terminating)) operator.roster.forget(uid);
  }
}

function forgetDeletedPolicy(
  operator: Operator,
  before: ReloadPolicy | undefined,
  after: ReloadPolicy | null,
): void {
  if (before === undefined || before.metadata.uid === after?.metadata.uid) return;
  operator.context.cache.forget(before.metadata.uid);
  operator.gates.forget(before.metadata.uid);
  operator.context.sources.forget(KEY);
  if (after === null)
    for (const { uid } of operator.watches.pods.known.values()) operator.roster.forget(uid);
}
