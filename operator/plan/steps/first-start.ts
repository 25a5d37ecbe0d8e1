/** Records the revisions on which a pod has started and become Ready. */

import { hasStartedOn } from '../../../lib/model/progress.ts';
import type { Millis, Revision, Situation, Target } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { provesStartAt } from '../pods/index.ts';
import { isActive, type State, type View } from '../state/index.ts';

/** `state` is the result of this reconcile's step. */
export function recordStarts(situation: Situation, state: State): State {
  const { stable, rollout, started } = state;
  const hasStarted = (revision: Revision) =>
    hasStartedOn(state, revision) ||
    (findStart(situation, state, revision) ?? Infinity) <= situation.now;
  const lastStarted = stable && hasStarted(stable.revision) ? stable : started?.stable;
  const candidate = isActive(rollout) ? rollout.candidate.revision : null;
  const next = {
    ...(lastStarted && { stable: pickTarget(lastStarted) }),
    ...(candidate !== null && hasStarted(candidate) && { candidate }),
  };
  return { ...state, started: Object.keys(next).length === 0 ? null : next };
}

function pickTarget({ revision, specs }: Target): Target {
  return { revision, ...(specs !== undefined && { specs }) };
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
