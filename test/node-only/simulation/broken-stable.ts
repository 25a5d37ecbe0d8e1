/** Checks that broken config does not become stable, in restarts.test.ts and releases.test.ts. */

import type { Fleet } from '../fleet/index.ts';
import type { AssertPromise } from './fleet-report.ts';

/** No pod becomes Ready on the stable config, so only a person's fix helps. */
export function isStableBroken({ progress, contents, app }: Fleet): boolean {
  const stable = contents.get(progress?.stable ?? '');
  return (
    stable !== undefined &&
    !(stable.text.startsWith('good') && app.fits(stable.text, stable.secret))
  );
}

export function isPromoted({ progress }: Fleet): boolean {
  return (
    progress?.actions.some(({ verb, refused }) => verb === 'promote' && refused === null) === true
  );
}

/**
 * Returns a check to run after each second: broken config must not become stable. At zero replicas
 * it may, because there is no pod to try it on.
 */
export function checkBrokenStable(fleet: Fleet, promise: AssertPromise): () => void {
  let previousStable: string | undefined;
  return () => {
    const stable = fleet.progress?.stable ?? previousStable;
    // Without a bake, an app that reloads may confirm the config before it crashes.
    const isForcedByPromotion = fleet.onlyReloads && isPromoted(fleet);
    if (stable !== previousStable && isStableBroken(fleet) && !isForcedByPromotion)
      promise(fleet.workload.wanted === 0, 'broken config becomes stable only at zero replicas');
    previousStable = stable;
  };
}

/**
 * Returns a question to ask after each second: did the candidate come at zero replicas, and has no
 * pod served another revision since? All new pods may then start on it, as without Fleet Reload.
 */
export function trackEditAtZero(fleet: Fleet): () => boolean {
  let rolloutAtZero: number | null = null;
  return () => {
    const { progress, workload, serving } = fleet;
    if (!progress?.isAtZero) return false;
    if (workload.wanted === 0) rolloutAtZero = progress.rollout;
    const hasPodToProtect = serving.some((pod) => fleet.revisionOf(pod) !== progress.candidate);
    return rolloutAtZero === progress.rollout && !hasPodToProtect;
  };
}
