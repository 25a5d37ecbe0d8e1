/** Selects releases by their stage, which find-releases.ts has decided, and describes them. */

import type { Owner } from '../../../lib/model/situation.ts';
import type { Release, Rollout, Snapshot } from '../state/index.ts';

export function waitingReleases({ releases }: Snapshot): readonly Release[] {
  return releases.filter(({ stage }) => stage === 'waiting');
}

export function openReleases({ releases }: Snapshot): readonly Release[] {
  return releases.filter(({ stage }) => stage === 'open');
}

/** The releases that are waiting or open. */
export function unpassedReleases({ releases }: Snapshot): readonly Release[] {
  return releases.filter(({ stage }) => stage !== 'passed');
}

export function hasUnpassedRelease(snapshot: Snapshot): boolean {
  return unpassedReleases(snapshot).length > 0;
}

/** A template is waiting for its first rollout. */
export function hasUntriedTemplate(snapshot: Snapshot): boolean {
  return waitingReleases(snapshot).some(({ triedWith }) => triedWith === null);
}

/** A rollout has tried the template, and it is waiting again. */
export function hasTemplateFailed({ stage, triedWith }: Release): boolean {
  return stage === 'waiting' && triedWith !== null;
}

/**
 * The waiting releases that keep us from replacing pods. A StatefulSet or DaemonSet would create
 * the successors from its new template, which has not passed.
 */
export function blockingReleases(snapshot: Snapshot): readonly Release[] {
  const blocked = snapshot.pods.filter(({ pin }) => pin?.blocked != null);
  const owners = new Set(blocked.map(({ owner }) => owner));
  return waitingReleases(snapshot).filter(
    ({ owner, keepsOldTemplate }) => !keepsOldTemplate && owners.has(owner.name),
  );
}

/** The release's controller moves the pods at its own pace. */
export function isUnbounded(release: Release, rollout: Rollout): boolean {
  const { stage, noWaves, owner } = release;
  // A template that has failed stays held, even if its canary comes back without the sidecar.
  const hasFailed = owner.ownPace === 'LeftOut' && hasTemplateFailed(release);
  // A Deployment with Recreate has no waves either, but it can wait until its rollout begins.
  const isNeverHeld = owner.ownPace !== undefined && owner.ownPace !== 'Recreate' && !hasFailed;
  if (stage === 'passed' || isNeverHeld) return true;
  const hasBegun = stage === 'open' && rollout.kind !== 'Pending';
  const skipsWaves = (noWaves ?? rollout.noWaves) !== null;
  return hasBegun && skipsWaves;
}

/** False if the workload went back to the template that serves, or if that template is gone. */
export function hasTwoTemplates({ from, template }: Omit<Release, 'stage'>): boolean {
  return from.name !== template.name;
}

/** Some pod has another template than the newest, which is `templates[0]`. */
export function hasOlderPods({ templates }: Owner): boolean {
  return templates.slice(1).some(({ hasPods }) => hasPods);
}
