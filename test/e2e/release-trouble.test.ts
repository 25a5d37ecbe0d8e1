/** `releases: Canary`, and something comes in the middle: no pod waits for ever, and the old pods serve on. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { isReady, type Pod } from '../support/containers.ts';
import { createReleasedFleet, type ReleasedFleet } from '../support/released-fleet.ts';
import { story } from '../support/story.ts';
import { until } from '../support/until.ts';

/** The first pod proves itself for as long as it may: until something else happens. */
const PROVING = {
  releases: 'Canary',
  waves: [
    { upTo: 1, bake: '10m' },
    { upTo: '100%', bake: '1s' },
  ],
};
const isHeld = ({ metadata }: Pod) => metadata.labels?.['fleetreload.dev/held'] === 'true';
const all = (count: number, said: string) => Array.from({ length: count }, () => said);

/** Version 2 is under way: its first pod serves, and others wait. At no moment do fewer than four pods serve. */
function duringRelease(title: string, act: (fleet: ReleasedFleet) => Promise<void>): void {
  story(title, async ({ namespace, cluster }) => {
    const fleet = await createReleasedFleet('restart', namespace, { values: { replicas: 4 }, policy: PROVING }, cluster);
    let least = 4;
    const look = setInterval(() => (least = Math.min(least, fleet.pods().filter(isReady).length)), 100);
    try {
      await fleet.upgrade({ version: 'v2' }, { wait: false });
      await until('the first pod serves', async () => (await fleet.says()).includes('v2 1') && fleet.pods().some(isHeld), 180_000);
      await act(fleet);
      assert.ok(!fleet.pods().some(isHeld), 'a pod waits');
    } finally {
      clearInterval(look);
    }
    assert.ok(least >= 4, `only ${least} pods served`);
  });
}

const letOut = (fleet: ReleasedFleet) =>
  fleet.kubectl('patch', 'reloadpolicy', 'web', '--type=merge', '-p', '{"spec":{"releases":"None"}}');

suite('a release is under way', { concurrency: 2 }, () => {
  duringRelease('its policy is deleted: the pods that wait start', async (fleet) => {
    await fleet.kubectl('delete', 'reloadpolicy', 'web');
    await fleet.comesTo(...all(4, 'v2 1'));
  });

  duringRelease('it is undone: the old version is back', async (fleet) => {
    await fleet.kubectl('rollout', 'undo', 'deployment/web');
    await fleet.comesTo(...all(4, 'v1 1'));
  });

  duringRelease('another release comes: its first pod has to prove itself, too', async (fleet) => {
    await fleet.upgrade({ version: 'v3', config: '3' }, { wait: false });
    await until('the first pod of the third version serves', async () => (await fleet.says()).includes('v3 3'), 180_000);
    assert.equal((await fleet.says()).filter((it) => it === 'v3 3').length, 1);
    await letOut(fleet);
    await fleet.comesTo(...all(4, 'v3 3'));
  });

  duringRelease('more pods are wanted: the old version has them at once', async (fleet) => {
    await fleet.kubectl('scale', 'deployment/web', '--replicas=8');
    await until('more old pods serve', async () => (await fleet.says()).filter((it) => it === 'v1 1').length > 4, 180_000);
    assert.equal((await fleet.says()).filter((it) => it === 'v2 1').length, 1);
    await letOut(fleet);
    await fleet.comesTo(...all(8, 'v2 1'));
  });

  duringRelease('kubectl rollout restart makes its pods anew: they wait as well', async (fleet) => {
    await fleet.kubectl('rollout', 'restart', 'deployment/web');
    await until('the first pod was made anew', async () => (await fleet.says()).includes('v2 1') && fleet.pods().some(isHeld), 180_000);
    await letOut(fleet);
    await fleet.comesTo(...all(4, 'v2 1'));
  });
});
