/**
 * Decides which revision a new pod starts on during a release. Pods of old templates start on
 * stable. A pod of the new template starts on the candidate if the wave has room for it.
 *
 * Each pod is decided once, in one of two places:
 * - `chooseRule`: the webhook pins the pod. The pod does not exist yet.
 * - `bootsOnCandidate`: the pod has no pin, and its sidecar asks for its first files.
 *
 * A Deployment (`keepsOldTemplate`) creates only as many new pods as its bounds allow. A
 * StatefulSet or DaemonSet creates every pod from the new template, also after a drain.
 * pods/old-template.ts describes the StatefulSets that do not.
 */

import type { Restarts } from '../../../lib/model/situation.ts';
import { currentHold } from '../holds/index.ts';
import { mayGetContentFirst } from '../pods/index.ts';
import { isUnbounded, openReleases } from '../releases/index.ts';
import type { Release, View } from '../state/index.ts';
import { allowedInRelease, releasedPods } from '../waves/index.ts';

type Rule = 'candidate' | 'stable' | number;

/** Tells the webhook, for each template of an open release, which revision its next pods get. */
export function startsOnByTemplate(view: View): Restarts['startsOn'] {
  const startsOn = new Map<string, Rule>();
  for (const release of openReleases(view))
    for (const template of release.owner.templates)
      startsOn.set(template.name, chooseRule(view, release, template.name));
  return startsOn;
}

/** For the next pods of a template, which the webhook is about to pin. */
function chooseRule(view: View, release: Release, template: string): Rule {
  if (template !== release.template.name)
    return mayGetContentFirst(template, release.owner) ? slotsInWave(view, release) : 'stable';
  if (view.rollout.kind === 'Pending') return 'stable';
  // A Deployment's bounds let it create only pods for which the wave has room.
  if (release.keepsOldTemplate || mustHaveCandidate(view, release)) return 'candidate';
  // With `harm` we replace no serving pod. An only pod that started on stable would stay there.
  const isOnlyChance = view.harm !== undefined && release.owner.wanted <= 1;
  return isOnlyChance && currentHold(view) === null ? 'candidate' : slotsInWave(view, release);
}

/** The webhook counts these slots, because a scale-up may add pods before the next reconcile. */
function slotsInWave(view: View, release: Release): Rule {
  const { isOrdered, missing } = release.owner;
  // All missing pods may be made before the next reconcile, unless each waits for the one before.
  const coming = isOrdered ? 1 : Math.max(1, missing);
  const room = allowedInRelease(view, release) - releasedPods(view, release).length;
  return coming <= room ? room : 'stable';
}

/**
 * For a pod of the new template that exists already, and whose sidecar is waiting for its first
 * files.
 */
export function bootsOnCandidate(view: View, release: Release): boolean {
  if (release.stage !== 'open' || view.rollout.kind === 'Pending') return false;
  if (mustHaveCandidate(view, release)) return true;
  // During a hold, no further pod may get the candidate. A Deployment's bounds already ensure that.
  if (!release.keepsOldTemplate && currentHold(view) !== null) return false;
  // `releasedPods` counts this pod already, so nothing is added for it.
  return releasedPods(view, release).length <= allowedInRelease(view, release);
}

/** Whether each pod of the new template gets the candidate, even if the wave is full. */
function mustHaveCandidate({ rollout }: View, release: Release): boolean {
  // A StatefulSet or DaemonSet gives each new pod the new spec, which must not get older content.
  const isForcedOnNewSpec = !release.keepsOldTemplate && !release.isSameSpec;
  return isForcedOnNewSpec || isUnbounded(release, rollout);
}
