/**
 * The webhook asks the leader four questions.
 * - A slot question: which revision does a new pod start with? A slot is the permission to start on
 *   the candidate.
 * - A fence question: must a StatefulSet or DaemonSet keep a pod that it wants to delete?
 * - A defer question: how much longer may the pods of a new workload wait for its policy?
 * - Which policies or workloads is the leader failing to reconcile? Any answer also shows that
 *   there is a leader.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { Agent, request } from 'undici';
import { z } from 'zod';
import { SOURCES_MAX } from '../../../crds/source.ts';
import type { PinOptions } from '../../../lib/inject/pin.ts';

/** The most ConfigMaps and Secrets in one question. A policy cannot have more sources. */
export const MAX_REFERENCES = SOURCES_MAX;

/**
 * The webhook asks the leader which revision a new pod gets. Every field is bounded, so a huge pod
 * still makes a small question.
 */
export type SlotQuestion = z.output<typeof SlotQuestion>;
export const SlotQuestion = z.strictObject({
  /** The policy's uid. */
  policy: z.string().max(64),
  /**
   * The slot that the pod already has. The API server calls us a second time if another webhook
   * changed the pod.
   */
  slot: z.uuid().nullable(),
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  template: z.string().max(253).nullable(),
  /**
   * The uid of the pod's controller. A new workload may use the template names of a deleted one.
   */
  controller: z.string().max(253).optional(),
  /** The pod's references, such as `ConfigMap/web`. */
  refersTo: z.array(z.string().max(264)).max(MAX_REFERENCES),
  /** Whether this is a dry run, which takes no slot. */
  isTrial: z.boolean(),
  /** The webhook is short of memory, so the leader must answer at once, from its last reconcile. */
  isHurried: z.boolean().optional(),
  /** The longest time that the leader may wait for a reconcile. */
  waitMs: z.int().min(0).optional(),
});

/** The webhook waits for the answer this much longer than `waitMs`. */
export const ANSWER_MS = 250;

/**
 * The revision that the pod starts with. The slot id stands for the pod until a reconcile has seen
 * it. Null if the policy has no stable revision yet.
 */
export type SlotAnswer =
  | (Omit<PinOptions, 'sidecar'> & { readonly needsSidecar?: true | undefined })
  | null;

export const SlotAnswer = z
  .object({
    slot: z.uuid(),
    revision: z.string(),
    needsSidecar: z.literal(true).optional(),
    sources: z.array(
      z.object({
        kind: z.enum(['ConfigMap', 'Secret']),
        name: z.string(),
        digest: z.string().nullish(),
      }),
    ),
    names: z.record(z.string(), z.array(z.string())).optional(),
    revoked: z
      .array(
        z.object({ kind: z.literal('ConfigMap').optional(), name: z.string(), digest: z.string() }),
      )
      .optional(),
    liveSecrets: z.array(z.string()).optional(),
  })
  .nullable();

/**
 * The answer of a leader that cannot store its plans. The status decides, but the sources have
 * changed since it was written, and their new content is neither refused nor held.
 */
export const FREE_EDIT = 'freeEdit';
const SlotReply = SlotAnswer.or(z.literal(FREE_EDIT));

/** Asks whether the pod of that name must stay. */
export type FenceQuestion = z.output<typeof FenceQuestion>;
export const FenceQuestion = SlotQuestion.pick({ policy: true, isHurried: true }).extend({
  pod: z.string().max(253),
});
const FenceAnswer = z.boolean();

/** `workload` is a key such as `Deployment web`. The answer is in ms. */
export type DeferQuestion = z.output<typeof DeferQuestion>;
export const DeferQuestion = z.strictObject({
  namespace: z.string().max(63),
  workload: z.string().max(265),
});
const DeferAnswer = z.number();

/** The uids of the policies. */
const FailingAnswer = z.array(z.string()).transform((keys) => new Set(keys));

/** The answer names a whole policy by its uid, and a single workload by this key. */
export function failingKey(policyUid: string, workload: string): string {
  return `${policyUid}/${workload}`;
}

export function policyUidIn(key: string): string {
  return key.split('/')[0] ?? key;
}

export function isReportedFailing(
  failing: ReadonlySet<string>,
  policyUid: string,
  workload: string,
): boolean {
  return failing.has(policyUid) || failing.has(failingKey(policyUid, workload));
}

/** The paths on the leader's slot port. */
export const SLOT_PATH = '/slot';
export const FENCE_PATH = '/hold';
export const DEFER_PATH = '/defer';
export const FAILING_PATH = '/failing';

/**
 * The leader is up, but gives no decision: the policy is failing, or its namespace asks too often.
 */
export const UNDECIDED_STATUSES = [409, 429];

export type LeaderClientOptions = {
  /** The leader's slot port, such as `https://fleet-reload.fleet-reload-system.svc:9443`. */
  readonly origin: string;
  /** The DNS name in the leader's certificate. */
  readonly servername: string;
  /**
   * The CA of the leader's certificate in PEM, and the webhook's bearer token. Null until their
   * Secret is read.
   */
  readonly access: () => { readonly ca: string; readonly token: string } | null;
  readonly timeoutMs: number;
};

/**
 * Resolves to `away` if the leader does not answer in time or gives no decision. It never rejects.
 * With `isForRollout`, the call retries during a leader change: a pod that starts on stable in a
 * rollout must be replaced again.
 */
export type AskSlot = (
  question: SlotQuestion,
  isForRollout?: boolean,
) => Promise<SlotAnswer | typeof FREE_EDIT | 'away'>;
export type AskDefer = (question: DeferQuestion) => Promise<number | 'away'>;
export type AskFailing = () => Promise<ReadonlySet<string> | 'away'>;
export type AskFence = (question: FenceQuestion) => Promise<boolean | 'away'>;

/**
 * The most questions in flight. A question about a new template keeps its connection until the
 * leader's next reconcile.
 */
const MAX_CONNECTIONS = 64;

/**
 * A slot question gets 3.5 times the base timeout, because the leader may need 3 s to reconcile a
 * new template. Without that answer, a release may reach all pods or start with old config. The
 * question's `waitMs` shortens both.
 */
const SLOT_TIMEOUT_FACTOR = 3.5;
/**
 * A fence question may wait 2.5 s for the leader's decision. The API server waits 4 s for such a
 * review.
 */
const FENCE_TIMEOUT_FACTOR = 3;
/** The pause between two tries while no replica leads. */
const RETRY_MS = 100;
/** If the leader has been unreachable for this long, pods no longer wait for a new one. */
const MAX_LEADER_CHANGE_MS = 10_000;

type Route<T> = {
  readonly path: string;
  /** The schema of the answer. */
  readonly schema: z.ZodType<T>;
  /** The call's timeout, as a multiple of the base timeout. */
  readonly timeoutFactor: number;
};

const ROUTES = {
  slot: { path: SLOT_PATH, schema: SlotReply, timeoutFactor: SLOT_TIMEOUT_FACTOR },
  fence: { path: FENCE_PATH, schema: FenceAnswer, timeoutFactor: FENCE_TIMEOUT_FACTOR },
  defer: { path: DEFER_PATH, schema: DeferAnswer, timeoutFactor: SLOT_TIMEOUT_FACTOR },
  failing: { path: FAILING_PATH, schema: FailingAnswer, timeoutFactor: FENCE_TIMEOUT_FACTOR },
};

type Pool = { readonly ca: string; readonly agent: Agent };

/**
 * The webhook's HTTPS client for the leader. Only the leader counts slots, and knows which
 * workloads are fenced.
 */
export function createLeaderClient(options: LeaderClientOptions) {
  const askLeader = connectToLeader(options);
  // A flood of reviews must not make the leader look absent. So this question has its own
  // connection, and all callers share one request.
  const askApart = connectToLeader(options);
  let failing: ReturnType<AskFailing> | null = null;
  return {
    askFailing: () =>
      (failing ??= askApart(ROUTES.failing, {}, { mayWait: true }).finally(() => (failing = null))),
    askSlot: (question: SlotQuestion, isForRollout = false) => {
      const maxMs = (question.waitMs ?? Infinity) + ANSWER_MS;
      return askLeader(ROUTES.slot, question, { mayWait: isForRollout, maxMs });
    },
    askFence: (question: FenceQuestion) => askLeader(ROUTES.fence, question, { mayWait: true }),
    askDefer: (question: DeferQuestion) => askLeader(ROUTES.defer, question, { mayWait: false }),
  };
}

function connectToLeader({ origin, servername, access, timeoutMs }: LeaderClientOptions) {
  let pool: Pool | null = null;
  let unreachableSince: number | null = null;
  return askLeader;

  /**
   * With `mayWait`, the call may wait for a new leader, and then retries until its timeout. Any
   * other call tries twice. `maxMs` caps the timeout.
   */
  async function askLeader<T>(
    route: Route<T>,
    question: object,
    { mayWait = false, maxMs = Infinity },
  ): Promise<T | 'away'> {
    const waitsForLeader =
      mayWait &&
      (unreachableSince === null || performance.now() < unreachableSince + MAX_LEADER_CHANGE_MS);
    // While the leader is known to be unreachable, a call that does not wait for a new leader gets
    // only the base timeout.
    const factor = waitsForLeader || unreachableSince === null ? route.timeoutFactor : 1;
    const signal = AbortSignal.timeout(Math.min(maxMs, timeoutMs * factor));
    // The first try may reach a replica that no longer leads.
    for (let tries = 0; (tries < 2 || waitsForLeader) && !signal.aborted; tries++) {
      const credentials = access();
      if (credentials === null) return 'away';
      const usedPool = poolFor(credentials.ca);
      // Every error means the same to the caller: no leader answered.
      const answer = await post(usedPool, credentials.token, route, question, signal).catch(
        () => 'away' as const,
      );
      if (answer !== 'away') {
        unreachableSince = null;
        return answer === 'undecided' ? 'away' : answer;
      }
      // Open connections stay with the old leader's pod. The Service routes new connections to the
      // current leader.
      closePool(usedPool);
      if (waitsForLeader && !signal.aborted) await sleep(RETRY_MS);
    }
    unreachableSince ??= performance.now();
    return 'away';
  }

  /** Makes one request. */
  async function post<T>(
    { agent }: Pool,
    token: string,
    { path, schema }: Route<T>,
    question: object,
    signal: AbortSignal,
  ): Promise<T | 'away' | 'undecided'> {
    const { statusCode, body } = await request(`${origin}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
      body: JSON.stringify(question),
      dispatcher: agent,
      signal,
    });
    const text = await body.text();
    if (UNDECIDED_STATUSES.includes(statusCode)) return 'undecided';
    return statusCode === 200 ? schema.parse(JSON.parse(text)) : 'away';
  }

  function poolFor(ca: string): Pool {
    if (pool?.ca === ca) return pool;
    if (pool !== null) closePool(pool);
    pool = {
      ca,
      agent: new Agent({
        connect: { ca, servername, timeout: timeoutMs },
        connections: MAX_CONNECTIONS,
      }),
    };
    return pool;
  }

  function closePool(stalePool: Pool): void {
    if (pool === stalePool) pool = null;
    // The pool is not used again, so an error in closing it does not matter.
    void stalePool.agent.close().catch(() => {});
  }
}
