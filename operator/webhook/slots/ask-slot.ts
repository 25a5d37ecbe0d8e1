import { z } from 'zod';
import { SOURCES_MAX } from '../../../crds/source.ts';
import type { Given } from './slots.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { Agent, request } from 'undici';

/** Of the ConfigMaps and Secrets that a pod refers to, so many are asked about: a policy has no more sources. */
export const MAX_REFERENCES = SOURCES_MAX;

/**
 * What the webhook asks the leader about a new pod. Its names have the length that Kubernetes allows, and they are few. So the question is small, whatever
 * the pod says.
 */
export type SlotQuestion = z.output<typeof SlotQuestion>;
export const SlotQuestion = z.strictObject({
  /** Its uid. */
  policy: z.string().max(64),
  /** The slot that the pod brings along: another webhook changed the pod, and the API server asks a second time. */
  slot: z.uuid().nullable(),
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  template: z.string().max(253).nullable(),
  /** Such as `ConfigMap/web`. */
  refersTo: z.array(z.string().max(264)).max(MAX_REFERENCES),
  /** Of a dry run: no slot is taken. */
  isTrial: z.boolean(),
  /** The webhook is short of memory: the leader answers from its last reconcile, and waits for no other. */
  isHurried: z.boolean().optional(),
});

/** What the pod starts with. Null: the policy has no stable revision yet. */
export type SlotAnswer = Given | null;
export const SlotAnswer = z
  .object({
    slot: z.uuid(),
    revision: z.string(),
    sources: z.array(z.object({ kind: z.enum(['ConfigMap', 'Secret']), name: z.string(), digest: z.string().nullish() })),
    renewed: z.array(z.object({ source: z.string(), digest: z.string() })).optional(),
  })
  .nullable();

/** Whether a new pod waits for the first one of its release. Without a template: whether anybody leads. */
export type HoldQuestion = z.output<typeof HoldQuestion>;
export const HoldQuestion = SlotQuestion.pick({ policy: true, template: true, isHurried: true });
export const HoldAnswer = z.boolean();

/** On the leader's port for slots. */
export const SLOT_PATH = '/place';
export const HOLD_PATH = '/hold';

export type LeaderOptions = {
  /** The leader's port for slots: `https://fleet-reload.fleet-reload-system.svc:9443`. */
  readonly origin: string;
  /** The name in its certificate. */
  readonly servername: string;
  /** Who signs that certificate, and the token by which the leader knows the webhook. Null: not known yet. */
  readonly access: () => { readonly ca: string; readonly token: string } | null;
  readonly timeoutMs: number;
};

/** The leader's answer; `away` where none comes in time. `isForRollout`: the pod may have a slot in a wave, and waits while the leader changes. */
export type AskSlot = (question: SlotQuestion, isForRollout?: boolean) => Promise<SlotAnswer | 'away'>;
export type AskHold = (question: HoldQuestion) => Promise<boolean | 'away'>;

/** As many pods as wait for a slot at the same time: a new template waits for the leader's next reconcile. */
const CONNECTIONS = 64;

/**
 * The first pod of a new template waits for the leader's next reconcile: else a release may reach all pods, or begin with old config. In the middle of a rollout a pod waits
 * for another leader, too: a pod that starts on stable is replaced once more. The API server waits longer still.
 */
const TIMEOUT_FACTOR = 3.5;
/** Without this answer, a release may reach all pods. */
const HOLD_TIMES = 2.5;
/** Between two tries while no replica leads. */
const AGAIN_MS = 100;
/** If nobody has led for so long, no pod waits for a leader. */
const CHANGE_MS = 10_000;

type Asking<T> = {
  readonly path: string;
  readonly question: object;
  readonly answers: z.ZodType<T>;
  readonly withinMs: number;
  /** Asks until somebody leads. */
  readonly isPatient: boolean;
};

type Line = { readonly ca: string; readonly agent: Agent };

/** Asks the leader, who alone gives slots, and knows which new pods wait. */
export function createLeaderAsking({ origin, servername, access, timeoutMs }: LeaderOptions): {
  readonly askSlot: AskSlot;
  readonly askHold: AskHold;
} {
  let line: Line | null = null;
  let awaySince: number | null = null;
  /** Until then, a review whose first question took all its time may ask the second one. */
  let hurriedUntil = 0;
  return {
    askSlot: (question, isForRollout = false) => {
      const isPatient = isForRollout && (awaySince === null || performance.now() < awaySince + CHANGE_MS);
      return askLeader({
        path: SLOT_PATH,
        question,
        answers: SlotAnswer,
        withinMs: timeoutMs * (isPatient || awaySince === null ? TIMEOUT_FACTOR : 1),
        isPatient,
      });
    },
    askHold: (question) => askLeader({ path: HOLD_PATH, question, answers: HoldAnswer, withinMs: holdMs(), isPatient: false }),
  };

  /** One review may ask for a slot and then this, and the API server waits for 5 s in all. */
  function holdMs(): number {
    return timeoutMs * (performance.now() < hurriedUntil ? 1 : HOLD_TIMES);
  }

  async function askLeader<T>(asking: Asking<T>): Promise<T | 'away'> {
    const signal = AbortSignal.timeout(asking.withinMs);
    // The first try may go to a replica that leads no more.
    for (let tries = 0; (tries < 2 || asking.isPatient) && !signal.aborted; tries++) {
      const known = access();
      if (known === null) return 'away';
      const present = lineFor(known.ca);
      const answer = await ask(present, known.token, asking, signal).catch(() => 'away' as const);
      if (answer !== 'away') {
        awaySince = null;
        return answer === 'busy' ? 'away' : answer;
      }
      // Connections stay with the pod that they were made to. New ones go to the leader.
      hangUp(present);
      if (asking.isPatient) await sleep(AGAIN_MS);
    }
    awaySince ??= performance.now();
    if (asking.withinMs > timeoutMs * HOLD_TIMES) hurriedUntil = performance.now() + timeoutMs;
    return 'away';
  }

  /** `busy`: the leader is there, and the policy's namespace has asked too often. */
  async function ask<T>(
    { agent }: Line,
    token: string,
    { path, question, answers }: Asking<T>,
    signal: AbortSignal,
  ): Promise<T | 'away' | 'busy'> {
    const { statusCode, body } = await request(`${origin}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
      body: JSON.stringify(question),
      dispatcher: agent,
      signal,
    });
    const text = await body.text();
    if (statusCode === 429) return 'busy';
    return statusCode === 200 ? answers.parse(JSON.parse(text)) : 'away';
  }

  function lineFor(ca: string): Line {
    if (line?.ca === ca) return line;
    if (line !== null) hangUp(line);
    line = { ca, agent: new Agent({ connect: { ca, servername, timeout: timeoutMs }, connections: CONNECTIONS }) };
    return line;
  }

  function hangUp(old: Line): void {
    if (line === old) line = null;
    void old.agent.close().catch(() => {});
  }
}
