/**
 * Namespaces with the label `fleetreload.dev/protect`, in which the operator generates policies.
 * Each story checks one way in which a generated policy could harm a workload.
 *
 * `shop` is the story's namespace. `shop.protect('-')` removes the label, `shop.isWhole(n)` waits
 * for exactly n Ready pods, and `shop.seen` has every pod so far, including deleted ones.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SOME_CPU } from '../../support/containers.ts';
import { importImage, kubectl, onCluster } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import {
  API,
  configOf,
  containerOf,
  createShop,
  isPinned,
  POD_SECURITY,
  protectionOf,
  QUICK,
  READINESS,
  RESTARTS,
  workloadOf,
} from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';

await importImage('busybox');

/** A protected namespace with two pinned pods of the Deployment `web`. */
async function createProtectedWeb(stage: Stage) {
  const shop = await createShop(stage);
  await shop.protect();
  await shop.apply(configOf('web', '1'), workloadOf('web'));
  await shop.isWhole(2);
  assert.ok(shop.pods().every(isPinned), 'the first pods of a new workload are pinned');
  return shop;
}

story(
  'two commands protect ten services, among them a chart of helm create, and a bad edit stops at one pod',
  async (stage) => {
    const { namespace, t } = stage;
    const shop = await createShop(stage);
    const folder = mkdtempSync(join(tmpdir(), 'chart-'));
    t.after(() => rmSync(folder, { recursive: true }));
    await onCluster('helm', 'create', join(folder, 'web'));
    const { securityContext } = containerOf('web');
    const values = {
      replicaCount: 2,
      image: { repository: 'localhost/busybox', tag: '1' },
      podSecurityContext: POD_SECURITY,
      securityContext,
      livenessProbe: null,
      readinessProbe: { ...READINESS, httpGet: null },
      resources: SOME_CPU,
      volumes: [{ name: 'config', configMap: { name: 'web' } }],
      volumeMounts: [{ name: 'config', mountPath: '/config' }],
    };
    writeFileSync(join(folder, 'values.json'), JSON.stringify(values));
    const chart = await onCluster(
      'helm',
      'template',
      'web',
      join(folder, 'web'),
      '--skip-tests',
      '-f',
      join(folder, 'values.json'),
    );
    // The chart has no value for the command.
    const command = `          command: [sh, -c, 'trap exit TERM; grep -q bad /config/version && exit 1; httpd -f -p 8080 & wait']\n          imagePullPolicy:`;
    const others = Array.from({ length: 9 }, (_, i) => `app-${i}`);
    await shop.apply(
      configOf('web', '1'),
      ...others.flatMap((name) => [configOf(name, '1'), workloadOf(name, { replicas: 1 })]),
    );
    await kubectl(
      ['apply', '-n', namespace, '-f', '-'],
      chart.replace('          imagePullPolicy:', () => command),
    );
    await shop.isWhole(11);
    const table = async () => (await plugin(['status', '-n', namespace])).stdout;
    const metric = async () =>
      (await stage.operator.metrics())
        .split('\n')
        .filter((line) =>
          line.startsWith(`fleetreload_unprotected_workloads{namespace="${namespace}"`),
        )
        .join();
    assert.equal((await table()).match(/ 0\/[12] .* no policy: kubectl label /g)?.length, 10);
    assert.match(
      (await plugin(['doctor', '-n', namespace])).stdout,
      /✗ each workload .*: deployment\/app-0 and 9 more have none/,
    );
    assert.match(await metric(), /reason="NoPolicy"} 10$/);

    await shop.protect();
    await shop.hasPolicies([...others, 'web'].map((name) => `deployment-${name}`).join());
    await shop.wait('all have a stable revision', () =>
      [...others, 'web'].every((name) => shop.status(`deployment-${name}`).stableRevision),
    );
    assert.equal(shop.seen.size, 11, 'the label restarts no pod');
    assert.match(
      await table(),
      /deployment\/web +deployment-web +0\/2 .* kubectl reload pin deployment-web /,
    );

    assert.equal((await plugin(['pin', '--all', '-n', namespace], { maxMs: 400_000 })).status, 0);
    await shop.isWhole(11);
    assert.ok(shop.pods().every(isPinned));
    assert.equal(shop.seen.size, 22, 'each pod was replaced once');
    await shop.wait('the metric shows no gap', async () => (await metric()) === '');
    const rows = await table();
    assert.equal(
      rows.match(
        / 2\/2 +readiness, errors \(not tried yet\) +blind [^;\n]* 30s, or add an http gate if the app serves HTTP: kubectl reload init [^;\n]*$/gm,
      )?.length,
      1,
    );
    assert.equal(
      rows.match(
        / 1\/1 +readiness, severe errors \(not tried yet\) +blind [^;\n]* 30s, or add an http gate if the app serves HTTP: kubectl reload init [^;\n]*$/gm,
      )?.length,
      9,
    );

    await shop.apply(configOf('web', 'bad'));
    await shop.wait('the edit is rolled back', () => shop.status().outcome === 'RolledBack');
    await shop.isWhole(11);
    const revisions = [...shop.seen.values()].map(
      ({ metadata }) => metadata.annotations?.['fleetreload.dev/revision'],
    );
    assert.equal(
      revisions.filter((it) => it === shop.status().quarantined?.[0]?.revision).length,
      1,
      'one pod had the edit',
    );
    assert.match(
      await shop.run('describe', 'configmap/web'),
      /RolloutStarted .* Reload deployment-web-\d+: /,
    );
    assert.equal(
      (await plugin(['pin', 'deployment-web', '-n', namespace, '--timeout=30s'])).status,
      0,
      'a refused edit holds up no pin',
    );
  },
);

story(
  'the first pods of new workloads are pinned, and two kinds of one name get two policies',
  async (stage) => {
    const shop = await createShop(stage);
    await shop.protect();
    const names = ['a', 'b', 'c', 'd'];
    await shop.apply(
      ...[...names, 'web', 'out'].map((name) => configOf(name, '1')),
      ...names.map((name) => workloadOf(name, { replicas: 1 })),
      workloadOf('web', { replicas: 1 }),
      workloadOf('web', { kind: 'StatefulSet' }),
      workloadOf('out', { replicas: 1, annotations: { 'fleetreload.dev/protect': 'false' } }),
    );
    await shop.isWhole(8);
    await shop.hasPolicies(
      'deployment-a,deployment-b,deployment-c,deployment-d,deployment-web,statefulset-web',
    );
    const unpinned = shop
      .pods()
      .flatMap((pod) => (isPinned(pod) ? [] : pod.metadata.name.split('-')[0]));
    assert.deepEqual(unpinned, ['out']);
  },
);

story(
  'an edit that waits is not lost when the label is removed, and no copy stays behind',
  async (stage) => {
    const shop = await createProtectedWeb(stage);
    await shop.setClass({ waves: [{ upTo: 1, bake: '1s', approval: 'Required' }, QUICK.waves[1]] });
    await shop.apply(configOf('web', '2'));
    await shop.wait('the edit waits', () => shop.status().phase === 'Paused');
    await shop.protect('-');
    await shop.wait(
      'the leaving waits for an approval, too',
      () => shop.status().reasons?.some(({ reason }) => reason === 'Leaving') === true,
    );
    assert.equal((await plugin(['approve', 'deployment-web', '-n', stage.namespace])).stderr, '');
    await shop.hasPolicies('');
    await shop.isWhole(2);
    assert.equal(await shop.versions(), '2,2');
    assert.ok(!shop.pods().some(isPinned));
    assert.equal(
      await shop.run('get', 'configmaps', '-l', 'fleetreload.dev/copy', '-o', 'name'),
      '',
    );
  },
);

story(
  'a StatefulSet, a detached pod and a held release all leave when the label is removed',
  async (stage) => {
    const shop = await createShop(stage, { waves: [{ upTo: 1, bake: '1h' }, QUICK.waves[1]] });
    await shop.protect();
    await shop.apply(
      ...['web', 'api', 'db'].map((name) => configOf(name, '1')),
      workloadOf('web'),
      workloadOf('api'),
      workloadOf('db', { kind: 'StatefulSet', annotations: RESTARTS }),
    );
    await shop.isWhole(6);
    assert.ok(shop.pods().every(isPinned));
    const bounded = () =>
      shop.run('get', 'replicasets', '-l', 'fleetreload.dev/bound', '-o', 'name');
    await shop.run('set', 'env', 'deployment/api', 'RELEASE=2');
    await shop.wait(
      'the release is held',
      async () => shop.status('deployment-api').wave === 1 && (await bounded()) !== '',
    );
    // The old pod stays detached until its successor has been Ready for this long.
    await shop.run('patch', 'deployment/web', '-p', '{"spec":{"minReadySeconds":5}}');
    await shop.apply(configOf('web', '2'));
    await shop.wait('a pod is detached', () =>
      shop
        .pods()
        .some(({ metadata }) => metadata.labels?.['pod-template-hash']?.startsWith('detached-')),
    );

    await shop.protect('-');
    await shop.setClass(QUICK);
    await shop.hasPolicies('');
    await shop.isWhole(6);
    assert.ok(!shop.pods().some(isPinned));
    assert.equal(await bounded(), '');
    assert.equal(
      await shop.run('get', 'configmaps', '-l', 'fleetreload.dev/copy', '-o', 'name'),
      '',
    );
  },
);

story(
  'a written policy waits for the label, and can leave after the label is removed',
  async (stage) => {
    const shop = await createShop(stage);
    const spec = { targets: { workload: { kind: 'Deployment', name: 'web' } }, ...QUICK };
    const policy = { apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'mine' }, spec };
    const asksForLabel = () =>
      shop.wait('the status has the command', () =>
        /protect=manual/.test(shop.status('mine').message ?? ''),
      );
    await shop.apply(policy, configOf('web', '1'), workloadOf('other', { replicas: 0 }));
    await asksForLabel();
    await shop.protect('=manual');
    await shop.apply(workloadOf('web'));
    await shop.isWhole(2);
    assert.ok(shop.pods().every(isPinned));
    await shop.hasPolicies('mine');

    await shop.protect('-');
    await asksForLabel();
    await shop.apply(configOf('web', '2'));
    const left = await plugin(['leave', 'mine', '-n', stage.namespace], { maxMs: 180_000 });
    assert.match(left.stderr, /^(waiting for mine to leave \(for \d+s\)\n?)*$/);
    await shop.isWhole(2);
    assert.equal(await shop.versions(), '2,2');
  },
);

story(
  "a binding class wins over a workload's choice, and holds an older policy that differs",
  async (stage) => {
    const { namespace } = stage;
    const shop = await createShop(stage);
    const spec = {
      targets: { selector: { matchLabels: { app: 'other' } } },
      className: namespace,
      ...QUICK,
    };
    await shop.protect();
    await shop.apply(
      { apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'mine' }, spec },
      configOf('web', '1'),
      workloadOf('web', { replicas: 0, annotations: { 'fleetreload.dev/class': 'default' } }),
    );
    await shop.hasPolicies('deployment-web,mine');
    await shop.run('label', 'namespace', namespace, `fleetreload.dev/binding-class=${namespace}`);
    await shop.run('wait', 'rp/deployment-web', `--for=jsonpath={.spec.className}=${namespace}`);
    await shop.wait('the older policy is held', () =>
      /remove spec.waves/i.test(shop.status('mine').message ?? ''),
    );
    await shop.wait(
      'the generated policy is not',
      () => shop.status().observedGeneration === 2 && shop.status().phase === 'Healthy',
    );
  },
);

story('a refused edit reaches no more pods when the label is removed', async (stage) => {
  const shop = await createProtectedWeb(stage);
  await shop.apply(configOf('web', 'bad'));
  await shop.wait('the edit is rolled back', () => shop.status().outcome === 'RolledBack');
  await shop.wait('the failed pod has a successor', () => shop.seen.size === 4);
  await shop.isWhole(2);
  const before = shop.seen.size;
  await shop.protect('-');
  await shop.run(
    'wait',
    'rp/deployment-web',
    '--for=jsonpath={.status.observedGeneration}=2',
    '--timeout=60s',
  );
  assert.equal(await shop.versions(), '1,1');
  assert.equal(shop.seen.size, before);
  await shop.apply(configOf('web', '2'));
  await shop.hasPolicies('');
  await shop.isWhole(2);
  assert.equal(await shop.versions(), '2,2');
});

story(
  'a policy that a person writes takes over without a restart, and the generated one comes back after it',
  async (stage) => {
    const shop = await createProtectedWeb(stage);
    const spec = { targets: { selector: { matchLabels: { app: 'shop' } } }, ...QUICK };
    await shop.apply({ apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'mine' }, spec });
    await shop.hasPolicies('mine');
    await shop.wait('it is healthy', () => shop.status('mine').phase === 'Healthy');
    assert.equal(shop.seen.size, 2);
    // The edit falls between the two policies.
    await Promise.all([shop.run('delete', 'rp/mine'), shop.apply(configOf('web', '2'))]);
    await shop.hasPolicies('deployment-web');
    await shop.wait('all pods have the edit', async () => (await shop.versions()) === '2,2');
  },
);

story(
  'a missing class holds edits, and a class that only observes sets the pods free',
  async (stage) => {
    const shop = await createProtectedWeb(stage);
    await shop.run('annotate', 'deployment/web', 'fleetreload.dev/class=typo');
    await shop.wait(
      'the policy says so',
      () => shop.status().message?.includes('there is no ReloadClass typo') === true,
    );
    await shop.apply(configOf('web', '2'));
    const edited = await shop.run(
      'get',
      'configmap/web',
      '-o',
      'jsonpath={.metadata.resourceVersion}',
    );
    await shop.wait(
      'the edit is seen',
      () => shop.status().observedSources?.[0]?.resourceVersion === edited,
    );
    assert.equal(shop.status().phase, 'Paused');
    assert.equal(await shop.versions(), '1,1');
    await shop.run('annotate', 'deployment/web', 'fleetreload.dev/class-');
    await shop.wait('all pods have the edit', async () => (await shop.versions()) === '2,2');

    await shop.setClass({ ...QUICK, mode: 'Observe' });
    await shop.wait(
      'no pod is pinned',
      () => shop.pods().length === 2 && !shop.pods().some(isPinned),
    );
    await shop.wait(
      'the policy observes',
      async () =>
        (await shop.run('get', 'rp', '-o', 'jsonpath={.items[*].metadata.generation}')) === '1',
    );
  },
);

story(
  'a workload takes its policy and its history with it, and a new one of that name starts on the new config',
  async (stage) => {
    const shop = await createProtectedWeb(stage);
    await shop.apply(configOf('web', '2'));
    await shop.wait(
      'the edit has succeeded',
      async () => shop.status().outcome === 'Succeeded' && (await shop.versions()) === '2,2',
    );
    await shop.run('delete', 'deployment/web');
    await shop.wait(
      'all is gone',
      async () => (await shop.run('get', 'rp,reloads,pods', '-o', 'name')) === '',
    );
    await shop.apply(configOf('web', '3'), workloadOf('web'));
    await shop.isWhole(2);
    assert.equal(await shop.versions(), '3,3');
  },
);

story('an edit restarts no workload that a restart would harm', async (stage) => {
  const shop = await createShop(stage);
  const fragile = [
    workloadOf('web', { kind: 'StatefulSet', more: { updateStrategy: { type: 'OnDelete' } } }),
    workloadOf('web', { kind: 'StatefulSet', replicas: 1 }),
    workloadOf('web', { replicas: 1, more: { strategy: { type: 'Recreate' } } }),
    workloadOf('web', { kind: 'DaemonSet', more: { replicas: undefined } }),
  ].map((workload, i) => ({ ...workload, metadata: { name: `fragile${i}` } }));
  await shop.protect();
  await shop.apply(configOf('web', '1'), workloadOf('web'), ...fragile);
  await shop.isWhole(7);
  const fragilePods = () =>
    shop.pods().filter(({ metadata }) => metadata.name.startsWith('fragile'));
  const uids = () => new Set(fragilePods().map(({ metadata }) => metadata.uid));
  const before = uids();

  await shop.apply(configOf('web', '2'));
  await shop.wait('the neighbour has the edit', () => shop.status().outcome === 'Succeeded');
  assert.deepEqual(uids(), before);
  for (const { kind, metadata } of fragile) {
    const status = shop.status(`${kind.toLowerCase()}-${metadata.name}`);
    assert.deepEqual([status.phase, status.reasons?.[0]?.reason], ['Paused', 'RestartNeeded']);
  }
});

story(
  'a StatefulSet waits for its next start at any size, and is restarted once it asks',
  async (stage) => {
    const shop = await createShop(stage);
    const waitForProtection = (reason: string) =>
      shop.wait(reason, () => protectionOf(shop.status('statefulset-web')) === reason);
    const waitForVersions = (versions: string) =>
      shop.wait(`the pods run ${versions}`, async () => (await shop.versions()) === versions);
    await shop.protect();
    await shop.apply(configOf('web', '1'), workloadOf('web', { kind: 'StatefulSet' }));
    await shop.isWhole(2);

    await shop.run('scale', 'statefulset/web', '--replicas=1');
    await shop.apply(configOf('web', '2'));
    await shop.wait('the status has the command', () =>
      /kubectl delete pod web-0/.test(shop.status('statefulset-web').message ?? ''),
    );
    await waitForVersions('1');
    await shop.run('delete', 'pod', 'web-0');
    await waitForVersions('2');
    await shop.wait(
      'the edit passes',
      () => shop.status('statefulset-web').outcome === 'Succeeded',
    );

    await shop.run('scale', 'statefulset/web', '--replicas=2');
    await waitForVersions('2,2');
    assert.equal(shop.seen.size, 4, 'no pod was replaced for a change of size');
    await shop.apply(configOf('web', '3'));
    await shop.wait(
      'the edit waits',
      () => shop.status('statefulset-web').reasons?.[0]?.reason === 'RestartNeeded',
    );
    assert.equal(shop.seen.size, 4, 'no pod was replaced for the edit');
    await shop.run('annotate', 'statefulset/web', 'fleetreload.dev/delivery=Restart');
    await waitForVersions('3,3');
    await waitForProtection('Protected');
  },
);

story(
  'a budget that allows no eviction does not keep an only replica running twice',
  async (stage) => {
    const shop = await createShop(stage);
    await shop.protect();
    await shop.apply(configOf('web', '1'), workloadOf('web', { replicas: 1 }), {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'web' },
      spec: { maxUnavailable: 0, selector: { matchLabels: { app: 'shop' } } },
    });
    await shop.isWhole(1);
    await shop.apply(configOf('web', '2'));
    await shop.wait('only the new pod is left', async () => (await shop.versions()) === '2');
  },
);
