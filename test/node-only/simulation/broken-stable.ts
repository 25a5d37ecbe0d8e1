/** Checks that broken config does not become stable, in restarts.test.ts and releases.test.ts. */

import type { FakeCluster } from '../fake-cluster/index.ts';
import type { AssertPromise } from './promise-report.ts';

/** No pod becomes Ready on the stable config, so only a person's fix helps. */
export function isStableBroken({ progress, contents, app }: FakeCluster): boolean {
  const stable = contents.get(progress?.stable ?? '');
  return (
    stable !== undefined &&
    !(stable.text.startsWith('good') && app.fits(stable.text, stable.secret))
  );
}

export function isPromoted({ progress }: FakeCluster): boolean {
  return (
    progress?.actions.some(({ verb, refused }) => verb === 'promote' && refused === null) === true
  );
}

/**
 * Returns a check to run after each second: broken config must not become stable. At zero replicas
 * it may, because there is no pod to try it on.
 */
export function checkBrokenStable(fake: FakeCluster, promise: AssertPromise): () => void {
  let previousStable: string | undefined;
  return () => {
    const stable = fake.progress?.stable ?? previousStable;
    // Without a bake, an app that reloads may confirm the config before it crashes.
    const isForcedByPromotion = fake.onlyReloads && isPromoted(fake);
    if (stable !== previousStable && isStableBroken(fake) && !isForcedByPromotion)
      promise(fake.workload.wanted === 0, 'broken config becomes stable only at zero replicas');
    previousStable = stable;
  };
}

/**
 * Returns a question to ask after each second: did the candidate come at zero replicas, and has no
 * pod served another revision since? All new pods may then start on it, as without Fleet Reload.
 */
export function trackEditAtZero(fake: FakeCluster): () => boolean {
  let rolloutAtZero: number | null = null;
  return () => {
    const { progress, workload, serving } = fake;
    if (!progress?.isAtZero) return false;
    if (workload.wanted === 0) rolloutAtZero = progress.rollout;
    const hasPodToProtect = serving.some((pod) => fake.revisionOf(pod) !== progress.candidate);
    return rolloutAtZero === progress.rollout && !hasPodToProtect;
  };
}
