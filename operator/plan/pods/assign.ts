import { isQuarantined } from '../progress.ts';
import type { Assignment, Attempt, Member, Revision, Uid } from '../situation.ts';
import { currentHold, currentStop } from '../steps/holds.ts';
import type { View } from '../view.ts';
import { openRoom, type Room } from './limits.ts';
import { hasPlace } from './order.ts';
import { hasRefused, isCalledBack, isExhausted, isNews, isOnSuperseded, startedMembers, nextAttempt } from './state.ts';

/**
 * The revision that every member should run. Rollback is no case of its own: without a candidate no member is reached, so every member is assigned stable. Members
 * that have to go back get it at once. Members that were passed over in an earlier rollout get it as far as there is room.
 */
export function assign(view: View): readonly Assignment[] {
  const { progress, fleet, ruleFor, trial } = view;
  const { candidate, stable } = progress;
  const { admitted, waiting, room } = candidate === null ? admitNobody(view) : admit(view, candidate);
  return fleet
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((member): Assignment[] => {
      const { uid, name, managed, link, phase, template } = member;
      const attempt = admitted.get(uid);
      // A member that has not reported keeps its place, and is assigned nothing: it would get the assignment before we know what it runs.
      if (!managed || link.kind === 'unreported' || ruleFor(template) === 'keeps') return [];
      if (stable !== null && trial?.onStable.has(uid)) return [assignmentOf(view, member, stable)];
      if (candidate !== null && attempt !== undefined) return [{ uid, member: name, revision: candidate, attempt }];
      // The app starts on the revision that came with its template.
      if (candidate !== null && phase === 'booting' && ruleFor(template) === 'candidate') return [assignmentOf(view, member, candidate)];
      if (stable === null || waiting.has(uid)) return [];
      const assignment = assignmentOf(view, member, stable);
      return isCalledBack(member, progress) || !hasToWait(member, assignment, room) ? [assignment] : [];
    });
}

/** A booting member, or one without files, starts on stable and is not asked. A member that is away is asked when it is back. */
function hasToWait(member: Member, assignment: Assignment, room: Room): boolean {
  const { phase, link, running } = member;
  if (phase === 'booting' || !running?.revision || !isNews(member, assignment)) return false;
  return link.kind !== 'connected' || !room.take(member);
}

function assignmentOf(view: View, member: Member, revision: Revision): Assignment {
  return { uid: member.uid, member: member.name, revision, attempt: nextAttempt(view, member, revision) };
}

/** `waiting`: members that are assigned nothing until there is room. */
type Admission = { readonly admitted: ReadonlyMap<Uid, Attempt>; readonly waiting: ReadonlySet<Uid>; readonly room: Room };

/** Between rollouts. Stable is nothing new: members catch up with it also while a source is gone. */
function admitNobody(view: View): Admission {
  const returning = calledBack(view, () => false);
  return { admitted: new Map(), waiting: new Set(), room: openRoom(view, currentStop(view) !== null, returning) };
}

/**
 * Members that have the candidate keep it. Members to be asked, or to be asked again, are admitted as far as `maxUnavailable` has room. `leaving`: members that were
 * not admitted and go back in this pass, so that they use up room themselves.
 */
function admit(view: View, candidate: Revision, leaving: ReadonlySet<Member> = new Set()): Admission {
  const { progress } = view;
  const admitted = new Map<Uid, Attempt>();
  const waiting = new Set<Uid>();
  const reached = view.reached.filter((member) => !leaving.has(member));
  const staying = new Set(reached);
  const returning = calledBack(view, (member) => staying.has(member) || hasPlace(view, member));
  const room = openRoom(view, currentHold(view) !== null, returning);
  for (const member of reached) {
    const next = nextAttempt(view, member, candidate);
    const { uid, asked, refused } = member;
    const mayRetry = asked === null && hasRefused(member, candidate, progress) && !isExhausted(view, member, candidate);
    if (hasPlace(view, member) && !mayRetry) admitted.set(uid, next);
    else if (room.take(member)) admitted.set(uid, next);
    else if (mayRetry && refused !== null) admitted.set(uid, refused.attempt);
    // Assign nothing until there is room. Sent to stable first, the member would reload twice and lose its place. On a failed revision it does not wait.
    else if (isOnSuperseded(member, progress) && !isQuarantined(progress, member.running?.revision ?? '') && room.isFreedSoon())
      waiting.add(uid);
  }
  const refused = calledBack(view, (member) => !staying.has(member) || admitted.has(member.uid) || waiting.has(member.uid));
  if (refused.length > 0) return admit(view, candidate, new Set([...leaving, ...refused]));
  return { admitted, waiting, room };
}

/** Members that are told to go back in this pass, whatever room there is. */
function calledBack(view: View, stays: (member: Member) => boolean): readonly Member[] {
  const { progress, fleet, ruleFor } = view;
  const { stable } = progress;
  if (stable === null) return [];
  return startedMembers(fleet).filter(
    (member) =>
      member.link.kind === 'connected' &&
      ruleFor(member.template) !== 'keeps' &&
      isCalledBack(member, progress) &&
      !stays(member) &&
      isNews(member, assignmentOf(view, member, stable)),
  );
}
