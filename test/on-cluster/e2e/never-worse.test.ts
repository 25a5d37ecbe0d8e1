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
import { ask, createStartingFleet, type StartingFleet } from '../../support/starting-fleet.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const inNamespace = ({ namespace }: StartingFleet, ...args: string[]) =>
  kubectl([...args, '-n', namespace]);
const copies = async (fleet: StartingFleet) =>
  (
    await inNamespace(
      fleet,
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
const waitUntilAllServe = (fleet: StartingFleet, replicas: number, text: string) =>
  until(
    `all pods say ${text}`,
    async () => (await fleet.responses()).join() === Array(replicas).fill(text).join(),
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
    const fleet = await createStartingFleet(namespace, { replicas: 1 }, cluster);
    await inNamespace(
      fleet,
      'label',
      'configmap',
      'web-config',
      'team=shop',
      'grafana_dashboard=1',
      'app.kubernetes.io/instance=shop',
    );
    await fleet.edit('2');
    await fleet.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    const labelled = async (selector: string) =>
      (await inNamespace(fleet, 'get', 'configmaps', '-l', selector, '-o', 'name')).trim();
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
    const fleet = await createStartingFleet(namespace, { replicas: 1, smallest: true }, cluster);
    const [copy = ''] = await copies(fleet);
    await inNamespace(fleet, 'delete', copy);
    await until('the copy is back', async () => (await copies(fleet)).includes(copy));

    await inNamespace(fleet, 'create', 'quota', 'few', '--hard=count/configmaps=1');
    await until(
      'the quota counts',
      async () =>
        (await inNamespace(fleet, 'get', 'quota', 'few', '-o', 'jsonpath={.status.used}')) !== '',
    );
    await inNamespace(fleet, 'delete', copy);
    await fleet.until('the status says so', ({ message }) =>
      /web-config itself, and are not protected: .*quota/.test(message ?? ''),
    );
    await inNamespace(fleet, 'scale', 'deployment/web', '--replicas=2');
    await fleet.waitForReadyPods(2);
  },
);

story(
  'a restore with another digest key keeps the refused edit from all pods, and replaces none',
  async ({ namespace, cluster }) => {
    const fleet = await createStartingFleet(namespace, { replicas: 2, smallest: true }, cluster);
    await fleet.edit('bad');
    await fleet.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
    await fleet.waitForReadyPods(2);
    const kinds = 'configmaps,pods,replicasets,deployments,reloadpolicies';
    const backup = await inNamespace(fleet, 'get', kinds, '-o', 'json');
    await inNamespace(
      fleet,
      'delete',
      'reloadpolicies,deployments,reloads',
      '--all',
      '--cascade=foreground',
    );
    await inNamespace(fleet, 'delete', 'configmaps', '--all');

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
    await fleet.until('the refusal is known', ({ message }) =>
      /refused before the policy was restored/.test(message ?? ''),
    );
    await inNamespace(fleet, 'scale', 'deployment/web', '--replicas=3');
    await waitUntilAllServe(fleet, 3, '1 1 1');
    const names = fleet.pods().map(({ metadata }) => metadata.name);
    for (const { kind, metadata } of items)
      if (kind === 'Pod') assert.ok(names.includes(metadata.name), `${metadata.name} was replaced`);
  },
);

story(
  'an app that is deleted and made again with newer config starts on that config',
  async ({ namespace, cluster }) => {
    const fleet = await createStartingFleet(namespace, { replicas: 1 }, cluster);
    const specOf = async (object: string) => {
      const {
        metadata: _,
        status: __,
        ...rest
      } = JSON.parse(await inNamespace(fleet, 'get', object, '-o', 'json')) as Record<
        string,
        object
      >;
      return { ...rest, metadata: { name: 'web' } };
    };
    const [policy, deployment] = [await specOf('reloadpolicy/web'), await specOf('deployment/web')];
    await inNamespace(
      fleet,
      'delete',
      'reloadpolicy/web',
      'deployment/web',
      'configmap/web-config',
      '--cascade=foreground',
    );
    await fleet.edit('2');
    await fleet.apply(policy);
    await fleet.until(
      'the new policy has a stable revision',
      ({ stableRevision }) => stableRevision !== undefined,
    );
    await fleet.apply(deployment);
    await waitUntilAllServe(fleet, 1, '2 2 2');
    assert.equal(fleet.seen().size, 2, 'no pod started on the config of the deleted app');
  },
);

story(
  'pods that served on their pin keep it when they crash, so that a revert reaches them',
  async ({ namespace, cluster }) => {
    // With config 2, the app runs until it gets a request for /peak, and then crashes at every
    // start.
    const script = `const check = () => config === '2' && fs.existsSync('/data/peak') && process.exit(137); check();
    http.createServer(({ url }, response) => { if (url === '/peak') fs.writeFileSync('/data/peak', ''); response.end(config, check); }).listen(8080);`;
    const data = { name: 'data', emptyDir: {} };
    const fleet = await createStartingFleet(
      namespace,
      { replicas: 2, workload: workloadRunning(script, [data]) },
      cluster,
    );
    await fleet.edit('2');
    await fleet.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    await fleet.waitForReadyPods(2);
    for (const { status } of fleet.pods()) await ask(`http://${status?.podIP}:8080/peak`);
    const hasCrashedOften = () =>
      fleet.pods().some(({ status }) => (status?.containerStatuses?.[0]?.restartCount ?? 0) >= 3);
    await until('a pod has crashed at each start', hasCrashedOften, 120_000);
    await fleet.edit('1');
    await waitUntilAllServe(fleet, 2, '1');
    for (const pod of fleet.seen().values())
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
    const fleet = await createStartingFleet(
      namespace,
      { replicas: 1, secret, policy, workload: workloadRunning(script, [volume]) },
      cluster,
    );
    assert.match(JSON.stringify(fleet.pods()[0]), /"web-config-[0-9a-f]{16}".*"secretName":"own"/);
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
    const fleet = await createStartingFleet(
      namespace,
      { replicas: 2, policy: { gates }, workload: workloadRunning(CLOSED_PORT) },
      cluster,
    );
    await fleet.edit('2');
    await fleet.until(
      'it is held',
      ({ phase, message }) =>
        phase === 'Paused' && /the pods cannot be reached/.test(message ?? ''),
    );
  },
);

story("a sidecar asks a gate in the operator's place", async ({ namespace, cluster }) => {
  const policy = { gates, handle: { http: { port: 9090, path: '/reload' } } };
  const fleet = await createStartingFleet(
    namespace,
    { replicas: 2, policy, workload: workloadRunning(CLOSED_PORT) },
    cluster,
  );
  await fleet.edit('2');
  await fleet.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
});

story(
  'where a quota leaves no room for our objects, pods start without the sidecar',
  async ({ namespace, cluster }) => {
    const fleet = await createStartingFleet(namespace, { replicas: 1, filesAlone: true }, cluster);
    await inNamespace(fleet, 'delete', 'reloadpolicy/web');
    await inNamespace(fleet, 'create', 'quota', 'few', '--hard=count/configmaps=1');
    await until(
      'the quota counts',
      async () =>
        (await inNamespace(fleet, 'get', 'quota', 'few', '-o', 'jsonpath={.status.used}')) !== '',
    );
    const spec = {
      sources: [{ configMap: { name: 'web-config' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { http: { port: 8080, path: '/reload' } },
    };
    await inNamespace(fleet, 'scale', 'deployment/web', '--replicas=0');
    await fleet.waitForReadyPods(0);
    await fleet.apply({
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'web' },
      spec,
    });
    await fleet.until('the status says so', ({ message }) =>
      /are not protected: .*fleetreload-ca.*quota/.test(message ?? ''),
    );
    await inNamespace(fleet, 'scale', 'deployment/web', '--replicas=1');
    await fleet.waitForReadyPods(1);
  },
);

story(
  "an undone change does not come back with a colleague's edit, until somebody approves it",
  async ({ namespace, cluster }) => {
    const fleet = await createStartingFleet(namespace, { replicas: 1 }, cluster);
    const revision = fleet.status().stableRevision;
    await fleet.edit('2');
    await fleet.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    await createRequest(fleet, { action: 'Undo', revision, reason: 'it is slow' });
    await fleet.until('it is undone', ({ stableRevision }) => stableRevision === revision);
    const awaitsApproval = ({ message = '' }) =>
      /approval.*undone: ConfigMap web-config, key version \+"2" -"1"/.test(message);

    await inNamespace(fleet, 'set', 'env', 'deployment/web', 'RELEASE=2');
    await fleet.until('the new template waits', awaitsApproval);
    const { rollout = 0 } = fleet.status();
    await inNamespace(fleet, 'patch', 'configmap/web-config', '-p', '{"data":{"greeting":"hi"}}');
    await fleet.until(
      'the edit waits',
      (status) => status.rollout === rollout + 1 && awaitsApproval(status),
    );
    await waitUntilAllServe(fleet, 1, '1 1 1');
    await createRequest(fleet, { action: 'Approve', rollout: rollout + 1, wave: 1 });
    await waitUntilAllServe(fleet, 1, '2 2 2 hi');
  },
);
