/**
 * Runs the README's scenario at full length: the label, the default class and the default gate.
 * The story mostly waits, and it stops the operator. So `make check` gives it a cluster of its own,
 * and runs other tiers meanwhile.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { PATIENT_VALUES, SYSTEM } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import { type Stage, story } from '../../support/story.ts';
import { HANG_MS, until } from '../../support/until.ts';
import { createShop } from './shop.ts';

/** The first bake of the default class. */
const BAKE_MS = 120_000;
/** The gate can hold a suspect canary for twice the bake and 90 s. */
const TIMEOUT_MS = 2 * BAKE_MS + 90_000 + HANG_MS;

test('before anything is installed, status shows what the label would do', async (t) => {
  const run = (words: string) => kubectl([...words.split(' '), '-n', 'preview']);
  await run('create namespace preview');
  t.after(() => run('delete namespace preview --wait=false'));
  await run('create configmap web --from-literal=A=1');
  await run('create deployment web --image=localhost/web --replicas=0');
  await run('set env deployment/web --from=configmap/web');
  const { stdout, stderr } = await plugin(['status', '-n', 'preview']);
  assert.match(stdout + stderr, /ConfigMap\/web +Restart/);
});

story(
  'with the label alone, a bad helm upgrade stops at one pod, although the leader changes in the bake',
  play,
  { values: PATIENT_VALUES },
);

async function play(stage: Stage): Promise<void> {
  const { operator } = stage;
  const shop = await createShop(stage);
  const { status, orders } = shop;
  const { answers } = orders;
  const { stableRevision } = status();
  const waitFor = async (what: string, holds: () => boolean) => {
    console.log(`waiting until ${what}`);
    const check = () => {
      const reached = shop.upgradedPods().length;
      assert.ok(reached <= 1, `the bad upgrade reached ${reached} pods`);
      assert.ok(shop.readyPods().length >= 3, 'more than one pod is unavailable');
      return holds();
    };
    await until(what, check, TIMEOUT_MS);
  };

  // Nothing listens on this port. Orders fail, and the probe stays green.
  answers.length = 0;
  await shop.upgrade('backendPort=8082');
  await waitFor('clients see errors', () => answers.includes('failed: 502'));
  // With more errors, the first leader could judge the canary before the test has stopped it.
  orders.isPaused = true;
  await waitFor('the canary is baking', () => status().bakeStartTime !== undefined);

  // The worst case: the next leader finds that the bake time is over, and has measured nothing.
  const firstLeader = operator.identity();
  const bakeEnd = Date.parse(status().bakeStartTime ?? '') + BAKE_MS;
  await scaleOperator(0);
  const operatorPods = [
    'get',
    'pods',
    '-n',
    SYSTEM,
    '-l',
    'app.kubernetes.io/name=fleet-reload',
    '-o',
    'name',
  ];
  await until('the operator has stopped', async () => (await kubectl(operatorPods)) === '');
  orders.isPaused = false;
  await waitFor('the bake time is over, without a leader', () => Date.now() > bakeEnd);
  assert.equal(status().phase, 'Progressing', 'the first leader must not have judged the canary');
  await scaleOperator(2);
  await operator.otherLeads(firstLeader);

  await waitFor('the new leader has ended the rollout', () => status().outcome !== undefined);
  assert.equal(status().outcome, 'RolledBack');
  assert.equal(status().phase, 'Degraded');
  assert.equal(status().wave, 1);
  assert.equal(status().stableRevision, stableRevision);
  assert.match(status().message ?? '', /gate errors: web-\S+ failed [\d,]+ of [\d,]+ requests/);
  assert.equal(shop.upgradedPods().length, 1);
  await waitFor('four pods are Ready', () => shop.readyPods().length === 4);
  await waitFor('100 orders in a row are taken', () =>
    answers.slice(-100).every((answer) => answer === 'order taken'),
  );

  await shop.helm('rollback', 'web', '--wait', `--timeout=${HANG_TIMEOUT}`);
  await waitFor('the policy is Healthy after helm rollback', () => status().phase === 'Healthy');
}

function scaleOperator(replicas: number): Promise<string> {
  return kubectl(['scale', 'deployment/fleet-reload', '-n', SYSTEM, `--replicas=${replicas}`]);
}
