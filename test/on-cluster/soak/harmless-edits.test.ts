/**
 * Fifty harmless edits of nginx, under uneven load with a background of errors. The gate `errors`
 * judges each of them, and refuses none.
 */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import pLimit from 'p-limit';
import { seeded } from '../../node-only/simulation/random.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { ask } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { createTestApp, type TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const APPS = 10;
const EDITS = 5;
const WAVES = [
  { upTo: 1, bake: '80s' },
  { upTo: '100%', bake: '1s' },
];
const TICK_MS = 100;
const OUTAGE_SECONDS = 20;
const OUTAGE_PERIOD_SECONDS = 180;
/** Staggers the outages of the apps. */
const OUTAGE_OFFSET_SECONDS = 17;

const config = (version: string) => page(version, 'location = /fails { return 503; }');
const NGINX = {
  ...nginxKind({ replicas: 3, waves: WAVES, maxUnavailable: 1 }),
  first: config('v1'),
};
/** Thirty pods that start at once starve a small machine. */
const inTurn = pLimit(1);

suite('harmless edits', { concurrency: APPS }, () => {
  for (let seed = 1; seed <= APPS; seed++)
    story(`app ${seed}: ${EDITS} rollouts succeed`, async ({ namespace, cluster, operator, t }) => {
      const testApp = await inTurn(() => createTestApp(namespace, NGINX, cluster, operator));
      using _ = sendRequests(testApp, seed);
      for (let edit = 2; edit < 2 + EDITS; edit++) {
        const before = testApp.statuses().length;
        const { stableRevision } = testApp.status();
        await testApp.edit(config(`v${edit}`));
        const hasEnded = () =>
          testApp.status().stableRevision !== stableRevision ||
          testApp.status().phase === 'Degraded';
        await until('the rollout ends', hasEnded, 600_000);
        assert.equal(testApp.status().outcome, 'Succeeded', testApp.status().message);
        const gates = testApp
          .statuses()
          .slice(before)
          .flatMap(({ gates = [] }) => gates);
        const judged = gates.findLast(({ rates }) => rates !== undefined);
        assert.ok(judged, 'the gate has seen requests');
        t.diagnostic(`rollout ${testApp.status().rollout}: ${judged.message}`);
      }
    });
});

/**
 * Each pod gets 2 to 8 requests a second. 1 % of them fail, and 3 % on one pod. For 20 s of every
 * three minutes half of all requests fail, as in an outage of a shared database.
 */
function sendRequests(testApp: TestApp, seed: number): Disposable {
  const random = seeded(seed);
  const pods = testApp.pods().map(({ status }, i) => ({
    ip: status?.podIP,
    rate: 2 + random.below(7),
    failing: i === seed % 3 ? 0.03 : 0.01,
  }));
  return setInterval(() => {
    const isOutage =
      (Date.now() / 1000 + OUTAGE_OFFSET_SECONDS * seed) % OUTAGE_PERIOD_SECONDS < OUTAGE_SECONDS;
    for (const { ip, rate, failing } of pods)
      if (random.chance((rate * TICK_MS) / 1000))
        void ask(`http://${ip}:8080/${random.chance(isOutage ? 0.5 : failing) ? 'fails' : ''}`);
  }, TICK_MS);
}
