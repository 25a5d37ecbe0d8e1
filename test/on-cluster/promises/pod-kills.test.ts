/**
 * Apps that reload when their files are swapped, and report their version over HTTP.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts.
 * `canaryIsTold` applies an edit, and returns the canary's name as soon as its app starts to
 * reload. `succeeds` asserts that the next rollout succeeds with one reload per app. `goesBack`
 * asserts a rollback that affects only the canary.
 */

import assert from 'node:assert/strict';
import { HANG_TIMEOUT } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import {
  atRest,
  canaryIsTold,
  goesBack,
  killSidecar,
  succeeds,
} from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';

const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const APPS = {
  replicas: 3,
  waves: WAVES,
  maxUnavailable: 1,
  reloadMs: 1000,
  source: 'ConfigMap',
  watches: true,
} as const;
const story = storiesOf(nodeKind({ ...APPS, timeout: HANG_TIMEOUT }));
// An app that keeps its old config is noticed only by the timeout.
const storyWithTimeout = storiesOf(nodeKind({ ...APPS, timeout: '6s' }));

story(
  'apps that watch their files see one swap each, and every ack is Confirmed',
  async (testApp) => {
    const start = await atRest(testApp);
    await testApp.edit(appConfig('v2'));
    await succeeds(testApp, start, 'v2');
    assert.equal(testApp.status().pods?.confirmed, 3);
  },
);

storyWithTimeout(
  'a canary that keeps its old config is rolled back and verified, and no other pod is affected',
  async (testApp) => {
    const start = await atRest(testApp);
    const canary = await canaryIsTold(testApp, start, 'v3', { refuse: 'not this one' });
    await goesBack(testApp, start, canary);
  },
);

story(
  'the sidecar of the canary is killed while its app takes the files: it sees one swap, and the rollout goes on',
  async (testApp) => {
    const start = await atRest(testApp);
    const canary = await canaryIsTold(testApp, start, 'v4', { waitsForFinish: true });
    await killSidecar(testApp, canary);
    for (const { status } of testApp.pods())
      await fetch(`http://${status?.podIP}:8080/-/finish`, { method: 'POST' });
    await succeeds(testApp, start, 'v4');
  },
);
