/**
 * Regression tests for the promise that an app is never worse off with the operator than without
 * it.
 *
 * The test app responds with the config version that it read from a volume, a subPath mount and a
 * variable, such as `1 1 1`. It exits on the version `bad`.
 */

import assert from 'node:assert/strict';
import { KEY_ANNOTATION } from '../../../lib/sources/revisions.ts';
import { SOME_CPU } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { createRequest } from '../../support/requests.ts';
import {
  ask,
  createStartingWorkload,
  type StartingWorkload,
} from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const inNamespace = ({ namespace }: StartingWorkload, ...args: string[]) =>
  kubectl([...args, '-n', namespace]);
const copies = async (testApp: StartingWorkload) =>
  (
    await inNamespace(
      testApp,
      'get',
      'configmaps',
      '-l',
      'fleetreload.dev/copy=revision',
      '-o',
      'name',
    )
  )
    .split('\n')
    .filter(Boolean);
const waitUntilAllServe = (testApp: StartingWorkload, replicas: number, text: string) =>
  until(
    `all pods say ${text}`,
    async () => (await testApp.responses()).join() === Array(replicas).fill(text).join(),
    120_000,
  );

/**
 * A Deployment spec whose app is `script`. The script can use `fs`, `http`, and `config`, which
 * holds the content of /config/version.
 */
function workloadRunning(
  script: string,
  volumes: readonly { readonly name: string }[] = [],
): object {
  const start = `const fs = require('fs'), http = require('http'); let config = fs.readFileSync('/config/version', 'utf8');`;
  const all = [{ name: 'config', configMap: { name: 'web-config' } }, ...volumes];
  const app = {
    name: 'app',
    image: 'localhost/node:24',
    command: ['node', '-e', start + script],
    resources: SOME_CPU,
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, failureThreshold: 1 },
    volumeMounts: all.map(({ name }) => ({ name, mountPath: `/${name}` })),
  };
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 65532,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext,
    containers: [app],
    volumes: all,
  };
  return {
    template: { metadata: { labels: { app: 'web' } }, spec },
  };
}

story(
  'a copy has the labels of its source, but none by which a tool would prune or load it',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 1 }, cluster);
    await inNamespace(
      testApp,
      'label',
      'configmap',
      'web-config',
      'team=shop',
      'grafana_dashboard=1',
      'app.kubernetes.io/instance=shop',
    );
    await testApp.edit('2');
    await testApp.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    const labelled = async (selector: string) =>
      (await inNamespace(testApp, 'get', 'configmaps', '-l', selector, '-o', 'name')).trim();
    await until('the copies have the team', async () =>
      /config-[0-9a-f]{16}/.test(await labelled('team=shop')),
    );
    for (const label of ['grafana_dashboard', 'app.kubernetes.io/instance'])
      assert.equal(await labelled(label), 'configmap/web-config');
  },
);

story(
  'a deleted copy is stored again, and where a quota refuses that, new pods start on the ConfigMap',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 1, smallest: true },
      cluster,
    );
    const [copy = ''] = await copies(testApp);
    await inNamespace(testApp, 'delete', copy);
    await until('the copy is back', async () => (await copies(testApp)).includes(copy));

    await inNamespace(testApp, 'create', 'quota', 'few', '--hard=count/configmaps=1');
    await until(
      'the quota counts',
      async () =>
        (await inNamespace(testApp, 'get', 'quota', 'few', '-o', 'jsonpath={.status.used}')) !== '',
    );
    await inNamespace(testApp, 'delete', copy);
    await testApp.until('the status says so', ({ message }) =>
      /web-config itself, and are not protected: .*quota/.test(message ?? ''),
    );
    await inNamespace(testApp, 'scale', 'deployment/web', '--replicas=2');
    await testApp.waitForReadyPods(2);
  },
);

story(
  'a restore with another digest key keeps the refused edit from all pods, and replaces none',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 2, smallest: true },
      cluster,
    );
    await testApp.edit('bad');
    await testApp.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
    await testApp.waitForReadyPods(2);
    const kinds = 'configmaps,pods,replicasets,deployments,reloadpolicies';
    const backup = await inNamespace(testApp, 'get', kinds, '-o', 'json');
    await inNamespace(
      testApp,
      'delete',
      'reloadpolicies,deployments,reloads',
      '--all',
      '--cascade=foreground',
    );
    await inNamespace(testApp, 'delete', 'configmaps', '--all');

    // Another key gives the same content other digests. A backup tool drops the status, the uids
    // and the owners.
    const withOtherKey = backup.replaceAll(
      new RegExp(`(?<="${KEY_ANNOTATION}": ")\\w+`, 'g'),
      'ffffffff',
    );
    const renamed = withOtherKey.replaceAll(/\b[0-9a-f]{16}\b/g, (digest) =>
      digest.split('').toReversed().join(''),
    );
    type Item = {
      kind: string;
      spec?: object;
      metadata: { name: string; labels?: object; annotations?: object; deletionTimestamp?: string };
    };
    const items = (JSON.parse(renamed) as { items: Item[] }).items
      .filter(
        ({ metadata }) =>
          metadata.deletionTimestamp === undefined &&
          !/^(kube-root-ca|fleetreload-ca)/.test(metadata.name),
      )
      .map(({ metadata: { name, labels, annotations }, ...item }) => ({
        ...item,
        status: undefined,
        metadata: { name, labels, annotations },
      }));
    await kubectl(
      ['create', '-n', namespace, '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
    await testApp.until('the refusal is known', ({ message }) =>
      /refused before the policy was restored/.test(message ?? ''),
    );
    await inNamespace(testApp, 'scale', 'deployment/web', '--replicas=3');
    await waitUntilAllServe(testApp, 3, '1 1 1');
    const names = testApp.pods().map(({ metadata }) => metadata.name);
    for (const { kind, metadata } of items)
      if (kind === 'Pod') assert.ok(names.includes(metadata.name), `${metadata.name} was replaced`);
  },
);

story(
  'an app that is deleted and made again with newer config starts on that config',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 1 }, cluster);
    const specOf = async (object: string) => {
      const {
        metadata: _,
        status: __,
        ...rest
      } = JSON.parse(await inNamespace(testApp, 'get', object, '-o', 'json')) as Record<
        string,
        object
      >;
      return { ...rest, metadata: { name: 'web' } };
    };
    const [policy, deployment] = [await specOf('reloadpolicy/web'), await specOf('deployment/web')];
    await inNamespace(
      testApp,
      'delete',
      'reloadpolicy/web',
      'deployment/web',
      'configmap/web-config',
      '--cascade=foreground',
    );
    await testApp.edit('2');
    await testApp.apply(policy);
    await testApp.until(
      'the new policy has a stable revision',
      ({ stableRevision }) => stableRevision !== undefined,
    );
    await testApp.apply(deployment);
    await waitUntilAllServe(testApp, 1, '2 2 2');
    assert.equal(testApp.seen().size, 2, 'no pod started on the config of the deleted app');
  },
);

story(
  'pods that served on their pin keep it when they crash, so that a revert reaches them',
  async ({ namespace, cluster }) => {
    // With config 2, the app runs until it gets a request for /peak, and then crashes at every
    // start.
    const script = `const check = () => config === '2' && fs.existsSync('/data/peak') && process.exit(137); check();
    http.createServer(({ url }, response) => { if (url === '/peak') fs.writeFileSync('/data/peak', ''); response.end(config, check); }).listen(8080);`;
    const data = { name: 'data', emptyDir: { medium: 'Memory' } };
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 2, workload: workloadRunning(script, [data]) },
      cluster,
    );
    await testApp.edit('2');
    await testApp.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    await testApp.waitForReadyPods(2);
    for (const { status } of testApp.pods()) await ask(`http://${status?.podIP}:8080/peak`);
    const hasCrashedOften = () =>
      testApp.pods().some(({ status }) => (status?.containerStatuses?.[0]?.restartCount ?? 0) >= 3);
    await until('a pod has crashed at each start', hasCrashedOften, 120_000);
    await testApp.edit('1');
    await waitUntilAllServe(testApp, 2, '1');
    for (const pod of testApp.seen().values())
      assert.match(JSON.stringify(pod), /"web-config-[0-9a-f]{16}"/);
  },
);

story(
  'an app that fills its own empty Secret sees what it writes: its first pods read the Secret itself',
  async ({ namespace, cluster }) => {
    const script = `http.createServer((_, response) => response.end(config)).listen(8080);`;
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'own' } };
    const volume = { name: 'own', secret: { secretName: 'own' } };
    const policy = {
      sources: [{ configMap: { name: 'web-config' } }, { secret: { name: 'own' } }],
    };
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 1, secret, policy, workload: workloadRunning(script, [volume]) },
      cluster,
    );
    assert.match(
      JSON.stringify(testApp.pods()[0]),
      /"web-config-[0-9a-f]{16}".*"secretName":"own"/,
    );
  },
);

/** An app whose port 9090 accepts only local connections, as behind a strict service mesh. */
const CLOSED_PORT = `http.createServer((_, response) => response.end(config)).listen(8080);
  http.createServer(({ url }, response) => { if (url === '/reload') config = fs.readFileSync('/config/version', 'utf8'); response.end(); })
    .on('connection', (socket) => /127\\.0\\.0\\.1$|^::1$/.test(socket.remoteAddress) || socket.resetAndDestroy()).listen(9090);`;
const gates = {
  http: [{ name: 'health', port: 9090, path: '/healthz', interval: '1s', failures: 1 }],
};

story(
  'a gate that cannot reach any pod holds the edit, and says so',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 2, policy: { gates }, workload: workloadRunning(CLOSED_PORT) },
      cluster,
    );
    await testApp.edit('2');
    await testApp.until(
      'it is held',
      ({ phase, message }) =>
        phase === 'Paused' && /the pods cannot be reached/.test(message ?? ''),
    );
  },
);

story("a sidecar asks a gate in the operator's place", async ({ namespace, cluster }) => {
  const policy = { gates, handle: { http: { port: 9090, path: '/reload' } } };
  const testApp = await createStartingWorkload(
    namespace,
    { replicas: 2, policy, workload: workloadRunning(CLOSED_PORT) },
    cluster,
  );
  await testApp.edit('2');
  await testApp.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
});

story(
  'where a quota leaves no room for our objects, pods start without the sidecar',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 1, filesAlone: true },
      cluster,
    );
    await inNamespace(testApp, 'delete', 'reloadpolicy/web');
    await inNamespace(testApp, 'create', 'quota', 'few', '--hard=count/configmaps=1');
    await until(
      'the quota counts',
      async () =>
        (await inNamespace(testApp, 'get', 'quota', 'few', '-o', 'jsonpath={.status.used}')) !== '',
    );
    const spec = {
      sources: [{ configMap: { name: 'web-config' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { http: { port: 8080, path: '/reload' } },
    };
    await inNamespace(testApp, 'scale', 'deployment/web', '--replicas=0');
    await testApp.waitForReadyPods(0);
    await testApp.apply({
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'web' },
      spec,
    });
    await testApp.until('the status says so', ({ message }) =>
      /are not protected: .*fleetreload-ca.*quota/.test(message ?? ''),
    );
    await inNamespace(testApp, 'scale', 'deployment/web', '--replicas=1');
    await testApp.waitForReadyPods(1);
  },
);

story(
  "an undone change does not come back with a colleague's edit, until somebody approves it",
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 1 }, cluster);
    const revision = testApp.status().stableRevision;
    await testApp.edit('2');
    await testApp.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    await createRequest(testApp, { action: 'Undo', revision, reason: 'it is slow' });
    await testApp.until('it is undone', ({ stableRevision }) => stableRevision === revision);
    const awaitsApproval = ({ message = '' }) =>
      /approval.*undone: ConfigMap web-config, key version \+"2" -"1"/.test(message);

    await inNamespace(testApp, 'set', 'env', 'deployment/web', 'RELEASE=2');
    await testApp.until('the new template waits', awaitsApproval);
    const { rollout = 0 } = testApp.status();
    await inNamespace(testApp, 'patch', 'configmap/web-config', '-p', '{"data":{"greeting":"hi"}}');
    await testApp.until(
      'the edit waits',
      (status) => status.rollout === rollout + 1 && awaitsApproval(status),
    );
    await waitUntilAllServe(testApp, 1, '1 1 1');
    await createRequest(testApp, { action: 'Approve', rollout: rollout + 1, wave: 1 });
    await waitUntilAllServe(testApp, 1, '2 2 2 hi');
  },
);
