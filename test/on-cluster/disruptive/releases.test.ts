/**
 * Tests held releases while the operator, the webhook or the whole chart is down. The DaemonSet
 * story is here because it adds nodes. `v2 1` is a pod with app version v2 and config 1.
 *
 * `testApp.comesTo` waits until the pods give exactly these responses. `testApp.started()` counts
 * all pods ever created, including those of the install (two by default). With `APPROVAL`, the
 * second wave needs an approval. `ORDERS` has a gate that fails on the config `wrong`.
 */

import assert from 'node:assert/strict';
import { digestTemplate } from '../../../lib/workloads/template-digests.ts';
import type { Cluster } from '../../support/cluster.ts';
import { isReady, type Pod } from '../../support/containers.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import {
  APPROVAL,
  all,
  createReleasedWorkload,
  ORDERS,
  type ReleasedWorkload,
} from '../../support/released-workload.ts';
import { stays } from '../../support/stays.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

async function stop(program: 'fleet-reload' | 'fleet-reload-webhook'): Promise<void> {
  await kubectl(['scale', '-n', SYSTEM, `deployment/${program}`, '--replicas=0']);
  await kubectl([
    'wait',
    '--for=delete',
    'pod',
    '-n',
    SYSTEM,
    '-l',
    `app.kubernetes.io/name=${program}`,
    '--timeout=60s',
  ]);
}

async function aRefusedCluster(namespace: string, cluster: Cluster): Promise<ReleasedWorkload> {
  const testApp = await createReleasedWorkload('restart', namespace, { policy: ORDERS }, cluster);
  await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
  await testApp.isRefused(...all(2, 'v1 1'));
  return testApp;
}

/** Asserts that no pod starts. The annotation wakes the controller, which is otherwise idle. */
async function staysHeld(testApp: ReleasedWorkload, workload = 'deployment/web'): Promise<void> {
  const started = testApp.started();
  await testApp.kubectl('annotate', '--overwrite', workload, `example.com/touched=${Date.now()}`);
  await stays('no pod is started', () => testApp.started() === started, 8_000);
}

story(
  'the leader is killed while a wave waits: the next one goes on',
  async ({ namespace, cluster, operator }) => {
    const testApp = await createReleasedWorkload(
      'restart',
      namespace,
      { policy: APPROVAL },
      cluster,
    );
    await testApp.upgrade({ version: 'v2', config: '2' }, { wait: false });
    await testApp.awaitsApproval();
    operator.killLeader();
    await staysHeld(testApp);
    await testApp.approve();
    await testApp.comesTo(...all(2, 'v2 2'));
    assert.deepEqual([testApp.started(), testApp.fewestReady()], [4, 2]);
  },
);

story(
  'without a leader, a refused template stays refused, but a fix and a scale from zero go through',
  async ({ namespace, cluster }) => {
    const [fixed, scaled] = await Promise.all([
      aRefusedCluster(namespace, cluster),
      aRefusedCluster(`${namespace}-zero`, cluster),
    ]);
    await stop('fleet-reload');
    await staysHeld(fixed);
    await fixed.upgrade({ version: 'v3', config: '1' });
    await fixed.comesTo(...all(2, 'v3 1'));
    await staysHeld(scaled);
    await scaled.comesTo(...all(2, 'v1 1'));
    await scaled.scale(0);
    await scaled.comesTo();
    await scaled.scale(2);
    await scaled.comesTo(...all(2, 'v2 1'));
  },
);

story(
  'without a leader, a StatefulSet that is awaiting approval keeps its pods, and a scale-down does not end that',
  async ({ namespace, cluster }) => {
    const testApp = await createReleasedWorkload(
      'restart',
      namespace,
      { values: { kind: 'StatefulSet', replicas: 3 }, policy: APPROVAL },
      cluster,
    );
    await testApp.upgrade({ version: 'v2', config: '2' }, { wait: false });
    await testApp.awaitsApproval();
    await stop('fleet-reload');
    await testApp.kubectl('label', 'pod', 'web-0', 'example.com/touched=true');
    await stays('no pod is started', () => testApp.started() === 4, 8_000);
    await testApp.kubectl('scale', 'statefulset/web', '--replicas=2');
    await until('two pods are left', () => testApp.pods().length === 2, 120_000);
    await staysHeld(testApp, 'statefulset/web');
    assert.equal(testApp.started(), 4);
  },
);

story(
  'with the webhook down, a refused template stays refused, and a healthy rollout continues',
  async ({ namespace, cluster }) => {
    const waves = [{ upTo: 1, bake: '1h' }, { upTo: '100%' }];
    const [refused, baking] = await Promise.all([
      aRefusedCluster(namespace, cluster),
      createReleasedWorkload('restart', `${namespace}-bakes`, { policy: { waves } }, cluster),
    ]);
    await baking.upgrade({ version: 'v2', config: '2' }, { wait: false });
    await until('the canary serves', async () => (await baking.count('v2 2')) === 1, 180_000);
    await stop('fleet-reload-webhook');
    await staysHeld(refused);
    await baking.comesTo(...all(2, 'v2 2'));
    await refused.upgrade({ version: 'v3', config: '3' });
    await refused.comesTo(...all(2, 'v3 3'));
  },
);

story(
  'the chart is uninstalled while a template is refused: Kubernetes goes on alone',
  async ({ namespace, cluster }) => {
    const testApp = await aRefusedCluster(namespace, cluster);
    for (const args of [['leave', 'web', '-n', namespace], ['uninstall']]) {
      const { stdout, stderr } = await plugin(args);
      assert.match(
        stdout + stderr,
        /undo the release first, since Deployment web would roll out web-\w+, which failed/,
        args[0],
      );
    }
    await onCluster('helm', 'uninstall', 'fleet-reload', '-n', SYSTEM, '--wait');
    await testApp.scale(3);
    await testApp.comesTo(...all(3, 'v2 wrong'));
  },
);

story(
  "a DaemonSet waits at the wave's edge, also with a tainted node, and still leaves a node that no longer fits",
  async ({ namespace, cluster, t }) => {
    const nodes = [1, 2, 3, 4].map((n) => `${namespace}-${n}`);
    t.after(await runMadeUpNodes(cluster, namespace, nodes));
    const testApp = await createReleasedWorkload(
      'restart',
      namespace,
      { values: { kind: 'DaemonSet' }, policy: APPROVAL },
      cluster,
    );
    const versions = () =>
      testApp
        .pods()
        .map((pod) =>
          isReady(pod) ? pod.metadata.labels?.['pod-template-generation'] : 'not Ready',
        );
    const comesTo = (...wanted: readonly string[]) =>
      until(
        `the pods have the templates ${wanted.join()}`,
        () => versions().map(String).toSorted().join() === wanted.join(),
        120_000,
      );
    await comesTo(...all(4, '1'));
    await testApp.upgrade({ version: 'v2', config: '2' }, { wait: false });
    await testApp.awaitsApproval();
    await staysHeld(testApp, 'daemonset/web');
    await comesTo('1', '1', '1', '2');
    // Without a leader, the webhook recognizes the held template by this digest.
    const template = await testApp.kubectl(
      'get',
      'daemonset/web',
      '-o',
      'jsonpath={.spec.template}',
    );
    assert.equal(
      testApp.status().memory?.holds?.[0]?.template,
      digestTemplate(JSON.parse(template)),
    );
    const old = testApp
      .pods()
      .find(({ metadata }) => metadata.labels?.['pod-template-generation'] === '1');
    const node = await testApp.kubectl(
      'get',
      'pod',
      old?.metadata.name ?? '',
      '-o',
      'jsonpath={.spec.nodeName}',
    );
    // The DaemonSet wants one pod less, but keeps all four.
    await kubectl(['taint', 'node', node, 'leaving=soon:NoSchedule']);
    await testApp.kubectl('wait', 'daemonset/web', '--for=jsonpath={.status.numberMisscheduled}=1');
    await staysHeld(testApp, 'daemonset/web');
    await comesTo('1', '1', '1', '2');
    await kubectl(['label', 'node', node, 'made-up-']);
    await comesTo('1', '1', '2');
    await staysHeld(testApp, 'daemonset/web');
    await testApp.approve();
    await comesTo(...all(3, '2'));
    assert.equal(testApp.started(), 7);
  },
);

/**
 * Nodes without a kubelet: the story reports them and their pods Ready. Returns the function that
 * removes them.
 */
async function runMadeUpNodes(
  { kube }: Cluster,
  namespace: string,
  names: readonly string[],
): Promise<() => Promise<void>> {
  const spec = { taints: [{ key: 'made-up', effect: 'NoSchedule' }] };
  for (const name of names)
    await kube.create('/api/v1/nodes', { metadata: { name, labels: { 'made-up': 'true' } }, spec });
  const report = async () => {
    const now = new Date().toISOString().replace(/\.\d+/, '');
    const ready = { type: 'Ready', status: 'True' };
    const node = {
      allocatable: { pods: 10, cpu: 10, memory: '1Gi' },
      conditions: [{ ...ready, lastHeartbeatTime: now }],
    };
    for (const name of names)
      await kube.patch(`/api/v1/nodes/${name}/status`, { status: node }, 'merge');
    const path = `/api/v1/namespaces/${namespace}/pods`;
    const { items } = await kube.list<Pod>(path, {
      query: { fieldSelector: 'status.phase=Pending,spec.nodeName!=' },
    });
    for (const { metadata } of items) {
      // Two reports may overlap. Another start time would look like a restart.
      const state = {
        running: {
          startedAt: (metadata as { readonly creationTimestamp?: string }).creationTimestamp,
        },
      };
      const app = {
        name: 'app',
        ready: true,
        restartCount: 0,
        image: 'app',
        imageID: '',
        containerID: 'made-up://app',
        state,
      };
      const status = {
        phase: 'Running',
        conditions: [{ ...ready, lastTransitionTime: now }],
        containerStatuses: [app],
      };
      await kube.patch(`${path}/${metadata.name}/status`, { status }, 'merge');
    }
  };
  // A pod may be gone before its report. The next report follows in a second.
  const timer = setInterval(() => void report().catch(() => {}), 1_000);
  return async () => {
    clearInterval(timer);
    await kubectl(['delete', 'node', ...names]);
  };
}
