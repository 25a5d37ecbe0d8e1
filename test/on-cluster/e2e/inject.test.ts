/** Sidecar injection into ordinary pods when they are created. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import type { Pod } from '../../support/containers.ts';
import {
  aPod,
  CONFIGURATION,
  hasSidecar,
  injectedKind,
  isInjected,
  messageOf,
} from '../../support/injected-pods.ts';
import { kubectl } from '../../support/kubectl.ts';
import { page } from '../../support/nginx-kind.ts';
import { SYSTEM } from '../../support/operator.ts';
import { ask } from '../../support/starting-workload.ts';
import { storiesOf, story } from '../../support/story.ts';
import { each, since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const withoutPods = storiesOf(injectedKind(0));
const withOnePod = storiesOf(injectedKind(1));
const withTwoPods = storiesOf(injectedKind(2));

withTwoPods(
  'a Deployment that mounts its ConfigMap is injected: its pods boot on the files, and a rollout reaches them',
  async (testApp) => {
    for (const pod of testApp.pods()) assert.ok(hasSidecar(pod), pod.metadata.name);
    await testApp.serves('v1');
    const reloadsBefore = testApp.reloadCounts();
    const reload = await testApp.rollOut(page('v2'));
    assert.equal(reload.status?.outcome, 'Succeeded');
    await testApp.serves('v2');
    assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
  },
);

withOnePod(
  "a pod that cannot be injected runs unchanged, with a warning, one Event, and its name in the policy's status",
  async (testApp) => {
    const reloadsBefore = testApp.reloadCounts();
    const warnings = await kubectlWarnings(
      ['apply', '-n', testApp.namespace, '-f', '-'],
      aPod('odd-0', BY_SUB_PATH),
    );
    assert.match(warnings, /^Warning: fleet-reload leaves this pod as it is: .*subPath/m);
    await kubectl(['apply', '-n', testApp.namespace, '-f', '-'], aPod('odd-1', BY_SUB_PATH));

    const { pods } = await testApp.until(
      'both are counted',
      (it) => it.pods?.total === 3 && it.pods.managed === 1 && it.pods.connected === 1,
    );
    assert.equal(pods?.connected, 1);
    assert.match(
      messageOf(testApp),
      /2 of 3 pods are not protected \(odd-0, odd-1\): container nginx mounts volume web-config with subPath /,
    );
    for (const name of ['odd-0', 'odd-1']) assert.equal(hasSidecar(testApp.pod(name)), false);
    await until('they run', () =>
      ['odd-0', 'odd-1'].every((name) => testApp.pod(name).status?.podIP !== undefined),
    );
    const refusals = async () =>
      (await testApp.events()).filter(({ reason }) => reason === 'InjectionRefused');
    // The operator writes the Event a moment after the pod is created.
    await until('an Event says so', async () => (await refusals()).length > 0);
    const events = await refusals();
    assert.equal(events.length, 1, JSON.stringify(events));
    assert.match(events[0]?.message ?? '', /^pod odd-\d runs without the sidecar: .*subPath/);

    const reload = await testApp.rollOut(page('v2'));
    assert.equal(reload.status?.outcome, 'Succeeded');
    const reloads = since(reloadsBefore, testApp.reloadCounts());
    for (const name of Object.keys(reloadsBefore)) assert.equal(reloads[name], 1);
  },
);

withoutPods('a pod that no policy selects gets no warning', async ({ namespace }) => {
  const stranger = JSON.stringify({
    ...JSON.parse(aPod('stranger')),
    metadata: { name: 'stranger', labels: { app: 'other' } },
  });
  const warnings = await kubectlWarnings(
    ['create', '-n', namespace, '--dry-run=server', '-f', '-'],
    stranger,
  );
  assert.doesNotMatch(warnings, /fleet-reload/);
});

withoutPods(
  'a pod created right after its policy is injected by any replica',
  async ({ namespace, cluster: { kube } }) => {
    const [pod, policies] = [
      JSON.parse(aPod('quick')),
      `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
    ];
    const web = await kube.get<{ readonly spec: object }>(`${policies}/web`);
    for (let i = 0; i < 20; i++) {
      const labels = { app: `quick-${i}` };
      const metadata = { name: `quick-${i}`, namespace };
      const spec = { ...web?.spec, targets: { selector: { matchLabels: { app: labels.app } } } };
      await kube.create(policies, {
        apiVersion: 'fleetreload.dev/v1alpha1',
        kind: 'ReloadPolicy',
        metadata,
        spec,
      });
      const made = await kube.create<Pod>(
        `/api/v1/namespaces/${namespace}/pods`,
        { ...pod, metadata: { name: 'quick', labels } },
        { query: { dryRun: 'All' } },
      );
      assert.ok(hasSidecar(made), `of policy ${i}`);
      await kube.remove(`${policies}/quick-${i}`);
    }
  },
);

withoutPods(
  '5,000 keys with 1 MiB reach a pod, and so does an edit of one of them; with one key more it starts on the live ConfigMap',
  async (testApp) => {
    const { namespace, cluster, status } = testApp;
    const pods = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`);
    const addressOf = (name: string) => pods.get(`${namespace}/${name}`)?.status?.podIP;
    const serves = (name: string, text: string) =>
      until(
        `${name} serves ${text}`,
        async () =>
          addressOf(name) !== undefined && (await ask(`http://${addressOf(name)}:8080/`)) === text,
        120_000,
      );
    const make = async (name: string, keys: number) => {
      const made = [manyKeys(name, keys), policyOfMany(name), podOfMany(name)];
      const paths = [
        'api/v1/namespaces/%/configmaps',
        'apis/fleetreload.dev/v1alpha1/namespaces/%/reloadpolicies',
        'api/v1/namespaces/%/pods',
      ];
      for (const [i, path] of paths.entries())
        await cluster.kube.create(`/${path.replace('%', namespace)}`, made[i] as object);
    };

    await make('many', 5_000);
    await serves('many', '5000 v1');
    assert.ok(hasSidecar(pods.get(`${namespace}/many`) ?? {}));
    await until('it is a pod', () => status('many').pods?.connected === 1, 60_000);
    await kubectl([
      'patch',
      '-n',
      namespace,
      'configmap/many',
      '--type=merge',
      '-p',
      JSON.stringify({ data: { 'answer-0.json': 'v2' } }),
    ]);
    await serves('many', '5000 v2');
    await until('the rollout has ended', () => status('many').outcome === 'Succeeded', 60_000);

    await make('more', 5_001);
    await serves('more', '5001 v1');
    assert.equal(hasSidecar(pods.get(`${namespace}/more`) ?? {}), false);
    assert.match(
      status('more').message ?? '',
      /Why: ConfigMap more has more than 5000 keys, the limit for all sources of a policy together: remove keys/,
    );
  },
);

withoutPods('a dry run gets the real response, and creates no Event', async (testApp) => {
  const before = await testApp.events();
  assert.ok(await isInjected(testApp));
  const odd = aPod('odd-2', BY_SUB_PATH);
  assert.match(
    await kubectlWarnings(['create', '-n', testApp.namespace, '--dry-run=server', '-f', '-'], odd),
    /^Warning: .*subPath/m,
  );
  assert.deepEqual(await testApp.events(), before);
});

story('the operator may write to no other webhook configuration', async () => {
  const as = `system:serviceaccount:${SYSTEM}:fleet-reload`;
  const can = (what: string) =>
    kubectl(['auth', 'can-i', 'patch', what, '--as', as]).then(
      () => true,
      () => false,
    );
  assert.equal(await can(`${CONFIGURATION}/fleet-reload`), true);
  assert.equal(await can(`${CONFIGURATION}/other`), false);
  assert.equal(
    await can('validatingwebhookconfigurations.admissionregistration.k8s.io/fleet-reload'),
    false,
  );
});

/** A mount that makes the webhook refuse to inject the sidecar. */
const BY_SUB_PATH = { mountPath: '/etc/nginx/conf.d/default.conf', subPathExpr: 'default.conf' };

/** A ConfigMap whose values add up to almost 1 MiB, the size limit of an object. */
function manyKeys(name: string, keys: number): object {
  const bytesPerKey = Math.floor(2 ** 20 / keys);
  const data = Object.fromEntries(
    Array.from({ length: keys }, (_, i) => [
      `answer-${i}.json`,
      i === 0 ? 'v1' : `${i}`.padEnd(bytesPerKey),
    ]),
  );
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data };
}

function policyOfMany(name: string): object {
  const targets = { selector: { matchLabels: { app: name } } };
  const spec = {
    sources: [{ configMap: { name } }],
    targets,
    handle: { http: { port: 8080, path: '/reload' } },
    waves: [{ upTo: '100%', bake: '1s' }],
  };
  return { apiVersion: 'fleetreload.dev/v1alpha1', kind: 'ReloadPolicy', metadata: { name }, spec };
}

/** A pod that serves the number of its files and the content of the first one. */
function podOfMany(name: string): object {
  const serve = `
    const { readdirSync, readFileSync } = require('fs');
    const seen = () => readdirSync('/answers').filter((name) => name.endsWith('.json')).length + ' ' + readFileSync('/answers/answer-0.json');
    require('http').createServer((_, response) => response.end(seen())).listen(8080);
  `;
  const { metadata, spec } = JSON.parse(aPod(name));
  const [nginx] = spec.containers;
  const app = {
    name: 'app',
    image: 'localhost/node:24',
    command: ['node', '-e', serve],
    securityContext: nginx.securityContext,
    volumeMounts: [{ name: 'answers', mountPath: '/answers' }],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, labels: { app: name } },
    spec: { ...spec, containers: [app], volumes: [{ name: 'answers', configMap: { name } }] },
  };
}

/** Returns the warnings that a successful kubectl command prints. */
function kubectlWarnings(args: readonly string[], input: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(process.env.KUBECTL ?? 'kubectl', args, (error, _stdout, stderr) =>
      error === null ? resolve(stderr) : reject(error),
    );
    child.stdin?.end(input);
  });
}
