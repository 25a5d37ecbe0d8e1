/**
 * Decides from the records of a fleet's policies whether a shared change may go on in one of them:
 * 1. It stops if its source has failed in more than `maxFailures` namespaces of this or earlier
 *    stages.
 * 2. It waits while an earlier stage is busy with its source, and until that stage has a success.
 * 3. Within a stage, one policy finishes first.
 *
 * The rules go by the listed source, because each tenant may have its own values. Equal content, or
 * an equal annotation, only adds that this very change has passed or failed.
 *
 * A policy waits only for earlier stages, or for a rollout that has begun. So there is no deadlock.
 */

import {
  type ChangeAnswer,
  type FleetMember,
  type FleetRules,
  hasFailed,
  isOpenFailure,
  isRollingOut,
  isUnderWay,
  listedAs,
  matchesListed,
  readsListed,
  type SharedChange,
} from '../../../lib/model/fleet.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { earliest, latest } from '../../../lib/model/words.ts';

/** One slow policy delays the others for this long at most, unless they need its result. */
export const STRAGGLER_MS: Millis = 600_000;

/** A success counts this long after the next change has replaced it. Later the app may differ. */
const OLD_SUCCESS_MS: Millis = 3_600_000;

const GO: ChangeAnswer = { kind: 'go', skippedStage: null };

export type FleetSnapshot = {
  readonly members: readonly FleetMember[];
  readonly rules: FleetRules;
  readonly leaderSince: Millis;
  readonly now: Millis;
};

/** One policy's record of a change. */
type Trial = Pick<FleetMember, 'namespace' | 'record'> & { readonly change: SharedChange };

/** `newestName`: the annotation of a later commit, which has left the content as it was. */
type Asked = SharedChange & { readonly newestName?: string | undefined };

type Stage = ReturnType<typeof summarizeStage>;

/** The returned function summarizes each stage once, so it is cheap to call for all members. */
export function createChangeJudge({ members, rules, leaderSince, now }: FleetSnapshot) {
  const byStage = Map.groupBy(members, stageOf);
  const stages = [...byStage.keys()].toSorted((a, b) => a - b);
  const summaries = new Map<string, Stage>();
  const summarize = (stage: number, listed: string): Stage =>
    remember(summaries, `${stage} ${listed}`, () =>
      summarizeStage(byStage.get(stage) ?? [], listed, now),
    );

  /** The first of the earlier stages that the change waits for. */
  const judgeStages = (
    { record }: FleetMember,
    change: Asked,
    earlierStages: readonly number[],
  ): ChangeAnswer => {
    // A new leader may not have seen yet what arrived while nobody was leading.
    const until = Math.max(change.arrivedAt, leaderSince) + rules.maxWaitMs;
    const failedAt = latest(record.changes.filter(isOpenFailure).map((it) => it.since));
    let skippedStage: number | null = null;
    for (const stage of earlierStages) {
      const { findDelay, hasCommit } = summarize(stage, listedAs(change));
      const kind = findDelay(change, failedAt, until);
      if (kind === null) continue;
      if (kind === 'stageBusy' || kind === 'stageHeld') return { kind, stage };
      if (now < until && (kind === 'noPods' || !hasCommit(change))) return { kind, stage, until };
      skippedStage ??= stage;
    }
    return { kind: 'go', skippedStage };
  };

  return (member: FleetMember, recorded: SharedChange): ChangeAnswer => {
    if (!isUnderWay(recorded) && !hasFailed(recorded)) return GO;
    const change = withNewestName(member, recorded);
    const earlierStages = stages.filter((stage) => stage < stageOf(member));
    const ownStage = summarize(stageOf(member), listedAs(change));
    const upToOwn = [...earlierStages.map((it) => summarize(it, listedAs(change))), ownStage];
    const count = (failuresIn: (stage: Stage) => number) =>
      upToOwn.reduce((sum, stage) => sum + failuresIn(stage), 0);
    // A policy that has failed may try again. Otherwise two failures would block each other's fix.
    const failures = count((stage) => stage.knowledgeOf(change).failures);
    if (failures > rules.maxFailures && !hasFailed(change)) return { kind: 'stopped', failures };
    const ofSource = count(({ failingIn }) => failingIn.size);
    if (ofSource > rules.maxFailures && !ownStage.failingIn.has(member.namespace))
      return { kind: 'sourceFailed', failures: ofSource };

    const { canProve } = member.record;
    // A rollout that has begun on real pods no longer queues.
    if (canProve && isRollingOut(change)) return GO;

    const byStages = judgeStages(member, change, earlierStages);
    if (byStages.kind !== 'go') return byStages;
    const mustWait = ownStage.isTurnTaken || (ownStage.isTurnWanted && !canProve);
    return mustWait && !ownStage.hasGoneFirst(change) ? { kind: 'turn' } : byStages;
  };
}

function withNewestName({ record }: FleetMember, change: SharedChange): Asked {
  const isNewest = record.changes.findLast((it) => it.source === change.source) === change;
  const name = record.sources[change.source];
  return isNewest && name !== '' && name !== change.name ? { ...change, newestName: name } : change;
}

function stageOf({ record }: FleetMember): number {
  return record.stage ?? Infinity;
}

function remember<T>(known: Map<string, T>, key: string, compute: () => T): T {
  const value = known.get(key) ?? compute();
  known.set(key, value);
  return value;
}

/** How far one stage has come with the changes of one listed source. */
function summarizeStage(members: readonly FleetMember[], listed: string, now: Millis) {
  const readers = members.filter(({ record }) => readsListed(record, listed));
  const trials = members.flatMap((member) =>
    member.record.changes
      .filter((change) => listedAs(change) === listed && !provesNothing(member, change, now))
      .map((change) => ({ ...member, change })),
  );
  const underWay = listUnderWay(trials);
  const knowledgeOf = createKnowledge(trials, now);

  const finished = trials.filter(({ change }) => change.state === 'Done');
  const lastBegunAt = latest(finished.map(({ change }) => change.begunAt ?? 0));
  /**
   * Whether the stage has tried the change. If shop-a and shop-b have their own values, no other
   * namespace has shop-b's content. Then shop-a's success counts, if its rollout began after
   * shop-b's edit had arrived.
   */
  const hasGoneFirst = (change: Asked) => {
    const { isProved, namespaces } = knowledgeOf(change);
    return isProved || (namespaces <= 1 && lastBegunAt >= change.arrivedAt);
  };

  const firstArrival = (some: readonly Trial[]) =>
    earliest(some.map(({ change }) => change.arrivedAt)) ?? Infinity;
  const busySince = firstArrival(underWay.filter((it) => isBusy(it, 'none', now)));
  const underWaySince = firstArrival(underWay);
  const failures = trials.filter(({ change }) => isOpenFailure(change));
  const hasPods = readers.some(({ record }) => record.canProve);
  const annotations = new Set(
    readers.flatMap(({ record }) =>
      Object.entries(record.sources).flatMap(([it, name]) =>
        matchesListed(listed, it) ? name : [],
      ),
    ),
  );
  return {
    knowledgeOf,
    hasGoneFirst,
    /** Each source has the change's annotation, so nothing more of that commit will arrive. */
    hasCommit: ({ name }: SharedChange) =>
      name !== null && annotations.size === 1 && annotations.has(name),
    failingIn: listNamespaces(failures),
    isTurnTaken: underWay.some((it) => keepsTurn(it, now) && !hasGoneFirst(it.change)),
    /** Nobody has begun, but a policy with pods is about to. */
    isTurnWanted: underWay.some(isMoving),
    /**
     * Why a later stage waits. Any change that arrives here by `until` may be the same one, unless
     * it came before the asking policy's own failure at `failedAt`: that policy now has a fix.
     */
    findDelay: (change: Asked, failedAt: Millis, until: Millis) => {
      const same = knowledgeOf(change);
      if (readers.length === 0) return null;
      if (same.isBusy) return 'stageBusy';
      if (same.isProved) return null;
      if (busySince <= until) return 'stageBusy';
      const from = Math.max(failedAt, lastBegunAt);
      const failingSince = firstArrival(failures.filter((it) => it.change.arrivedAt > from));
      if (same.couldProve || Math.min(underWaySince, failingSince) <= until) return 'stageHeld';
      return hasPods ? 'notArrived' : 'noPods';
    },
  };
}

/**
 * Returns what is known of one very change: from the trials with its content, and those with its
 * name. Each group is summarized once, because 300 tenants may have 300 contents under one name.
 */
function createKnowledge(trials: readonly Trial[], now: Millis) {
  const byId = Map.groupBy(trials, ({ change }) => change.id);
  const byName = Map.groupBy(trials, ({ change }) => change.name);
  const successes = trials.filter(({ change }) => change.state === 'Done' && !change.isRevert);
  const successesByName = Map.groupBy(successes, ({ change }) => change.name);
  const ofContent = new Map<string, TrialSummary>();
  const ofName = new Map<string, TrialSummary>();
  const known = new Map<string, ReturnType<typeof combineSummaries>>();

  const summarizeName = ({ name, newestName }: Asked) => {
    const newer = newestName === undefined ? undefined : successesByName.get(newestName);
    return remember(ofName, JSON.stringify([name, newer && newestName]), () => {
      // Where the later commit has passed, the result of the earlier one is out of date.
      const updated = new Set(newer?.map(({ record }) => record));
      const named = name === null ? [] : (byName.get(name) ?? []);
      const current = named.filter(({ record }) => !updated.has(record));
      return summarizeTrials([...current, ...(newer ?? [])], now);
    });
  };
  const summarizeContent = ({ id }: Asked) =>
    remember(ofContent, id, () => summarizeTrials(byId.get(id) ?? [], now));
  return (change: Asked) =>
    remember(known, JSON.stringify([change.id, change.name, change.newestName]), () =>
      combineSummaries(summarizeContent(change), summarizeName(change), now),
    );
}

/** The age of a change's last success in a stage. It is `recent` for `STRAGGLER_MS`. */
const SUCCESS_AGES = ['none', 'recent', 'old'] as const;
type SuccessAge = (typeof SUCCESS_AGES)[number];

type TrialSummary = ReturnType<typeof summarizeTrials>;

function summarizeTrials(trials: readonly Trial[], now: Millis) {
  const underWay = listUnderWay(trials);
  const successes = trials.filter(({ change }) => change.state === 'Done');
  return {
    namespaces: listNamespaces(trials),
    failedIn: listNamespaces(trials.filter(({ change }) => hasFailed(change))),
    provedAt: successes.length > 0 ? [latest(successes.map(({ change }) => change.since))] : [],
    // `isBusy` depends on the age of the last success, which this group may not know. For example,
    // shop-a has the same content, and shop-b has passed under the same name. So this lists the
    // ages at which the group is busy, and `combineSummaries` picks the real age.
    busyAt: SUCCESS_AGES.filter((age) => underWay.some((it) => isBusy(it, age, now))),
    couldProve: trials.some(({ record }) => record.canProve),
  };
}

function combineSummaries(a: TrialSummary, b: TrialSummary, now: Millis) {
  const provedAt = [...a.provedAt, ...b.provedAt];
  const isProved = provedAt.length > 0;
  const ageIfProved = now < latest(provedAt) + STRAGGLER_MS ? 'recent' : 'old';
  return {
    namespaces: countUnion(a.namespaces, b.namespaces),
    failures: countUnion(a.failedIn, b.failedIn),
    isProved,
    isBusy: [...a.busyAt, ...b.busyAt].includes(isProved ? ageIfProved : 'none'),
    couldProve: a.couldProve || b.couldProve,
  };
}

/** Unlike `union`, `intersection` reads only the smaller set. */
function countUnion(a: ReadonlySet<string>, b: ReadonlySet<string>): number {
  return a.size + b.size - a.intersection(b).size;
}

function listNamespaces(trials: readonly Trial[]): ReadonlySet<string> {
  return new Set(trials.map(({ namespace }) => namespace));
}

/** No pod was judged on the change, or its success is too old: see `OLD_SUCCESS_MS`. */
function provesNothing({ record }: FleetMember, change: SharedChange, now: Millis): boolean {
  if (change.state !== 'Done') return change.state === 'Unproved';
  return record.changes
    .slice(record.changes.indexOf(change) + 1)
    .filter(({ source, state }) => source === change.source && state === 'Done')
    .some(({ since }) => now >= since + OLD_SUCCESS_MS);
}

/**
 * The policy is queued or moving. Once its stage has a success, a moving policy counts only for
 * `STRAGGLER_MS`.
 */
function isBusy({ record, change }: Trial, success: SuccessAge, now: Millis): boolean {
  if (record.waits === null) return !record.isHeld && (success === 'none' || isRecent(change, now));
  // A successful retry lifts a stop. The stopped policies need a moment to queue again.
  return record.waits.rule !== 'Stop' || success === 'recent';
}

/**
 * The first policy that begins takes the turn. It keeps it for `STRAGGLER_MS`, and after that only
 * while its rollout moves. It gives the turn up when its next change arrives.
 */
function keepsTurn(trial: Trial, now: Millis): boolean {
  const { change, record } = trial;
  // A failed change that is applied again stays Failed while it queues.
  const isQueued = ({ state }: SharedChange) =>
    state === 'Waiting' || (state === 'Failed' && record.waits !== null);
  const hasNext = record.changes.some((it) => isQueued(it) && listedAs(it) === listedAs(change));
  return isRollingOut(change) && !hasNext && (isRecent(change, now) || isMoving(trial));
}

/** A rollout that waits for its next change may be waiting for the policy that asks. */
function isMoving({ record: { isHeld, waits, changes } }: Trial): boolean {
  return !isHeld && (waits === null || changes.filter(isUnderWay).length === 1);
}

function listUnderWay(trials: readonly Trial[]): readonly Trial[] {
  return trials.filter(({ record, change }) => record.canProve && isUnderWay(change));
}

/** The change has been in its state for less than `STRAGGLER_MS`. */
function isRecent({ since }: SharedChange, now: Millis): boolean {
  return now < since + STRAGGLER_MS;
}
