/**
 * Nodes that are full, die, reboot and are drained. The stories share the nodes, so they run in
 * turn.
 *
 * Each app runs as a pair: `ours` in a protected namespace, and `twin` in an unprotected one, which
 * shows what Kubernetes does without the operator.
 *
 * Each pod serves its config value, which is `one` at first. `comesTo(value, n)` waits until n pods
 * serve the value, by default all. `says` waits for a status message.
 */

import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { isReady, restartsOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { stays } from '../../support/stays.ts';
import { until } from '../../support/until.ts';
import { bootNode, installOn, killNode, restoreNodes, TOLERATIONS, WORKERS } from './machines.ts';
import { allPods, cluster, createPair, type Pair, type Pod, WAIT_MS } from './pair.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const BY_NODE = { topologyKey: HOSTNAME, labelSelector: { matchLabels: { app: 'app' } } };
const ONE_TO_A_NODE = {
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [BY_NODE] } },
};
/** The first bake is longer than Kubernetes needs to notice a dead node. */
const LONG_BAKE = {
  waves: [
    { upTo: 1, bake: '90s' },
    { upTo: '100%', bake: '5s' },
  ],
};

after(() => cluster.close());

/**
 * Installs the operator and registers the cleanup. An `afterEach` would also run after each
 * subtest, while the other subtests still need their pods.
 */
async function begin(t: TestContext, where: Parameters<typeof installOn>[0]): Promise<void> {
  t.after(async () => {
    await restoreNodes();
    await kubectl(['delete', 'namespaces', '-l', 'story=nodes', '--wait=false']);
  });
  await installOn(where);
}

function nodesOf(pods: readonly Pod[]): readonly string[] {
  return [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))].toSorted();
}

function ownPods(program: string): readonly Pod[] {
  return allPods
    .list(SYSTEM)
    .filter((pod) => isReady(pod) && pod.metadata.labels?.['app.kubernetes.io/name'] === program);
}

async function findCanaryNode({ ours }: Pair): Promise<string> {
  await ours.comesTo('two', 1);
  return nodesOf(await ours.serving('two'))[0] ?? assert.fail('the canary is gone');
}

function awaitAvailable({ namespace }: Pair['ours']): Promise<string> {
  return kubectl(['wait', '--for=condition=Available', 'deployment/app', '-n', namespace]);
}

/** Waits until both sides serve `two`, and asserts that no rollout was rolled back or aborted. */
async function passesAtFirstTry(pair: Pair): Promise<void> {
  await Promise.all([pair.ours.comesTo('two'), pair.twin.comesTo('two')]);
  await until('the policy is Healthy', () => pair.status()?.phase === 'Healthy', WAIT_MS);
  const reloads = await kubectl([
    'get',
    'reloads',
    '-n',
    pair.ours.namespace,
    '-o',
    'jsonpath={.items[*].status.outcome}',
  ]);
  assert.doesNotMatch(reloads, /Roll|Abort/);
}

test('placement', { concurrency: true }, async (t) => {
  await begin(t, 'control plane');
  await Promise.all([
    t.test('one pod to a node: the detached pod returns, and the status says why', async () => {
      const pair = await createPair('full', { podSpec: ONE_TO_A_NODE });
      const before = pair.ours.uids();
      await pair.edit('two');
      await pair.says(/no room for an extra pod.*set maxUnavailable to 1/);
      await Promise.all([pair.ours, pair.twin].map(awaitAvailable));
      assert.deepEqual(pair.ours.uids(), before);
      await pair.twin.comesTo('one');

      const advised = '{"spec":{"strategy":{"rollingUpdate":{"maxUnavailable":1}}}}';
      for (const { namespace } of [pair.ours, pair.twin])
        await kubectl(['patch', 'deployment/app', '-n', namespace, '-p', advised]);
      await passesAtFirstTry(pair);
    }),
    t.test('one pod to a node: a revert makes the Deployment available', async () => {
      const pair = await createPair('reverted', { podSpec: ONE_TO_A_NODE });
      const before = pair.ours.uids();
      await pair.edit('two');
      await pair.says(/it cannot be scheduled/);
      await pair.edit('one');
      await Promise.all([pair.ours, pair.twin].map(awaitAvailable));
      assert.deepEqual(pair.ours.uids(), before);
    }),
    t.test('a wave spreads over the zones', async () => {
      const spread = 'topology.kubernetes.io/zone';
      const pair = await createPair('zones', {
        replicas: 9,
        watches: true,
        podSpec: {
          topologySpreadConstraints: [
            { ...BY_NODE, topologyKey: spread, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' },
          ],
        },
        classSpec: {
          waves: [
            { upTo: 3, bake: '20s', spread },
            { upTo: '100%', bake: '5s' },
          ],
        },
      });
      await pair.edit('two');
      await pair.ours.comesTo('two', 3);
      assert.deepEqual(nodesOf(await pair.ours.serving('two')), WORKERS);
      await passesAtFirstTry(pair);
    }),
  ]);
});

test('the node of the canaries dies', { concurrency: true }, async (t) => {
  await begin(t, 'control plane');
  const [edited, released, watching, daemon] = await Promise.all([
    createPair('edited', { classSpec: LONG_BAKE }),
    createPair('released', { classSpec: LONG_BAKE }),
    createPair('watching', { classSpec: LONG_BAKE, watches: true, podSpec: ONE_TO_A_NODE }),
    createPair('daemon', { kind: 'DaemonSet' }),
  ]);
  await watching.edit('two');
  const victim = await findCanaryNode(watching);
  // Force the other two canaries onto the same node.
  await kubectl(['cordon', ...WORKERS.filter((node) => node !== victim)]);
  await Promise.all([edited.ours.edit('two'), released.ours.release('two')]);
  assert.deepEqual(await Promise.all([edited, released].map(findCanaryNode)), [victim, victim]);
  await kubectl(['uncordon', ...WORKERS]);
  await killNode(victim);
  await until('Kubernetes has noticed', () => daemon.twin.pods().length === 2, WAIT_MS);

  const getsAnotherCanary = async (pair: Pair) => {
    await pair.twin.release('two');
    assert.notEqual(await findCanaryNode(pair), victim);
    await stays('it bakes alone', async () => (await pair.ours.serving('two')).length <= 1, 45_000);
    await passesAtFirstTry(pair);
  };
  await Promise.all([
    t.test('an edit gets another canary', () => getsAnotherCanary(edited)),
    t.test('a release gets another canary', () => getsAnotherCanary(released)),
    t.test('a reload reaches the other pods', async () => {
      await Promise.all([watching.ours.comesTo('two', 2), watching.twin.comesTo('two', 2)]);
    }),
    t.test("the node uses up a DaemonSet's maxUnavailable", async () => {
      const keepsPods = () => daemon.ours.pods().length === 2 && daemon.twin.pods().length === 2;
      await daemon.edit('two');
      await stays('an edit stops no pod', keepsPods, 30_000);
      await daemon.says(/does not answer/);
      await daemon.release('two');
      await stays('a release stops no pod', keepsPods, 30_000);
      await daemon.says(/lost nodes use up the maxUnavailable/);
    }),
  ]);
  await bootNode(victim);
  await Promise.all([passesAtFirstTry(daemon), watching.ours.comesTo('two')]);
});

test('reboots of a node are no crash loop', async (t) => {
  await begin(t, 'control plane');
  const pair = await createPair('rebooted', { classSpec: LONG_BAKE });
  await pair.edit('two');
  const node = await findCanaryNode(pair);
  for (const count of [1, 2]) {
    await bootNode(node);
    const isBack = async () =>
      (await pair.ours.serving('two')).some((pod) => restartsOf(pod, 'app') === count);
    await until('the canary serves again', isBack, WAIT_MS);
  }
  await stays('the policy is not Degraded', () => pair.status()?.phase !== 'Degraded', 35_000);
  await passesAtFirstTry(pair);
});

test('the nodes of the webhook die: refused templates stay refused, and a fix goes out', async (t) => {
  await begin(t, 'workers');
  const victims = nodesOf(ownPods('fleet-reload-webhook'));
  assert.deepEqual([victims.length, nodesOf(ownPods('fleet-reload')).length], [2, 2]);
  const elsewhere = {
    nodeSelectorTerms: [
      { matchExpressions: [{ key: HOSTNAME, operator: 'NotIn', values: victims }] },
    ],
  };
  const podSpec = {
    tolerations: TOLERATIONS,
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: elsewhere } },
  };
  const kinds = ['Deployment', 'StatefulSet', 'DaemonSet'] as const;
  const refuse = async (kind: (typeof kinds)[number]) => {
    const pair = await createPair(kind.toLowerCase(), { kind, replicas: 2, podSpec });
    await pair.release('bad');
    await until(
      'the release is refused',
      () => (pair.status()?.quarantined?.length ?? 0) > 0,
      WAIT_MS,
    );
    await pair.ours.comesTo('one');
    return pair;
  };
  const pairs = await Promise.all(kinds.map(refuse));
  const listPods = () => pairs.flatMap(({ ours }) => ours.uids()).join();
  const before = listPods();

  await Promise.all(victims.map(killNode));
  for (const namespace of ['deployment', 'deployment-twin']) {
    const began = performance.now();
    const pod = {
      metadata: { name: 'probe' },
      spec: { containers: [{ name: 'app', image: 'localhost/pause:1' }] },
    };
    await cluster.kube.create(`/api/v1/namespaces/${namespace}/pods`, pod, {
      query: { dryRun: 'All' },
    });
    t.diagnostic(`a new pod of ${namespace} waited ${Math.round(performance.now() - began)} ms`);
  }
  // Controllers back off after failures. An annotation makes them retry now.
  for (const kind of kinds)
    await kubectl(['annotate', kind, 'app', '-n', kind.toLowerCase(), 'example.com/touched=1']);
  await stays('no pod is replaced', () => listPods() === before, 30_000);
  for (const { ours, twin } of pairs)
    t.diagnostic(
      `${ours.namespace}: ${ours.pods().length} pods serve, and ${twin.pods().length} without us`,
    );

  await Promise.all(pairs.map(({ release }) => release('two')));
  await Promise.all(pairs.map(({ ours }) => ours.comesTo('two')));
});

test('after a cold start, the gap is reported, and no pod is restarted', async (t) => {
  await begin(t, 'workers');
  const pairs = await Promise.all([
    createPair('cold-a', { replicas: 2 }),
    createPair('cold-alone', { replicas: 1 }),
  ]);
  await until('all are protected', () => pairs.every((it) => it.isProtected()), WAIT_MS);
  await Promise.all(WORKERS.map(killNode));
  await until('no pod is Ready', () => !allPods.list().some(isReady), WAIT_MS);
  await kubectl(['delete', 'pods', '--all', '--all-namespaces', '--force']);
  await restoreNodes();
  await Promise.all(pairs.flatMap(({ ours, twin }) => [ours.comesTo('one'), twin.comesTo('one')]));
  const isGapReported = () => pairs.every((it) => it.reportsUnprotectedPods());
  await until('the gap is reported', isGapReported, WAIT_MS);
  assert.ok(allPods.list(SYSTEM).every(({ spec }) => spec.priority > 0));

  const before = pairs.map(({ ours }) => ours.uids());
  await until(
    'all are Healthy',
    () => pairs.every((it) => it.status()?.phase === 'Healthy'),
    WAIT_MS,
  );
  await stays(
    'no restart begins',
    () => pairs.every((it) => it.status()?.phase === 'Healthy'),
    20_000,
  );
  assert.deepEqual(
    pairs.map(({ ours }) => ours.uids()),
    before,
  );
});

test('all nodes are drained in turn during a rollout', async (t) => {
  await begin(t, 'workers');
  const [good, bad] = await Promise.all([
    createPair('drained', { classSpec: LONG_BAKE }),
    createPair('drained-bad'),
  ]);
  await Promise.all([bad.ours.edit('bad'), bad.twin.edit('bad')]);
  await until('the edit is refused', () => (bad.status()?.quarantined?.length ?? 0) > 0, WAIT_MS);
  await good.edit('two');
  await findCanaryNode(good);
  for (const node of WORKERS) {
    await kubectl(['drain', node, '--ignore-daemonsets', '--delete-emptydir-data', '--timeout=3m']);
    await kubectl(['uncordon', node]);
    await bad.ours.comesTo('one');
  }
  assert.deepEqual(await bad.twin.serving('one'), []);
  await passesAtFirstTry(good);
});
