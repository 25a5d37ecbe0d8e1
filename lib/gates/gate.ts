import type { z } from 'zod';
import type { Question } from '../protocol/protocol.ts';
import type { Gate as Planned, Measure, Measurement, Millis } from '../../operator/plan/situation.ts';
import type { ObjectMeta } from '../../crds/metadata.ts';
import type { Selector } from '../../crds/selector.ts';
import type { Sources } from '../../crds/source.ts';
import type { Kube } from '../kube/client.ts';
import type { QuotedStatus } from '../text/one-line.ts';
import type { Ask, InTurn } from '../http/ask.ts';

/** What the operator does for a kind of gate. The kind's fields are in crds/gates/. */
export type GateRunner<Entry> = {
  /** How the planner judges what is measured: by values, by answers of pods, or by a Job. */
  readonly plan: (entry: Entry) => Planned;
  /** What is measured in a bake, and when. */
  readonly measure: (entry: Entry, edge: Edge) => Gate;
};

/** One gate of one bake. */
export type Gate = {
  readonly name: string;
  /** As the policy has it: where it is edited, its measurements begin anew. */
  readonly spec: object;
  /** From the start of the bake to the first measurement, */
  readonly firstMs: Millis;
  /** and from the start of one to that of the next. */
  readonly everyMs: Millis;
  /** What it throws is told as unknown; what comes after the signal is told to nobody. */
  readonly measure: (bake: Bake, signal: AbortSignal) => Promise<Outcome>;
  /** The bake is over: takes away what the measurement left in the cluster. */
  readonly leave?: (bake: Bake) => Promise<void>;
};

/** What gates look at of a policy. */
export type GatedPolicy = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  readonly spec: {
    readonly sources: z.output<typeof Sources>;
    readonly targets: { readonly selector: z.output<typeof Selector> };
    readonly handle: { readonly restart?: object | undefined };
  };
  readonly status?: (QuotedStatus & { readonly stableRevision?: string | undefined }) | undefined;
};

/** As the last reconcile stated it. */
export type Bake = { readonly policy: GatedPolicy; readonly measure: Measure };

/** A measurement without its time. */
export type Outcome = Measurement extends infer Each ? (Each extends unknown ? Omit<Each, 'at'> : never) : never;

/** What gates need of the world. */
export type Edge = {
  readonly kube: Pick<Kube, 'get' | 'list' | 'create' | 'remove'>;
  readonly podOf: PodOf;
  readonly ask: Ask;
  readonly inTurn: InTurn;
  /** Lets few measurements of a namespace run at once. It is for those that keep a large answer until their turn comes. */
  readonly fewAtOnce: InTurn;
  /** Has the sidecar of that pod ask its app: what is wrong with the answer, or null. */
  readonly askPod: AskPod;
};

type AskPod = (uid: string, question: Omit<Question, 'type' | 'id'>) => Promise<string | null>;

export type PodOf = (
  uid: string,
) => { readonly name: string; readonly ip: string | null; readonly refersTo?: readonly string[] } | undefined;

/** So many pods are told to a Job or asked over HTTP: the first ones in the order of the rollout. */
const PODS = 256;

/** Pods of the canary that have an address. */
export function reachable(
  { canary }: Measure,
  podOf: PodOf,
): readonly { readonly uid: string; readonly name: string; readonly ip: string }[] {
  const found = canary.flatMap((uid) => {
    const pod = podOf(uid);
    return pod && pod.ip !== null ? [{ uid, name: pod.name, ip: pod.ip }] : [];
  });
  return found.slice(0, PODS);
}

export function unknown(message: string): Outcome {
  return { kind: 'unknown', message, mistake: false };
}

/** What only a person can mend. */
export function mistake(message: string): Outcome {
  return { kind: 'unknown', message, mistake: true };
}
