/**
 * An operator that is limited to some namespaces must work there, do nothing elsewhere, and report
 * missing permissions.
 */

import assert from 'node:assert/strict';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { canI, kubectl } from '../../support/kubectl.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { applyOperator, SYSTEM } from '../../support/operator.ts';
import { story } from '../../support/story.ts';
import { createTestApp, each, makeAnew, since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const waves = [
  { upTo: 1, bake: '1s' },
  { upTo: '100%', bake: '0s' },
];
// The chart's values name the namespaces, so each story would need an install of its own. These
// steps share one.
story(
  'an operator that is limited to some namespaces',
  async ({ namespace: here, cluster, operator, t }) => {
    // The operator manages `here` and `beside`, and not `elsewhere`.
    const [beside, elsewhere] = [`${here}-beside`, `${here}-elsewhere`];
    const values = [`namespaces={${here},${beside}}`];
    await Promise.all([here, beside, elsewhere].map(makeAnew));
    await applyOperator(values);
    await operator.settle();
    // Create this policy first, so that the operator would have had time to notice it.
    await apply(elsewhere, policyOf('web', [{ configMap: { name: 'config' } }]), CONFIG);
    const testApp = await createTestApp(
      here,
      nginxKind({ replicas: 2, waves, maxUnavailable: 1 }),
      cluster,
      operator,
      { isThere: true },
    );

    await t.test(
      'a rollout in a listed namespace succeeds, and each app reloads once',
      async () => {
        const reloadsBefore = testApp.reloadCounts();
        assert.equal((await testApp.rollOut(page('v2'))).status?.outcome, 'Succeeded');
        await testApp.serves('v2');
        assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
      },
    );

    await t.test(
      'a policy elsewhere is left alone: the operator has no right to anything there, and writes nothing',
      async () => {
        assert.equal((await policy(elsewhere, 'web')).status?.phase, undefined);
        assert.equal(await kubectl(['get', 'reloads', '-n', elsewhere, '-o', 'name']), '');
        assert.deepEqual(
          (await kubectl(['get', 'configmaps', '-n', elsewhere, '-o', 'name']))
            .trim()
            .split('\n')
            .toSorted(),
          ['configmap/config', 'configmap/kube-root-ca.crt'],
          'no CA, no kept revision, no stable',
        );
        const mayThere = (verb: string, resource: string) =>
          canI([verb, resource, '-n', elsewhere, '--as', ACCOUNT]);
        for (const [verb, resource] of RIGHTS_OF_DATA)
          assert.equal(await mayThere(verb, resource), false, `${verb} ${resource}`);
      },
    );

    await t.test('the webhook is asked in named namespaces only', async () => {
      assert.deepEqual(await containersOf(here, 'web-config'), ['fleet-reload']);
      assert.deepEqual(await containersOf(elsewhere, 'config'), []);
    });

    await t.test(
      'freezing a listed namespace holds an edit until the freeze is lifted',
      async () => {
        await kubectl(['annotate', 'namespace', here, 'fleetreload.dev/freeze=black friday']);
        await testApp.edit(page('v3'));
        await testApp.until(
          'it is frozen',
          ({ phase, message }) =>
            phase === 'Paused' &&
            (message ?? '').includes(`the namespace ${here} is frozen: black friday`),
        );
        const rollout = testApp.status().rollout ?? 0;
        await kubectl(['annotate', 'namespace', here, 'fleetreload.dev/freeze-']);
        await testApp.until(
          'v3 is stable',
          (status) =>
            (status.rollout ?? 0) >= rollout &&
            status.outcome === 'Succeeded' &&
            status.phase === 'Healthy',
        );
        await testApp.serves('v3');
      },
    );

    await t.test("freezing the operator's own namespace freezes all namespaces", async () => {
      await kubectl(['annotate', 'namespace', SYSTEM, 'fleetreload.dev/freeze=at once']);
      await testApp.edit(page('v4'));
      await testApp.until('it is frozen', ({ message }) =>
        /the cluster is frozen: at once/.test(message ?? ''),
      );
      await kubectl(['annotate', 'namespace', SYSTEM, 'fleetreload.dev/freeze-']);
      await testApp.until(
        'v4 is stable',
        ({ phase, outcome, message }) =>
          phase === 'Healthy' && outcome === 'Succeeded' && !/frozen/.test(message ?? ''),
      );
      await testApp.serves('v4');
    });

    await t.test(
      'a policy that spreads waves over a node label reports that it may not read Nodes',
      async () => {
        await apply(
          beside,
          policyOf(
            'zones',
            [{ configMap: { name: 'config' } }],
            [{ upTo: '100%', spread: 'topology.kubernetes.io/zone' }],
          ),
          CONFIG,
        );
        await until(
          'it waits',
          async () => (await policy(beside, 'zones')).status?.phase === 'Paused',
        );
        assert.match(
          (await policy(beside, 'zones')).status?.message ?? '',
          /not allowed to read Nodes.*topology\.kubernetes\.io\/zone/,
        );
      },
    );

    await t.test(
      'a namespace whose RoleBinding is deleted blocks no other, and recovers when it is restored',
      async () => {
        await kubectl(['delete', 'rolebinding', '-n', beside, 'fleet-reload-policies']);
        for (const pod of operator.pods()) process.kill(pidOf(pod, 'operator'), 'SIGKILL');
        await until(
          'both start anew',
          () => operator.pods().every((pod) => restartsOf(pod, 'operator') > 0),
          60_000,
        );
        await operator.settle();
        await testApp.waitForReadyPods(2);
        await apply(beside, policyOf('late', [{ configMap: { name: 'config' } }]), CONFIG);
        assert.equal((await testApp.rollOut(page('v5'))).status?.outcome, 'Succeeded');
        assert.equal((await policy(beside, 'late')).status?.phase, undefined);
        await applyOperator(values);
        await until(
          'it is taken up',
          async () => (await policy(beside, 'late')).status?.phase === 'Healthy',
          60_000,
        );
      },
    );

    await t.test(
      'a policy with a Secret works while Secrets are enabled, and otherwise pauses and names the missing permission',
      async () => {
        const tls = policyOf('tls', [{ secret: { name: 'tls' } }]);
        await apply(here, tls, SECRET);
        await until(
          'it is taken up',
          async () => (await policy(here, 'tls')).status?.stableRevision !== undefined,
        );
        await applyOperator([...values, 'secrets.enabled=false']);
        await operator.settle();
        await apply(beside, tls, SECRET);
        await until(
          'it waits',
          async () => (await policy(beside, 'tls')).status?.phase === 'Paused',
        );
        assert.match(
          (await policy(beside, 'tls')).status?.message ?? '',
          new RegExp(
            `Why: the operator is not allowed to read Secrets in ${beside}, such as the source tls: that needs the label fleetreload.dev/protect on the namespace, and the chart's value secrets.enabled`,
          ),
        );
        assert.equal(
          (await kubectl(['get', 'secrets', '-n', beside, '-o', 'name'])).trim(),
          'secret/tls',
          'nothing is kept',
        );
      },
    );
  },
);

const ACCOUNT = `system:serviceaccount:${SYSTEM}:fleet-reload`;
const RIGHTS_OF_DATA = [
  ['list', 'reloadpolicies.fleetreload.dev'],
  ['create', 'reloads.fleetreload.dev'],
  ['list', 'pods'],
  ['get', 'configmaps'],
  ['create', 'configmaps'],
  ['get', 'secrets'],
  ['create', 'events'],
  ['list', 'nodes'],
] as const;

const CONFIG = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'config' },
  data: { a: '1' },
};
const SECRET = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'tls' },
  stringData: { a: '1' },
};

/** A policy that matches no pods. */
function policyOf(
  name: string,
  sources: readonly object[],
  policyWaves: readonly object[] = [{ upTo: '100%' }],
): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name },
    spec: {
      sources,
      targets: { selector: { matchLabels: { app: name } } },
      handle: { http: { port: 8080, path: '/' } },
      waves: policyWaves,
    },
  };
}

async function apply(namespace: string, ...objects: readonly object[]): Promise<void> {
  await kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    objects.map((object) => JSON.stringify(object)).join('\n---\n'),
  );
}

async function policy(namespace: string, name: string): Promise<ReloadPolicy> {
  return JSON.parse(
    await kubectl(['get', 'reloadpolicy', name, '-n', namespace, '-o', 'json']),
  ) as ReloadPolicy;
}

/** The init containers that a pod would have if the policy `web` selects it. */
async function containersOf(namespace: string, configMap: string): Promise<readonly string[]> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'asked', labels: { app: 'web' } },
    spec: {
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 101,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: 'nginx',
          image: 'localhost/nginx:1',
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
          volumeMounts: [{ name: 'config', mountPath: '/etc/nginx/conf.d' }],
        },
      ],
      volumes: [{ name: 'config', configMap: { name: configMap } }],
    },
  };
  const admitted = JSON.parse(
    await kubectl(
      ['create', '-n', namespace, '--dry-run=server', '-o', 'json', '-f', '-'],
      JSON.stringify(pod),
    ),
  ) as AdmittedPod;
  return (admitted.spec.initContainers ?? []).map(({ name }) => name);
}

type AdmittedPod = {
  readonly spec: { readonly initContainers?: readonly { readonly name: string }[] };
};
