/**
 * Floods, kills and restarts the webhook, and changes its certificates. Webhook failures must not
 * affect the leader, and leader failures must not stop pods from starting.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request } from 'node:https';
import { issue, makeAuthority } from '../../../lib/pki/certificates.ts';
import { isReady, pidOf, restartsOf } from '../../support/containers.ts';
import {
  aPod,
  CONFIGURATION,
  hasSidecar,
  injectedKind,
  isInjected,
  messageOf,
  readWebhookPaths,
} from '../../support/injected-pods.ts';
import { kubectl } from '../../support/kubectl.ts';
import { page } from '../../support/nginx-kind.ts';
import { applyOperator, CHART, helm, type Operator, SYSTEM } from '../../support/operator.ts';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const WEBHOOK = 'deployment/fleet-reload-webhook';

const withoutPods = storiesOf(injectedKind(0));
const withOnePod = storiesOf(injectedKind(1));
const withTwoPods = storiesOf(injectedKind(2));

withTwoPods(
  'a flood of maximum-size reviews causes no leader change, and a rollout still succeeds',
  async (testApp) => {
    const { operator } = testApp;
    const before = leaderAndRestarts(operator);
    const flood = startFlood(
      testApp.namespace,
      operator.webhooks().flatMap(({ status }) => status?.podIP ?? []),
    );
    try {
      await until('reviews are answered', () => flood.answered() > 5, 60_000);
      assert.equal((await testApp.rollOut(page('v2'))).status?.outcome, 'Succeeded');
    } finally {
      await flood.end();
    }
    console.log(`${flood.answered()} reviews of 3 MB were answered`);
    assert.deepEqual(leaderAndRestarts(operator), before);
  },
);

withTwoPods(
  'the webhook is killed again and again: a rollout ends all the same',
  async (testApp) => {
    let kills = 0;
    const kill = () => {
      for (const pod of testApp.operator.webhooks()) {
        try {
          process.kill(pidOf(pod, 'webhook'), 'SIGKILL');
          kills++;
        } catch {
          // The container has not restarted yet.
        }
      }
    };
    kill();
    assert.ok(kills > 0, 'no webhook process was killed');
    const killing = setInterval(kill, 500);
    try {
      assert.equal((await testApp.rollOut(page('v2'))).status?.outcome, 'Succeeded');
    } finally {
      clearInterval(killing);
    }
    // The killed containers are in back-off. New pods start at once.
    const { webhooks } = testApp.operator;
    const killed = webhooks().map(({ metadata }) => metadata.name);
    await kubectl([
      'delete',
      'pod',
      '-n',
      SYSTEM,
      '-l',
      'app.kubernetes.io/name=fleet-reload-webhook',
      '--wait=false',
    ]);
    const successors = () =>
      webhooks().filter((pod) => isReady(pod) && !killed.includes(pod.metadata.name));
    await until('two new replicas are Ready', () => successors().length === 2, 120_000);
  },
);

story(
  'without a leader, new pods start on stable even if the source has changed',
  async ({ namespace, cluster, operator }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 1 }, cluster);
    await kubectl(['scale', '-n', SYSTEM, 'deployment/fleet-reload', '--replicas=0']);
    await until('the operator is gone', () => operator.pods().length === 0, 60_000);
    await testApp.edit('bad');
    await kubectl(['scale', '-n', testApp.namespace, 'deployment/web', '--replicas=3']);
    await testApp.waitForReadyPods(3);
    // Each pod has read version 1 from its volume, its subPath mount and its variable.
    assert.deepEqual(await testApp.responses(), Array(3).fill('1 1 1'));
  },
);

withOnePod(
  'with the webhook down, a pod starts without the sidecar, and the policy names it',
  async (testApp) => {
    await kubectl(['scale', '-n', SYSTEM, WEBHOOK, '--replicas=0']);
    // Terminating replicas still answer, so wait until they are deleted.
    await kubectl([
      'wait',
      '--for=delete',
      'pod',
      '-n',
      SYSTEM,
      '-l',
      'app.kubernetes.io/name=fleet-reload-webhook',
      '--timeout=60s',
    ]);
    await kubectl(['apply', '-n', testApp.namespace, '-f', '-'], aPod('late'));
    await until('it is there', () => testApp.pods().length === 2);
    assert.equal(hasSidecar(testApp.pod('late')), false);

    await kubectl(['scale', '-n', SYSTEM, WEBHOOK, '--replicas=2']);
    await kubectl(['rollout', 'status', '-n', SYSTEM, WEBHOOK, '--timeout=120s']);
    await testApp.until(
      'it is counted',
      ({ pods }) => pods?.total === 2 && pods.managed === 1 && pods.connected === 1,
    );
    assert.match(messageOf(testApp), /1 of 2 pods are not protected \(late\)/);
    const reload = await testApp.rollOut(page('v2'));
    assert.equal(reload.status?.outcome, 'Succeeded');
    // The pod gets the sidecar when it is recreated.
    await kubectl(
      ['replace', '--force', '--grace-period=1', '-n', testApp.namespace, '-f', '-'],
      aPod('late'),
    );
    await testApp.waitForReadyPods(2);
    await testApp.until('nobody is left alone', ({ pods }) => pods?.managed === 2);
    assert.doesNotMatch(messageOf(testApp), /no part/);
  },
);

withoutPods(
  'our CA is restored after it is overwritten or the configuration is recreated',
  async (testApp) => {
    const ours = await caBundle();
    assert.notEqual(ours, '');
    await applyOperator();
    assert.equal(await caBundle(), ours);
    await writeCaBundle((await makeAuthority(Date.now())).cert);
    await until('it is ours again', async () => (await caBundle()) === ours);
    await kubectl(['delete', CONFIGURATION, 'fleet-reload']);
    await applyOperator();
    await until('it is ours in the new one', async () => (await caBundle()) === ours);
    await until('pods are injected', () => isInjected(testApp));
  },
);

withoutPods(
  'an upgrade keeps the secret paths, and a removed path is replaced',
  async (testApp) => {
    const paths = await readWebhookPaths();
    await helm('upgrade', CHART, '--reuse-values');
    assert.deepEqual(await readWebhookPaths(), paths);
    const remove = JSON.stringify([
      { op: 'remove', path: '/webhooks/0/clientConfig/service/path' },
    ]);
    await kubectl(['patch', CONFIGURATION, 'fleet-reload', '--type=json', '-p', remove]);
    await until(
      'there is a new path',
      async () => (await readWebhookPaths()).length === paths.length,
    );
    assert.notEqual((await readWebhookPaths())[0], paths[0]);
    await until('pods are injected', () => isInjected(testApp));
  },
);

withoutPods('every pod is injected during a rolling restart of the webhook', async (testApp) => {
  await kubectl(['rollout', 'restart', '-n', SYSTEM, WEBHOOK]);
  let isOver = false;
  const over = kubectl(['rollout', 'status', '-n', SYSTEM, WEBHOOK, '--timeout=120s']).then(
    () => (isOver = true),
  );
  let asked = 0;
  for (; !isOver || asked === 0; asked++)
    assert.ok(await isInjected(testApp), `pod ${asked} was not`);
  await over;
  // Wait for the last old replica to terminate.
  await until('two replicas are there', () => testApp.operator.webhooks().length === 2, 60_000);
  console.log(`${asked} pods were injected during the restart`);
});

withoutPods('whichever replica is killed, pods are injected', async (testApp) => {
  for (const { metadata } of testApp.operator.webhooks()) {
    const present = () =>
      testApp.operator.webhooks().find((it) => it.metadata.name === metadata.name);
    const pod = present();
    assert.ok(pod);
    process.kill(pidOf(pod, 'webhook'), 'SIGKILL');
    // `!(missed += 1)` counts a pod without a sidecar, and is always false.
    let missed = 0;
    await until('pods are injected', async () => (await isInjected(testApp)) || !(missed += 1));
    console.log(
      `${missed} pods would have been let in as they are after ${metadata.name} was killed`,
    );
    // Otherwise both replicas still look Ready, and the second would be killed too early.
    await until(
      'its kubelet says that it was killed',
      () => restartsOf(present() ?? pod, 'webhook') > restartsOf(pod, 'webhook'),
      60_000,
    );
    await until('all are Ready', () => testApp.operator.webhooks().every(isReady), 90_000);
  }
});

withoutPods(
  'cert-manager’s certificate in place of ours: the webhook is served by it, and its CA is left alone',
  async (testApp) => {
    const ours = await caBundle();
    const theirs = await makeAuthority(Date.now());
    const { cert, key } = await issue(theirs, [`fleet-reload-webhook.${SYSTEM}.svc`], Date.now());
    const base64 = (pem: string) => Buffer.from(pem).toString('base64');
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'kubernetes.io/tls',
      metadata: { name: 'fleet-reload-webhook', namespace: SYSTEM },
    };
    await kubectl(
      ['apply', '-f', '-'],
      JSON.stringify({ ...secret, data: { 'tls.crt': base64(cert), 'tls.key': base64(key) } }),
    );
    // cert-manager is not installed, so the test does its work.
    const kinds = CERT_MANAGER.map((kind) => JSON.stringify(definition(kind))).join('\n---\n');
    await kubectl(['apply', '-f', '-'], kinds);
    await kubectl(['wait', '--for=condition=Established', '--timeout=30s', '-f', '-'], kinds);
    await applyOperator(['webhook.certManager.enabled=true']);
    await testApp.operator.settle();
    await writeCaBundle(theirs.cert);
    await until('pods are injected', () => isInjected(testApp));
    await stays(
      'their CA is left alone',
      async () => (await caBundle()) === base64(theirs.cert),
      2_000,
    );

    await applyOperator();
    await testApp.operator.settle();
    await until('it is ours again', async () => (await caBundle()) === ours);
    await kubectl(['delete', '-f', '-'], kinds);
  },
);

const CERT_MANAGER = ['Issuer', 'Certificate'];

/** A stub CRD for one of cert-manager's kinds. */
function definition(kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.cert-manager.io` },
    spec: {
      group: 'cert-manager.io',
      names: { kind, plural },
      scope: 'Namespaced',
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
}

function caBundle(): Promise<string> {
  return kubectl([
    'get',
    CONFIGURATION,
    'fleet-reload',
    '-o',
    'jsonpath={.webhooks[0].clientConfig.caBundle}',
  ]);
}

async function writeCaBundle(pem: string): Promise<void> {
  const value = Buffer.from(pem).toString('base64');
  await kubectl([
    'patch',
    CONFIGURATION,
    'fleet-reload',
    '--type=json',
    '-p',
    JSON.stringify([{ op: 'replace', path: '/webhooks/0/clientConfig/caBundle', value }]),
  ]);
}

/** The leader's identity and the restart count of each operator replica. */
function leaderAndRestarts(operator: Operator): object {
  return {
    leader: operator.identity(),
    restarts: operator.pods().map((pod) => `${pod.metadata.name} ${restartsOf(pod, 'operator')}`),
  };
}

/** Sends reviews of fake pods with 3 MB slot annotations, two at a time. */
function startFlood(namespace: string, hosts: readonly string[]) {
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  const paths = readWebhookPaths();
  let isOver = false;
  let answered = 0;
  const ask = async (host: string, i: number) => {
    const metadata = {
      generateName: 'web-5d9c7b-',
      labels: { app: 'web', 'pod-template-hash': '5d9c7b' },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d9c7b', controller: true },
      ],
      annotations: { 'fleetreload.dev/slot': `${i}`.padEnd(3_000_000, 'x') },
    };
    const object = {
      metadata,
      spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'web-config' } }] }] },
    };
    const resource = { group: '', version: 'v1', resource: 'pods' };
    const review = {
      uid: `flood-${i}`,
      resource,
      operation: 'CREATE',
      namespace,
      dryRun: true,
      object,
    };
    const asking = request({
      host,
      port: 9443,
      path: (await paths)[0],
      method: 'POST',
      agent,
      timeout: 5_000,
    });
    asking.on('timeout', () => asking.destroy());
    asking.end(
      JSON.stringify({
        apiVersion: 'admission.k8s.io/v1',
        kind: 'AdmissionReview',
        request: review,
      }),
    );
    const [response] = await once(asking, 'response');
    for await (const _part of response);
    if (response.statusCode === 200) answered += 1;
  };
  const asking = Array.from({ length: 2 }, async (_, lane) => {
    // A replica that was killed refuses connections at once: without a pause the flood would only
    // burn our own CPU.
    for (let i = lane; !isOver; i += 2)
      await ask(hosts[i % hosts.length] ?? '', i).catch(
        () => new Promise((resolve) => setTimeout(resolve, 100)),
      );
  });
  return {
    answered: () => answered,
    end: async () => {
      isOver = true;
      await Promise.all(asking);
      agent.destroy();
    },
  };
}
