/**
 * Types and helpers for all kinds of gates. A gate is a check that must pass before a rollout opens
 * its next wave. It is measured during the bake: the time after the wave's pods got the new config.
 * Those pods are the canary.
 */

import type { Profile } from '../../crds/profile.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { HttpClient, InTurn } from '../http/http-client.ts';
import type { Kube } from '../kube/client.ts';
import type {
  ComparisonVerdict,
  Measure,
  Measurement,
  Millis,
  Gate as Planned,
} from '../model/situation.ts';
import type { GateCommand, GateFault, GateQuestion, GateResult } from '../protocol/protocol.ts';
import type { PodManifest } from '../workloads/pod-spec.ts';
import type { Pod } from '../workloads/pods.ts';

/** What the operator does for a kind of gate. The kind's fields are in crds/gates/. */
export type GateRunner<Entry> = {
  /**
   * Tells the planner how to judge the measurements: as values, as answers of pods, or as a Job.
   */
  readonly plan: (entry: Entry) => Planned;
  /** Creates the gate that measures during one bake. */
  readonly measure: (entry: Entry, context: GateContext) => Gate;
  /** The URL that the gate passes to `askServer`. The status warns at once if it is not allowed. */
  readonly serverAddress?: (entry: Entry) => string;
};

/** One gate of one bake. */
export type Gate = {
  readonly name: string;
  /** The gate's entry in the policy. If it is edited, the measurements start again. */
  readonly spec: object;
  /** The time from the start of the bake to the first measurement. */
  readonly firstMs: Millis;
  /** After a reload, this replaces `firstMs`, and counts from `Measure.reloadedAt`. */
  readonly afterReloadMs?: Millis;
  /** The time between the starts of two measurements. */
  readonly everyMs: Millis;
  /**
   * Takes one measurement. An error counts as `unknown`. A result after the signal has aborted is
   * dropped.
   */
  readonly measure: (bake: Bake, signal: AbortSignal) => Promise<Outcome>;
  /** Called at the end of the bake. Deletes what the measurements created in the cluster. */
  readonly leave?: (bake: Bake) => Promise<void>;
};

/**
 * The current bake, from the last reconcile. `measure` has the uids of the pods on the candidate
 * (`canary`) and on stable (`control`).
 */
export type Bake = { readonly policy: ReloadPolicy; readonly measure: Measure };

/** A measurement without its time. */
export type Outcome = WithoutTime<Measurement>;
/** The conditional type applies `Omit` to each union member. */
type WithoutTime<Each> = Each extends unknown ? Omit<Each, 'at'> : never;

/** The clients and limits that gates use. */
export type GateContext = {
  readonly kube: Pick<Kube, 'get' | 'list' | 'create' | 'remove' | 'watch'>;
  readonly podOf: PodOf;
  /** Sends a request to the address of one of the policy's pods. */
  readonly ask: HttpClient;
  /** Sends a request to a URL that a user has written, if lib/http/egress.ts allows it. */
  readonly askServer: HttpClient;
  /**
   * Runs CPU-heavy work, such as parsing, in the namespace's turn. So one namespace cannot block
   * the others.
   */
  readonly inTurn: InTurn;
  /**
   * Makes that pod's sidecar send a request to its app. Resolves to what is wrong with the answer,
   * or null.
   */
  readonly askPod: AskPod;
  /** Makes the pod's sidecar of that name run a gate's command. */
  readonly runInPod: (
    uid: string,
    sidecar: string,
    command: Omit<GateCommand, 'type' | 'id'>,
  ) => Promise<GateResult>;
  /** The counters that a profile names for the program of this pod. */
  readonly countersOf?: (policy: ReloadPolicy, uid: string) => Profile['counters'];
  readonly pages?: PageFinder;
};

/** Finds the metrics pages that pods do not name: see errors/pods/page-finder.ts. */
export type PageFinder = {
  /**
   * Tries the ports of these pods on stable, one of each workload. It waits briefly, and never
   * rejects.
   */
  readonly search: (
    policy: ReloadPolicy,
    uids: readonly string[],
    signal: AbortSignal,
  ) => Promise<void>;
  /** Returns a lookup of this pod's page, because a search may end later. It sends no request. */
  readonly follow: (
    policy: ReloadPolicy,
    uid: string,
    manifest: PodManifest,
  ) => () => FoundPage | null;
  readonly forget: (policyUid: string) => void;
};

export type MetricsPage = { readonly scheme: string; readonly port: number; readonly path: string };

/** `isOwn` is false for a body that the pod may have forwarded from another server. */
export type FoundPage = MetricsPage & { readonly isOwn: (body: string) => boolean };

type AskPod = (
  uid: string,
  question: Omit<GateQuestion, 'type' | 'id'>,
) => Promise<GateFault | null>;

export type PodOf = (uid: string) => (Pick<Pod, 'name' | 'ip'> & Partial<Pod>) | undefined;

/**
 * A Job or an HTTP gate gets at most this many pods: the first ones in the order of the rollout.
 */
const MAX_PODS = 256;

export type ReachablePod = { readonly uid: string; readonly name: string; readonly ip: string };

/** Those of the pods that have an address. */
export function reachable(uids: readonly string[], podOf: PodOf): readonly ReachablePod[] {
  const found = uids.flatMap((uid) => {
    const pod = podOf(uid);
    return pod && pod.ip !== null ? [{ uid, name: pod.name, ip: pod.ip }] : [];
  });
  return found.slice(0, MAX_PODS);
}

/** An outcome that neither passes nor fails the gate: nothing could be measured. */
export function unknown(message: string): Outcome {
  return { kind: 'unknown', message, mistake: false };
}

/** An unknown outcome whose cause only a person can fix, such as a missing Secret. */
export function mistake(message: string): Outcome {
  return { kind: 'unknown', message, mistake: true };
}

/** The gate had too little data for a verdict. */
export function notJudged(why: string): ComparisonVerdict {
  return { kind: 'compared', state: 'not judged', message: `not judged: ${why}` };
}
