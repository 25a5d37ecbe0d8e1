import { KubeError } from '../../../lib/kube/errors.ts';
import { freezeIn, freezeOf } from '../../../lib/policy/planned-policy.ts';
import type { Log } from '../../../lib/process/process.ts';
import { type SourceReader, sourceReader } from '../../../lib/sources/read.ts';
import { createRevisions } from '../../../lib/sources/revisions.ts';
import { createStables } from '../../../lib/sources/stable.ts';
import type { Gates } from '../../../operator/gates/measuring.ts';
import type { Report } from '../../../operator/link/report.ts';
import { ALL_RIGHTS, SEES_ALL } from '../../../operator/observe/testing/all-rights.ts';
import { WITHOUT_FLEETS } from '../../../operator/observe/testing/no-fleets.ts';
import {
  createLeaderCache,
  type Context as OperatorContext,
} from '../../../operator/runtime/context.ts';
import { createSlots } from '../../../operator/webhook/slots/slots.ts';
import { POLICY, SYSTEM } from './api.ts';
import { DIGEST_KEY, textOfBytes } from './content.ts';
import { ask, kubeOf } from './kube.ts';
import type { Operator } from './operator.ts';
import type { Context } from './world.ts';

/** The name of the write that raises the Lease's transitions, in `Operator.calls`. */
export const RAISE = 'raise the Lease';

/**
 * Builds the context that the real reconcile runs on, with stubs for all that is not simulated.
 * Reads are copied to `Operator.observed` for the promises. `self` is a function because the
 * operator is created after its context.
 */
export function contextOf(
  context: Context,
  self: () => Operator,
  gates: Gates,
): OperatorContext & { readonly sources: Pick<SourceReader, 'forget'> } {
  const kube = kubeOf(context, self);
  const versionOf = (kind: string, _: string, name: string) =>
    kind === 'ConfigMap'
      ? (self().watches.configmaps.known.get(name)?.metadata.resourceVersion ?? null)
      : null;
  const freezes = {
    get: (name: string) => freezeIn(self().watches.namespaces.known.get(name)?.annotations),
  };
  const reader = sourceReader(kube, versionOf, () => DIGEST_KEY);

  return {
    kube,
    workloadOf: () => undefined,
    scales: { workloadFor: async () => null },
    refusals: { withStuckReason: async (workload) => workload },
    templatesOf: () => [],
    isLabelled: () => true,
    isOff: () => false,
    ...WITHOUT_FLEETS,
    bindingClassIn: () => null,
    deliveryIn: () => undefined,
    shapeOf: () => undefined,
    isAnalysisPending: () => false,
    classOf: () => undefined,
    discovery: {
      stateOf: async () => 'config',
      sourcesFor: async () => [],
      secretWrittenAt: async () => 0,
      versionOf: () => null,
    },
    slots: createSlots({ now: context.wall }),
    namespace: SYSTEM,
    rights: ALL_RIGHTS,
    sees: SEES_ALL,
    policies: {
      get: () => {
        const policy = newestPolicy(self());
        self().observed = { ...self().observed, policy };
        const known = self().watches.policies.known.get(POLICY);
        return known && { kind: 'policy', policy: known };
      },
      list: () =>
        [...self().watches.policies.known.values()].map((policy) => ({ kind: 'policy', policy })),
    },
    reloads: {
      get: (key) => self().watches.reloads.known.get(key.split('/')[1] ?? ''),
      list: () => [...self().watches.reloads.known.values()],
    },
    requests: { list: () => [...self().watches.requests.known.values()] },
    pods: {
      get: (key) =>
        [...self().watches.pods.known.values()].find(({ name }) => name === key.split('/')[1]),
      list: () => {
        snapshotInputs(context, self(), freezes.get);
        return [...self().watches.pods.known.values()];
      },
    },
    podOf: (uid) => self().watches.pods.known.get(uid),
    freezes,
    nodes: {
      get: (name) => self().watches.nodes.known.get(name),
      list: () => [...self().watches.nodes.known.values()],
      lostAt: () => null,
    },
    budgets: { list: () => [] },
    quotas: { list: () => [] },
    limitRanges: { list: () => [] },
    autoscalers: { list: () => [] },
    copyLabels: [],
    backupLabelsOf: () => null,
    webhook: { port: 9443, state: () => 'reached', isAnswering: async () => true },
    checks: { verdictOn: () => ({ kind: 'passed' }), hasFailed: () => false },
    gates: {
      keep: gates.keep,
      keepBaseline: gates.keepBaseline,
      warnOfServers: gates.warnOfServers,
      findLogLine: gates.findLogLine,
      measured: (uid) => {
        const measured = gates.measured(uid);
        self().observed = { ...self().observed, measured };
        return measured;
      },
    },
    link: {
      report: (uid) => self().roster.report(uid),
      assign: (uid, assignment, bytes) => {
        context.promises.onRevisionAssigned(self(), assignment);
        self().isPublishing = true;
        self().roster.assign(uid, assignment, bytes);
        self().isPublishing = false;
      },
      // The simulated sidecars have no app to check.
      check: () => {},
      handleFault: () => null,
      tellSeen: (uid, frame) => self().roster.tellSeen(uid, frame),
      withdraw: (uid) => self().roster.withdraw(uid),
    },
    sources: {
      forget: reader.forget,
      read: async (namespace, sources) => {
        const reading = await reader.read(namespace, sources);
        const text =
          reading.kind === 'present'
            ? textOfBytes(reading.revision.sources[0]?.files[0]?.bytes)
            : null;
        self().observed = { ...self().observed, text, isGone: reading.kind === 'blocked' };
        context.promises.onSourceRead(self(), text);
        return reading;
      },
    },
    revisions: {
      ...createRevisions(kube, () => DIGEST_KEY, versionOf, context.wall),
      ...createStables(kube, () => DIGEST_KEY, versionOf),
    },
    webhookToken: 'token',
    cache: createLeaderCache(context.wall),
    receiversFor: () => [],
    traces: { add() {} },
    publishCa: async () => null,
    metrics: {
      setPolicy() {},
      rolledOut() {},
      acknowledged() {},
    } as unknown as OperatorContext['metrics'],
    log: logOf(context, self) as unknown as OperatorContext['log'],
    now: context.wall,
    get lead() {
      return {
        transitions: () => self().epoch,
        since: self().since,
        hasCaughtUp: () => false,
        isLeading: () => !self().hasNoticedLeaseLoss,
        raiseAbove,
      };
    },
  };

  /**
   * Raises the epoch above `seen`. Like the real compare-and-swap, it fails for a deposed leader.
   */
  async function raiseAbove(seen: number): Promise<void> {
    const operator = self();
    if (seen < operator.epoch) return;
    operator.epoch = await ask(operator, RAISE, () => {
      if (context.leader !== operator)
        throw new KubeError('the Lease is held by another', { status: 409, reason: 'Conflict' });
      context.transitions = Math.max(context.transitions, seen) + 1;
      return context.transitions;
    });
    operator.roster.lead(operator.epoch);
  }
}

/** A log that passes each line to the promises, which check it for leaked secrets. */
export function logOf(context: Context, self: () => Operator): Log {
  const say = (fields: object, message: string) =>
    context.promises.onOperatorOutput(self(), { ...fields, message }, 'log');
  return { debug: say, info: say, warn: say, error: say };
}

/** The policy that a reconcile uses: the watch's copy or its own last write, whichever is newer. */
function newestPolicy({
  watches,
  lastWrittenPolicy,
}: Operator): NonNullable<Operator['lastWrittenPolicy']> | null {
  const known = watches.policies.known.get(POLICY);
  if (
    known === undefined ||
    lastWrittenPolicy === null ||
    lastWrittenPolicy.metadata.uid !== known.metadata.uid
  )
    return known ?? null;
  return Number(lastWrittenPolicy.metadata.resourceVersion) > Number(known.metadata.resourceVersion)
    ? lastWrittenPolicy
    : known;
}

/** Called when a reconcile lists the pods. It reads these other inputs in the same instant. */
function snapshotInputs(
  context: Context,
  operator: Operator,
  frozenBy: (name: string) => string | null,
): void {
  const { watches, roster, observed } = operator;
  const selected = [...watches.pods.known.values()];
  const pods = selected.filter(({ terminating }) => !terminating);
  operator.observed = {
    ...observed,
    selected,
    pods,
    reports: new Map(
      pods.flatMap(({ uid }) => [[uid, roster.report(uid)] as const]).filter(isReported),
    ),
    reloads: new Map(watches.reloads.known),
    requests: [...watches.requests.known.values()],
    freeze: freezeOf('shop', SYSTEM, frozenBy),
    at: context.wall(),
  };
}

function isReported(entry: readonly [string, Report | undefined]): entry is [string, Report] {
  return entry[1] !== undefined;
}
