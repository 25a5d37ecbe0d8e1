/**
 * The leader's view of all fleets. Losing it is safe, because the records are in the statuses.
 *
 * Reconciles run concurrently, and each writes its status only later. So a reconcile calls
 * `withAnswers`, plans, and calls `claim` without yielding. The next reconcile then sees the claim.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { keyOf } from '../../../lib/kube/cache.ts';
import {
  type FleetMember,
  type FleetRecord,
  hasFailed,
  isUnderWay,
} from '../../../lib/model/fleet.ts';
import type { Millis, Plan, Situation } from '../../../lib/model/situation.ts';
import { readMembership } from '../../../lib/policy/fleet-membership.ts';
import { createFleetJudge } from '../../plan/holds/index.ts';
import { createUnreadEntries, type MembersContext } from './unread-entries.ts';

export type Fleets = ReturnType<typeof createFleets>;

type FleetsContext = MembersContext & {
  /** The policy's record is not kept up to date, as when its namespace is switched off. */
  readonly isStalled: (policy: ReloadPolicy) => boolean;
  readonly leaderSince: Millis;
};

type Question = { readonly member: FleetMember; readonly hasCandidate: boolean };
type Judge = NonNullable<ReturnType<typeof createJudge>>;

export function createFleets(context: FleetsContext) {
  /** By policy uid: a record that is planned, and not written yet. */
  const claims = new Map<string, FleetRecord>();
  /** By policy key: the last question of a policy that depends on others, and the answer to it. */
  const questions = new Map<string, Question & { readonly summary: string }>();
  const { sayUnreadEntry, search: searchUnreadEntries } = createUnreadEntries(context);

  return {
    sayUnreadEntry,
    /** Adds what the other policies say to the planner's input. */
    withAnswers: (policy: ReloadPolicy, situation: Situation): Situation => {
      const { fleet, progress } = situation;
      questions.delete(keyOf(policy));
      const isAtRest = progress?.candidate == null && fleet?.live === progress?.stable;
      if (fleet === undefined || isAtRest) return situation;
      const member = toMember(policy, fleet.record);
      const answer = createJudge(fleet.record.name, claims, context)?.(member);
      if (answer === undefined) return situation;
      const question = { member, hasCandidate: progress?.candidate != null };
      questions.set(keyOf(policy), { ...question, summary: summarizeAnswer(question, answer) });
      return { ...situation, fleet: { ...fleet, ...answer } };
    },
    /** Shows the plan to other reconciles, until `release` is called. */
    claim: (policy: ReloadPolicy, { fleet, progress }: Plan): void => {
      if (fleet === undefined) return;
      if (progress.candidate !== null) claims.set(policy.metadata.uid, fleet);
      else if (fleet.waits === null) questions.delete(keyOf(policy));
    },
    release: (uid: string): void => void claims.delete(uid),
    forget: (key: string): void => void questions.delete(key),
    /** Returns the keys of the policies that would get another answer now, each only once. */
    takeOutdated: (): readonly string[] => {
      const byFleet = Map.groupBy(questions, ([, { member }]) => member.record.name);
      const outdated = [...byFleet].flatMap(([name, asked]) => {
        const judge = createJudge(name, claims, context);
        return asked.filter(
          ([, it]) => judge === null || summarizeAnswer(it, judge(it.member)) !== it.summary,
        );
      });
      for (const [key] of outdated) questions.delete(key);
      return [...new Set([...outdated.map(([key]) => key), ...searchUnreadEntries()])];
    },
  };
}

/** Null if the fleet's class cannot be used. */
function createJudge(
  name: string,
  claims: ReadonlyMap<string, FleetRecord>,
  context: FleetsContext,
) {
  const rules = readMembership({ name, stage: '' }, context.classOf)?.rules;
  if (!rules) return null;
  const members: FleetMember[] = [];
  for (const policy of context.listPolicies()) {
    const { uid, namespace } = policy.metadata;
    const claim = claims.get(uid);
    const record = claim ?? policy.status?.memory?.fleet;
    // Only the label makes a member. A record may be left from before it was removed.
    if (record?.name !== name || context.fleetLabelsOf(namespace).name !== name) continue;
    const isStalled = claim === undefined && context.isStalled(policy);
    members.push(toMember(policy, isStalled ? { ...record, waits: null, isHeld: true } : record));
  }
  return createFleetJudge({ members, rules, leaderSince: context.leaderSince, now: context.now() });
}

/** The summary stays the same while the member waits for the same thing. */
function summarizeAnswer(
  { member: { record }, hasCandidate }: Question,
  { answers, hasRoom }: ReturnType<Judge>,
): string {
  const byLimit = record.waits?.needsRoom === true && !hasRoom ? 'queued' : 'go';
  const byChange = record.changes.map((change, i) => {
    const answer = answers[i];
    if (!isUnderWay(change) && !hasFailed(change)) return '';
    return answer?.kind === 'go' ? byLimit : JSON.stringify(answer);
  });
  const isSharedChangeNext =
    !hasCandidate && record.changes.some(({ state }) => state === 'Waiting');
  return [isSharedChangeNext ? '' : byLimit, ...byChange].join();
}

function toMember({ metadata }: ReloadPolicy, record: FleetRecord): FleetMember {
  const { uid, namespace } = metadata;
  return { uid, namespace, record };
}
