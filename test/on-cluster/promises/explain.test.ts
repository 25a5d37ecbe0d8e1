/**
 * A failure reads the same in `get`, `wait`, the dashboard's data and a notification. The test
 * makes the notification from the stored objects, as the operator does.
 * disruptive/messages.test.ts sends notifications.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readExplanation } from '../../../cli/cluster/failure.ts';
import { getPolicy } from '../../../cli/cluster/objects.ts';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Explanation } from '../../../lib/policy/explain.ts';
import { describeHeldEdit } from '../../../operator/report/messages/held-edits.ts';
import { dueMessages } from '../../../operator/report/messages/message.ts';
import { importImage, onCluster } from '../../support/kubectl.ts';
import { createPlainNginx, REPLICAS } from '../../support/plain-nginx.ts';
import { plugin } from '../../support/plugin.ts';
import { createUser } from '../../support/plugin-user.ts';
import { API, configOf, containerOf, createShop, workloadOf } from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';

await Promise.all([importImage('busybox'), importImage('nginx')]);

type Shop = Awaited<ReturnType<typeof createShop>>;
type Expected = {
  readonly what: RegExp;
  /** The operator's own finding. A pipeline and a notification get no line of a log. */
  readonly why: RegExp;
  readonly appLine?: RegExp;
  readonly next: RegExp;
};

async function assertReadsRight(stage: Stage, shop: Shop, name: string, expected: Expected) {
  const { what, why, appLine, next } = expected;
  const reload = async (...args: string[]) => {
    const { stdout, stderr } = await plugin([...args, '-n', stage.namespace]);
    return stdout + stderr;
  };
  const assertLines = (text: string, cause: RegExp) => {
    const [, first = '', second = '', third = ''] =
      /(?:│ {2}|failed: )(.*)\n.*?Why: (.*)\n.*?Next step: (.*)/.exec(text) ?? assert.fail(text);
    assert.match(first, what);
    assert.match(second, cause);
    assert.match(third, next);
  };
  const shown = await reload('get', name);
  assertLines(shown, appLine ?? why);
  assert.equal(shown.split('Next step').length, 2);
  const inPipeline = await reload('wait', name);
  assertLines(inPipeline, why);
  if (appLine) assertLines(await reload('wait', name, '--show-log'), appLine);

  const onPage = await readPage(stage, name);
  assert.match(onPage.what, what);
  assert.match(onPage.why ?? '', appLine ?? why);
  assert.doesNotMatch(onPage.next ?? assert.fail('the page has no step'), /reload diff/);

  const policy = JSON.parse(await shop.run('get', 'rp', name, '-o', 'json')) as ReloadPolicy;
  const text = await readNotification(stage, shop, policy);
  const [, first = '', cause = '', step = ''] =
    /^[^:]*: (.*) Why: (.*) Next step: (.*)$/.exec(text) ?? assert.fail(text);
  assert.match(first, what);
  assert.match(cause, why);
  assert.match(step, next);
  assert.ok(policy.status?.message?.startsWith(`${first} Why: `));
  assert.doesNotMatch(policy.status?.message ?? '', /; /);
  if (appLine) assert.doesNotMatch(inPipeline + text + JSON.stringify(policy), appLine);
}

/** What the dashboard's server sends to the page for the policy. */
async function readPage({ cluster, namespace }: Stage, policy: string): Promise<Explanation> {
  const here = { kube: cluster.kube, namespace };
  return await readExplanation(here, await getPolicy(here, policy), { isOnPage: true });
}

async function readNotification({ cluster }: Stage, shop: Shop, policy: ReloadPolicy) {
  const held = await describeHeldEdit(cluster.kube, policy, '');
  if (held !== null) return held.text;
  const name = `${policy.metadata.name}-${policy.status?.rollout}`;
  const reload = JSON.parse(await shop.run('get', 'reload', name, '-o', 'json')) as Reload;
  const due = { ...reload, status: { ...reload.status, messages: { team: 'Started' } } };
  return dueMessages(due, policy, { name: 'team' })[0]?.message.text ?? '';
}

/** Makes a change, and waits until the Reload of its rollout has recorded the rollback. */
async function awaitRollback(shop: Shop, name: string, change: () => Promise<unknown>) {
  const rollout = (shop.status(name).rollout ?? 0) + 1;
  await change();
  const read = () =>
    shop.run(
      'get',
      'reload',
      `${name}-${rollout}`,
      '--ignore-not-found',
      '-o=jsonpath={.status.outcome}',
    );
  await shop.wait('it is rolled back', () => {
    const status = shop.status(name);
    return status.rollout === rollout && status.outcome === 'RolledBack';
  });
  await shop.wait('the Reload has the outcome', async () => (await read()) === 'RolledBack');
}

const ONE_OF_THREE = /^Rolled back\. 1 of 3 pods had the edit, for \d+[sm]\.$/;

story('a typo, a failed gate and a held edit read right everywhere', async (stage) => {
  const web = await createPlainNginx(stage);
  await web.protect('=manual');
  const spec = {
    targets: { workload: { kind: 'Deployment', name: 'web' } },
    sources: [{ configMap: { name: 'web-config' } }],
    handle: {
      signal: { process: 'nginx' },
      verify: { workers: 'Renewed' },
      timeout: '15s',
      retries: 0,
    },
    // No edit passes this bake, so no result depends on the machine's speed.
    waves: [{ upTo: 1, bake: '10m' }, { upTo: '100%' }],
    gates: { http: [{ name: 'orders', port: 8080, path: '/orders', interval: '1s' }] },
  };
  await web.apply({ apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'web' }, spec });
  await web.wait('the policy has a stable revision', () => !!web.status('web').stableRevision);
  await web.run('delete', 'pods', '--all');
  await web.wait('all pods are protected', () => {
    const { pods, phase } = web.status('web');
    return phase === 'Healthy' && pods?.connected === REPLICAS && pods.ready === REPLICAS;
  });
  const write = (text: string) =>
    web.apply({ ...configOf('web-config', ''), data: { 'default.conf': text } });
  const next = /^fix the change, or revert the edit .*: kubectl reload diff web -n \S+$/;

  await awaitRollback(web, 'web', () => web.edit('v2"; keepalive_timeot "65'));
  await assertReadsRight(stage, web, 'web', {
    what: ONE_OF_THREE,
    why: /^web-\S+ refused \w+: nginx master \d+ kept its workers/,
    appLine: /unknown directive .*keepalive_timeot.*default\.conf:5/,
    next,
  });

  await awaitRollback(web, 'web', () => web.edit('v3', { orders: 502 }));
  const why = /^gate orders: web-\S+ answered 502/;
  await assertReadsRight(stage, web, 'web', { what: ONE_OF_THREE, why, next });

  await write('');
  await web.wait('it is held', () => web.status('web').reasons?.[0]?.reason === 'PreflightFailed');
  await assertReadsRight(stage, web, 'web', {
    what: /^Held\. The edit was not rolled out\.$/,
    why: /leaves it empty\. If that is intended, add Empty to preflight\.allow/,
    next,
  });
});

/** A chart whose app crashes on the version `bad…`, or the level `bad`. It also has a Secret. */
function writeChart({ t }: Stage): string {
  const chart = mkdtempSync(join(tmpdir(), 'chart-'));
  t.after(() => rmSync(chart, { recursive: true }));
  const web = workloadOf('web', { replicas: 3 });
  const script =
    'case "$version $LEVEL" in *bad*) echo "FATAL: cannot use $version$LEVEL"; exit 1;; esac; exec httpd -f -p 8080';
  const app = {
    ...containerOf('web'),
    command: ['sh', '-c', script],
    env: [{ name: 'LEVEL', value: '{{ .Values.level }}' }],
    envFrom: [{ configMapRef: { name: 'web' } }, { secretRef: { name: 'db' } }],
  };
  web.spec.template.spec.containers = [app as never];
  const stringData = { password: '{{ .Values.password }}' };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData };
  mkdirSync(join(chart, 'templates'));
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: web\nversion: 1.0.0\n');
  writeFileSync(join(chart, 'values.yaml'), 'version: one\nlevel: info\npassword: hunter2\n');
  for (const it of [configOf('web', '{{ .Values.version }}'), secret, web])
    writeFileSync(join(chart, 'templates', `${it.kind}.yaml`), JSON.stringify(it, null, 1));
  return chart;
}

story('a crash in a Helm release names the revision that serves, also after two', async (stage) => {
  const { namespace } = stage;
  const shop = await createShop(stage, { waves: [{ upTo: 1, bake: '10m' }, { upTo: '100%' }] });
  const chart = writeChart(stage);
  const upgrade = (...values: string[]) =>
    onCluster(
      'helm',
      'upgrade',
      '--install',
      'shop',
      chart,
      '-n',
      namespace,
      '--reset-values',
      ...values.map((it) => `--set=${it}`),
    );
  await shop.protect();
  await upgrade();
  await shop.isWhole(3);
  await shop.wait('all pods are protected', () => shop.status().pods?.protected === 3);
  const name = 'deployment-web';
  const next = /go back to Helm revision 1, the last stable one: helm rollback shop -n \S+ 1$/;
  const why = /^web-\S+ failed on \w+: container app ended with exit code 1/;

  await awaitRollback(shop, name, () => upgrade('version=bad1', 'password=hunter3'));
  const appLine = /FATAL: cannot use bad1info/;
  await assertReadsRight(stage, shop, name, { what: ONE_OF_THREE, why, appLine, next });
  const kubeconfig = await createUser(namespace, 'viewer', 'view');
  const asViewer = async (...args: string[]) =>
    (await plugin([...args, name], { kubeconfig })).stdout;
  const edit = await asViewer('diff');
  assert.match(edit, /^- one\n\+ bad1$/m);
  assert.match(edit, /^Secret db: changed, and you may not read it$/m);
  assert.match(await asViewer('get'), /Helm revision 1, the last stable one/);

  // The config goes back in this upgrade, and only the pod template is bad.
  await awaitRollback(shop, name, () => upgrade('level=bad'));
  await assertReadsRight(stage, shop, name, {
    what: /^Rolled back\. 1 of 3 pods had the new pod template, for \d+[sm]\.$/,
    why,
    appLine: /FATAL: cannot use onebad/,
    next,
  });
  assert.match(await asViewer('diff'), /^- +value: info\n\?.*\n\+ +value: bad$/m);
  const history = await asViewer('history');
  assert.match(history, /^2 +\d{4}-\S+Z .* shop 3 +helm .*\n1 .* shop 2 +helm /m);
});
