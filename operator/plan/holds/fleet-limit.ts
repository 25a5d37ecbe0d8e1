/**
 * Decides which policies of a fleet may begin to replace pods under `maxConcurrent`. The namespace
 * and the source with the fewest running rollouts go first, and then the policy that has waited
 * longest. So a change to 200 namespaces does not keep one tenant's own edit waiting for an hour.
 * One namespace never gets all of a limit above 1.
 */

import {
  type FleetMember,
  type FleetRecord,
  isUnderWay,
  listedAs,
} from '../../../lib/model/fleet.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { createChangeJudge, type FleetSnapshot, STRAGGLER_MS } from './fleet-order.ts';

/** The returned function tells a member which changes may go on, and whether it has room. */
export function createFleetJudge(snapshot: FleetSnapshot) {
  const judgeChange = createChangeJudge(snapshot);
  const hasRoom = createLimitJudge(snapshot, (member) =>
    member.record.changes.every((change) => judgeChange(member, change).kind === 'go'),
  );
  return (member: FleetMember) => ({
    answers: member.record.changes.map((change) => judgeChange(member, change)),
    hasRoom: hasRoom(member),
  });
}

/** The returned function says whether there is room for a member, which need not be queued yet. */
function createLimitJudge(
  { members, rules, now }: FleetSnapshot,
  hasItsTurn: (member: FleetMember) => boolean,
) {
  const running = members.filter(({ record }) => isCounted(record, now));
  const free = rules.maxConcurrent - running.length;
  const byNamespace = Map.groupBy(running, ({ namespace }) => namespace);
  const bySource = Map.groupBy(running, findSharedSource);
  const share = Math.max(1, rules.maxConcurrent - 1);
  const hasItsShare = ({ namespace }: FleetMember) =>
    (byNamespace.get(namespace)?.length ?? 0) >= share;
  const countRunning = (member: FleetMember) =>
    (byNamespace.get(member.namespace)?.length ?? 0) +
    (bySource.get(findSharedSource(member))?.length ?? 0);
  const waitsSince = ({ record }: FleetMember) => record.waits?.since ?? now;
  const byPriority = (a: FleetMember, b: FleetMember) =>
    countRunning(a) - countRunning(b) ||
    waitsSince(a) - waitsSince(b) ||
    Number(a.uid > b.uid) - Number(a.uid < b.uid);

  const listQueue = () =>
    members
      .filter(({ record: { waits } }) => waits?.rule === 'Queue' && waits.needsRoom)
      .filter((member) => !hasItsShare(member) && hasItsTurn(member))
      .toSorted(byPriority);
  // The queue is sorted only when needed, because that judges the changes of all its members.
  let queue: readonly FleetMember[] | undefined;
  return (member: FleetMember): boolean => {
    if (isCounted(member.record, now)) return true;
    if (free <= 0 || hasItsShare(member)) return false;
    queue ??= listQueue();
    // With room for 3, the first three in the queue may begin, and so may any member ahead of them.
    const lastAdmitted = queue[free - 1];
    if (lastAdmitted === undefined || lastAdmitted.uid === member.uid) return true;
    return byPriority(member, lastAdmitted) < 0;
  };
}

/** Whether the policy's rollout counts against the limit. */
export function isCounted({ replacesSince, isExtra }: FleetRecord, now: Millis): boolean {
  return !isExtra && replacesSince !== null && now < replacesSince + STRAGGLER_MS;
}

/** Undefined for all edits that are not shared, which thus count as one source. */
function findSharedSource({ record }: FleetMember): string | undefined {
  return record.changes.filter(isUnderWay).map(listedAs)[0];
}
