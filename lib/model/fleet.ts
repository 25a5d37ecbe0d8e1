/**
 * A fleet is a group of namespaces that roll out their shared changes together. It has no state of
 * its own: each policy stores a `FleetRecord` in its status, and reads the records of the others.
 */

import type { Millis, Revision } from './policy.ts';

/**
 * How far one policy has come with a shared change.
 * - `Failed`: the change was rolled back, aborted or undone. A second try may still follow.
 * - `Retrying`: the change is rolling out again. Its failure counts until it succeeds.
 * - `FailedBefore`: the source has since been reverted, or another change of it has succeeded.
 * - `Unproved`: the change became stable, but no pod was judged on it.
 * - `Withdrawn`: the source left the change before it had a result, or was reverted afterwards.
 */
export type ChangeState =
  | 'Waiting'
  | 'Running'
  | 'Failed'
  | 'Retrying'
  | 'FailedBefore'
  | 'Done'
  | 'Unproved'
  | 'Withdrawn';

/** New content of a source that the fleet lists, as one policy has seen it. */
export type SharedChange = {
  /** Such as `ConfigMap/base`. */
  readonly source: string;
  /** The pattern by which the fleet lists the source, such as `ConfigMap/*-config`. */
  readonly pattern?: string | undefined;
  /** The digest with the namespace's key, as in the policy's revisions. */
  readonly digest: string;
  /** The digest with the fleet's key. Equal content has the same id in all namespaces. */
  readonly id: string;
  /** The source's annotation `fleetreload.dev/change`, if a new one came with the content. */
  readonly name: string | null;
  /** The policy's revision that brings the change, or with which it failed. */
  readonly revision: Revision;
  readonly arrivedAt: Millis;
  /** When its first rollout began. */
  readonly begunAt?: Millis | undefined;
  /** It brings back content that was stable before. */
  readonly isRevert?: true | undefined;
  readonly state: ChangeState;
  /** When the state began. */
  readonly since: Millis;
};

/** What a policy can wait for. `Stop` ends only with a fix or a person's command. */
export type FleetRule = 'Queue' | 'Stop';

/**
 * What a policy tells the other policies of its fleet. It says nothing about any other namespace.
 */
export type FleetRecord = {
  /** The name of the fleet, which is the name of its ReloadClass. */
  readonly name: string;
  /** Null comes last. */
  readonly stage: number | null;
  /** The recent changes, oldest first. */
  readonly changes: readonly SharedChange[];
  /**
   * By listed source that the policy reads: its last annotation `fleetreload.dev/change`, or empty.
   */
  readonly sources: Readonly<Record<string, string>>;
  /** Since when the rollout replaces pods. */
  readonly replacesSince: Millis | null;
  /** The rollout began without room, as an urgent one may. It takes none from the queue. */
  readonly isExtra?: true | undefined;
  /** `needsRoom`: the waiting rollout will count against `maxConcurrent`. */
  readonly waits: {
    readonly rule: FleetRule;
    readonly since: Millis;
    readonly needsRoom: boolean;
  } | null;
  /**
   * The policy waits for something outside the fleet, such as an approval or the end of a freeze.
   */
  readonly isHeld: boolean;
  /**
   * False if no rollout would reach a pod now, as at zero replicas. Nobody waits for such a policy.
   */
  readonly canProve: boolean;
  /** The earlier stage that did not get the present rollout's change within `maxWait`. */
  readonly skippedStage: number | null;
};

/** `spec.fleet` of a ReloadClass. */
export type FleetRules = {
  readonly maxConcurrent: number;
  readonly maxFailures: number;
  readonly maxWaitMs: Millis;
  readonly sources: readonly string[];
};

export type FleetMember = {
  readonly uid: string;
  readonly namespace: string;
  readonly record: FleetRecord;
};

/**
 * What the rest of the fleet says about one policy's change.
 * - `stopped`: this very change has failed in too many namespaces.
 * - `sourceFailed`: other changes of its source have, and are not reverted or fixed yet.
 * - `stageBusy`, `stageHeld`: an earlier stage is rolling out, or has no success and is not moving.
 * - `notArrived`, `noPods`: an earlier stage has yet to get the change, or has no pod to try it on.
 * - `turn`: another policy of the same stage goes first.
 */
export type ChangeAnswer =
  | { readonly kind: 'go'; readonly skippedStage: number | null }
  | { readonly kind: 'stopped' | 'sourceFailed'; readonly failures: number }
  | { readonly kind: 'stageBusy' | 'stageHeld'; readonly stage: number }
  | { readonly kind: 'notArrived' | 'noPods'; readonly stage: number; readonly until: Millis }
  | { readonly kind: 'turn' };

/** The planner's input about the policy's fleet. */
export type FleetSituation = {
  /** The stored record, with the changes that have arrived since. */
  readonly record: FleetRecord;
  /** Why the fleet's class or the namespace's labels cannot be used, or null. */
  readonly fault: string | null;
  /** The sources' revision, even if preflight holds it. Null if they could not be read. */
  readonly live: Revision | null;
  /** By revision, and then by source: the digest of the content. */
  readonly digests: ReadonlyMap<Revision, ReadonlyMap<string, string | null>>;
  /** One answer for each of the record's changes. Empty if the policy has nothing to roll out. */
  readonly answers: readonly ChangeAnswer[];
  /** The limit lets this policy replace pods now. */
  readonly hasRoom: boolean;
};

/** The entry of `fleet.sources` that the change belongs to. All that it matches are one source. */
export function listedAs({ pattern, source }: SharedChange): string {
  return pattern ?? source;
}

/** Whether an entry of `fleet.sources` matches the source. `*` stands for any text. */
export function matchesListed(listed: string, source: string): boolean {
  const [first = '', ...parts] = listed.split('*');
  const last = parts.pop();
  if (last === undefined) return listed === source;
  if (!source.startsWith(first)) return false;
  let position = first.length;
  for (const part of parts) {
    const found = source.indexOf(part, position);
    if (found === -1) return false;
    position = found + part.length;
  }
  return source.length - last.length >= position && source.endsWith(last);
}

/** The policy reads a source that this entry of `fleet.sources` matches. */
export function readsListed({ sources }: Pick<FleetRecord, 'sources'>, listed: string): boolean {
  return Object.keys(sources).some((source) => matchesListed(listed, source));
}

/** The revision has the change's content. */
export function hasChange(
  { digests }: FleetSituation,
  revision: Revision | null,
  { source, digest }: SharedChange,
): boolean {
  return digests.get(revision ?? '')?.get(source) === digest;
}

/** The change is the candidate of a rollout. */
export function isRollingOut({ state }: SharedChange): boolean {
  return state === 'Running' || state === 'Retrying';
}

/** The change has yet to get its result. */
export function isUnderWay(change: SharedChange): boolean {
  return isRollingOut(change) || change.state === 'Waiting';
}

/** The change has failed, and its source has been neither reverted nor fixed. */
export function isOpenFailure({ state }: SharedChange): boolean {
  return state === 'Failed' || state === 'Retrying';
}

export function hasFailed(change: SharedChange): boolean {
  return isOpenFailure(change) || change.state === 'FailedBefore';
}
