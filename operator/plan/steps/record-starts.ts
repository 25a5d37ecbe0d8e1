/** Records the revisions on which a pod has started and become Ready. */

import { hasStartedOn } from '../../../lib/model/progress.ts';
import type { Millis, Revision, Situation, Target } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { isTrialOpen, listUnreadFiles, provesStartAt } from '../pods/index.ts';
import { isActive, isGoingBack, type State, type View } from '../state/index.ts';

/** `state` is the result of this reconcile's step. */
export function recordStarts(situation: Situation, state: State): State {
  const { stable, rollout, started } = state;
  const hasStarted = (revision: Revision) =>
    hasStartedOn(state, revision) ||
    (findStart(situation, state, revision) ?? Infinity) <= situation.now;
  const lastStarted = stable && hasStarted(stable.revision) ? stable : recallLastStarted(state);
  const candidate = isActive(rollout) ? rollout.candidate.revision : null;
  // A trial goes with the next rollout, or with its edit.
  const keepsTrial = rollout.kind === 'Idle' && stable?.revision === situation.progress?.stable;
  const trial = keepsTrial ? started?.trial : undefined;
  const isCleared = stable === lastStarted && isTrialOpen(state);
  const next = {
    ...(lastStarted && { stable: pickTarget(lastStarted) }),
    ...(candidate !== null && hasStarted(candidate) && { candidate }),
    ...(stable &&
      stable !== lastStarted &&
      isUnread(situation, state) && { unread: stable.revision }),
    ...(trial && {
      trial: isCleared ? { ...trial, stage: 'Ended' as const, at: situation.now } : trial,
    }),
  };
  return { ...state, started: Object.keys(next).length === 0 ? null : next };
}

/** A target that a person has reverted is no fallback. It has no entry in the history. */
function recallLastStarted({ started, rollout, earlier }: State): Target | undefined {
  const target = started?.stable;
  const hasGoneBack =
    rollout.kind === 'Idle' && rollout.outcome === 'Succeeded' && isGoingBack(rollout);
  return hasGoneBack && !earlier.some((it) => it.revision === target?.revision)
    ? undefined
    : target;
}

function pickTarget({ revision, specs }: Target): Target {
  return { revision, ...(specs !== undefined && { specs }) };
}

/** The answer stays while no pod can give it, as when the only pod was deleted. */
function isUnread({ pods }: Situation, state: State): boolean {
  const revision = state.stable?.revision;
  const serving = pods.filter(({ ready, running }) => ready && running?.revision === revision);
  if (serving.some((pod) => listUnreadFiles(pod).length > 0)) return true;
  const hasReport = serving.some(({ running }) => running?.reads !== undefined);
  return state.started?.unread === revision && (!hasReport || isTrialOpen(state));
}

/** When a pod that is Ready now counts as a start on stable, or on the candidate. */
export function startTimes({
  situation,
  state,
  stable,
  candidate,
}: View): readonly (Millis | null)[] {
  return [stable, candidate].map((revision) =>
    revision === null || hasStartedOn(state, revision)
      ? null
      : findStart(situation, state, revision),
  );
}

function findStart(
  { pods }: Situation,
  { stable, rollout }: State,
  revision: Revision,
): Millis | null {
  const since = revision === stable?.revision ? stable.since : rollout.startedAt;
  return earliest(pods.map((pod) => provesStartAt(pod, revision, since ?? 0)));
}
