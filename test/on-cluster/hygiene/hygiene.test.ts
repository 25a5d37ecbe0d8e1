/**
 * Runs after all other e2e tests, and checks that no Secret has leaked. Their Secrets contain the
 * marker string CANARY, which has nothing to do with canary pods. `everythingSaid` collects the
 * output of the run, and `hitsIn` lists the places that contain the marker.
 */

import assert from 'node:assert/strict';
import { readExplanation } from '../../../cli/cluster/failure.ts';
import { getPolicy } from '../../../cli/cluster/objects.ts';
import { CANARY, hitsIn } from '../../support/canary.ts';
import { collectClusterText } from '../../support/cluster-text.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { createUser } from '../../support/plugin-user.ts';
import { containerOf, createShop, workloadOf } from '../../support/shop.ts';
import { storiesOf, story } from '../../support/story.ts';
import { makeAnew, type TestApp } from '../../support/test-app.ts';

const WAVES = '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]';
const withSecret = storiesOf(
  nodeKind({ replicas: 2, waves: WAVES, maxUnavailable: 1, reloadMs: 0, source: 'Secret' }),
);

withSecret(
  'a good Secret rolls out, and one that the app refuses and quotes is rolled back',
  rollOutGoodAndBad,
);

withSecret(
  'the canary from the Secrets is in no log, object, Event, metric, argument or environment of the run',
  async (testApp) => {
    const { namespace, operator } = testApp;
    await rollOutGoodAndBad(testApp);
    const outputs = await collectClusterText(operator);
    for (const where of [
      new RegExp(`/podlogs/${namespace}_web-\\S+/fleet-reload/`),
      /\/podlogs\/fleet-reload-system_fleet-reload-\S+\/operator\//,
      new RegExp(`^ReloadPolicy ${namespace}/web$`),
      new RegExp(`^Reload ${namespace}/web-2$`),
      new RegExp(`^Event ${namespace}/`),
      /^metrics of fleet-reload-/,
      /^argv of process/,
      /^environment of process/,
    ])
      assert.ok(
        outputs.some((it) => where.test(it.where) && it.text !== ''),
        `${where} was looked at`,
      );
    assert.ok(!outputs.some(({ where }) => where.startsWith('Secret ')));
    assert.deepEqual(hitsIn(outputs), []);
  },
);

story('an app logs its password, and no output of ours shows it', async (stage) => {
  const { namespace, cluster } = stage;
  const shop = await createShop(stage, { waves: [{ upTo: 1, bake: '10m' }, { upTo: '100%' }] });
  await shop.protect();
  // The pod's own log has the password, so it must not contain CANARY.
  const secretOf = (password: string) => {
    const stringData = { password, token: 'live-t0ken' };
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData };
  };
  const script = `[ "$password" = g00d-pass ] && exec httpd -f -p 8080
    echo "sent $(printf "app:$token" | base64)"; echo "FATAL: no login at pg://app:$password@db?t=$token"; exit 1`;
  const web = workloadOf('web', { replicas: 3 });
  const app = { ...containerOf('web'), command: ['sh', '-c', script] };
  web.spec.template.spec.containers = [
    { ...app, envFrom: [{ secretRef: { name: 'db' } }] } as never,
  ];
  await shop.apply(secretOf('g00d-pass'), web);
  await shop.isWhole(3);
  await shop.wait('all pods are protected', () => shop.status().pods?.protected === 3);
  await shop.apply(secretOf('wr0ng-pass'));
  await shop.wait('it is rolled back', () => shop.status().outcome === 'RolledBack');
  await shop.wait('the log is kept', async () =>
    /keyName/.test(await shop.run('get', 'reloads', '-o=json')),
  );

  const name = 'deployment-web';
  const kubeconfig = await createUser(namespace, 'viewer', 'view');
  const here = { kube: cluster.kube, namespace };
  const onPage = await readExplanation(here, await getPolicy(here, name), { isOnPage: true });
  const quoting = [JSON.stringify(onPage)];
  const others = [await shop.run('get', 'reloadpolicies,reloads,events', '-o=json')];
  const ask = async (...args: string[]) => {
    const { stdout, stderr } = await plugin([...args, name], { kubeconfig });
    return stdout + stderr;
  };
  quoting.push(await ask('get'), await ask('wait', '--show-log'));
  others.push(await ask('history'), await ask('history', '-o=json'), await ask('get', '-o=json'));
  for (const text of quoting) assert.match(text, /FATAL: no login at pg:\/\/app:\*{3}@db\?t=\*{3}/);
  const values = new RegExp(`g00d-pass|wr0ng-pass|live-t0ken|${btoa('app:live-t0ken')}`);
  for (const text of [...quoting, ...others]) assert.doesNotMatch(text, values);
});

story(
  'the search finds a canary planted in a ConfigMap, as text or in base64',
  async ({ namespace, operator }) => {
    await makeAnew(namespace);
    const planted = {
      'as-it-is': CANARY,
      encoded: Buffer.from(`user:${CANARY}`).toString('base64'),
    };
    for (const [name, text] of Object.entries(planted))
      await kubectl(['create', 'configmap', name, '-n', namespace, `--from-literal=a=${text}`]);
    try {
      const hits = hitsIn(await collectClusterText(operator));
      assert.deepEqual(
        hits.toSorted(),
        Object.keys(planted).map((name) => `ConfigMap ${namespace}/${name}`),
      );
    } finally {
      await kubectl(['delete', 'configmap', '-n', namespace, ...Object.keys(planted)]);
    }
  },
);

async function rollOutGoodAndBad(testApp: TestApp): Promise<void> {
  const good = await testApp.rollOut(appConfig('v2', { password: CANARY }));
  assert.equal(good.status?.outcome, 'Succeeded', good.status?.message);
  const bad = await testApp.rollOut(appConfig('v3', { refuse: `cannot log in with ${CANARY}` }));
  assert.equal(bad.status?.outcome, 'RolledBack');
  assert.match(bad.status?.message ?? '', /refused \S+: POST \S+ answered 500; back on /);
}
