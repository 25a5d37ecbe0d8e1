/**
 * This story floods the API server and measures the operator's memory, so no other story may run
 * beside it.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { pidOf } from '../../support/containers.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { atRest } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const WAVES = '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]';
const story = storiesOf(
  nodeKind({ replicas: 3, waves: WAVES, maxUnavailable: 2, reloadMs: 0, source: 'ConfigMap' }),
);

story(
  'a burst of 1,000 edits delivers the last one with few rollouts and bounded memory',
  async (testApp) => {
    const { old, rollout } = await atRest(testApp);
    const earlier = testApp.statuses().length;
    const source = `/api/v1/namespaces/${testApp.namespace}/configmaps/web-config`;
    const edits = Array.from({ length: 1000 }, (_, n) => ({
      'app.json': appConfig(`w${n + 1}`),
      version: `w${n + 1}`,
    }));
    const began = performance.now();
    const write = async () => {
      for (let data = edits.shift(); data !== undefined; data = edits.shift())
        await testApp.cluster.kube.patch(source, { data }, 'merge');
    };
    await Promise.all(Array.from({ length: 8 }, write));
    console.log(`1,000 edits took ${Math.round(performance.now() - began)} ms`);
    await testApp.edit(appConfig('last'));
    await until(
      'the last one lands',
      async () => Object.values(await testApp.serving()).every((it) => it === 'last'),
      60_000,
    );
    await testApp.until(
      'it is stable',
      ({ phase, outcome }) => phase === 'Healthy' && outcome === 'Succeeded',
    );

    const rollouts = (testApp.status().rollout ?? 0) - rollout + 1;
    // A status is written for each edit that a reconcile sees, even if no rollout starts.
    const editsSeen = new Set(
      testApp
        .statuses()
        .slice(earlier)
        .map(({ observedSources }) => observedSources?.[0]?.resourceVersion),
    ).size;
    const residentMb = residentOf(pidOf(testApp.operator.leader(), 'operator'));
    console.log(
      `${rollouts} rollouts for ${editsSeen} edits that a pass has met, no app told more than ${counts(since(old, testApp.reloadCounts())).at(-1)} times, an operator of ${residentMb} MB`,
    );
    assert.ok(
      rollouts < Math.min(200, editsSeen / 2),
      `${rollouts} rollouts for ${editsSeen} edits that a pass has met`,
    );
    assert.ok(residentMb < 256, `${residentMb} MB`);
  },
);

/** In whole megabytes. */
function residentOf(pid: number): number {
  return Math.round(
    Number(/^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024,
  );
}
