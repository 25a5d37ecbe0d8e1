/** Lists the templates that the status has to name, for a webhook that gets no answer. */

import { judgeNextRevision } from '../../../lib/model/progress.ts';
import { phaseOf, traitsOf } from '../../../lib/model/reasons.ts';
import type { Plan, Progress, Reason } from '../../../lib/model/situation.ts';
import type { Snapshot, View } from '../state/index.ts';
import { hasTemplateFailed, isUnbounded } from './release-stages.ts';

/** The templates that are waiting for their first rollout. The webhook takes them for new. */
export function findUntriedTemplates({ releases }: Snapshot): readonly string[] {
  return releases
    .filter(({ stage, triedWith }) => stage === 'waiting' && triedWith === null)
    .map(({ template }) => template.name);
}

/**
 * The templates that we fence. If reconciles stop, Kubernetes finishes a moving rollout after a
 * while. It must not finish one that has failed, or that is held.
 */
export function findFencedTemplates(
  { releases, rollout, answers }: View,
  progress: Progress,
  holds: readonly Reason[],
): NonNullable<Plan['fencedTemplates']> {
  const { reasons } = progress;
  // These reasons stop only our own replacements. The workload's controller can still finish the
  // release: its deletes may be allowed, and its new pods need no pin to read the edit.
  const stopsOnlyUs = ['PodsWait', 'WebhookDown'];
  const phase = phaseOf(reasons.filter(({ reason }) => !stopsOnlyUs.includes(reason)));
  const hasFailedPod = answers.some(({ answer }) => answer.kind === 'failed');
  // The verdict is about the sources, so a template without an edit is held only by its rollout.
  const isHeld =
    judgeNextRevision(progress) === 'held' ||
    [...reasons, ...holds].some((it) => traitsOf(it)?.live === 'held');
  const isStopped = phase === 'Paused' || phase === 'Degraded' || hasFailedPod || isHeld;
  return releases
    .filter((release) => !isUnbounded(release, rollout))
    .map((release) => ({
      owner: release.owner.name,
      template: release.template.name,
      isMoving: !isStopped && !hasTemplateFailed(release),
    }));
}
