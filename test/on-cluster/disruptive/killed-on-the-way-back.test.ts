/**
 * Kills the canary's sidecar during a rollback. The app watches its files, and
 * `testApp.reloadCounts()` counts the swaps that it sees: one to the refused edit, and a second one
 * back to stable.
 *
 * This story runs alone: after the app's timeout, the kubelet has only 5 s to restart the sidecar
 * before the operator gives up on it.
 */

import { nodeKind } from '../../support/node-kind.ts';
import { atRest, canaryIsTold, goesBack, killSidecar } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  nodeKind({
    replicas: 3,
    waves: WAVES,
    maxUnavailable: 1,
    reloadMs: 1000,
    source: 'ConfigMap',
    watches: true,
  }),
);

story(
  'the sidecar is killed right after swapping back: the app sees no further swap, and the rollout ends as RolledBack',
  async (testApp) => {
    const start = await atRest(testApp);
    const canary = await canaryIsTold(testApp, start, 'v5', { refuse: 'not this one' });
    await until('it is swapped back', () => since(start.old, testApp.reloadCounts())[canary] === 2);
    await killSidecar(testApp, canary);
    await goesBack(testApp, start, canary);
  },
);
