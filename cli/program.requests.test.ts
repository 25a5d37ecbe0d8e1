/** The requests of a command that reads a whole cluster must not grow with its policies. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../lib/kube/client.ts';
import { KubeError } from '../lib/kube/errors.ts';
import { createProgram } from './program.ts';
import type { Outcome } from './terminal/outcome.ts';
import { aPolicy, healthy, STABLE } from './testing/objects.ts';

/** A pinned Deployment with its policy and its copy, in a namespace of its own. */
function anApp(number: number) {
  const [namespace, name] = [`shop-${number}`, 'web'];
  const spec = { containers: [{ name, envFrom: [{ configMapRef: { name: `web-${STABLE}` } }] }] };
  const policy = aPolicy(healthy, name, { handle: { restart: {} } });
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-abc', controller: true },
  ];
  const marks = {
    labels: { app: name, 'pod-template-hash': 'abc' },
    annotations: { 'fleetreload.dev/slot': 'a' },
  };
  const template = { metadata: { labels: { app: name } }, spec };
  return {
    namespaces: { metadata: { name: namespace, labels: { 'fleetreload.dev/protect': 'true' } } },
    reloadpolicies: { ...policy, metadata: { ...policy.metadata, namespace } },
    deployments: { metadata: { namespace, name }, spec: { template } },
    pods: { metadata: { namespace, name: `pod-${number}`, ownerReferences, ...marks }, spec },
    configmaps: { metadata: { namespace, name: `web-${STABLE}` } },
  };
}

async function run(command: string, size: number, forbiddenList = '') {
  const apps: readonly Record<string, { readonly metadata: object }>[] = Array.from(
    { length: size },
    (_, i) => anApp(i),
  );
  let requests = 0;
  const find = (path: string, position: number) => {
    requests += 1;
    const number = /shop-(\d+)/.exec(path)?.[1];
    const inScope = number === undefined ? apps : apps.slice(Number(number), Number(number) + 1);
    return inScope.flatMap((app) => app[path.split('/').at(position) ?? ''] ?? []);
  };
  const kube = {
    get: async (path: string) => (path.includes('/shop-') ? find(path, -2)[0] : null) ?? null,
    list: async (path: string) => {
      if (path === forbiddenList) throw new KubeError('no', { status: 403, reason: 'Forbidden' });
      return { metadata: {}, items: find(path, -1) };
    },
    close: async () => {},
  } as unknown as Kube;
  let output = '';
  const end = ({ stdout, stderr }: Outcome) => void (output += stdout + stderr.join('\n'));
  const program = createProgram({ open: async () => ({ kube, namespace: 'shop-0' }), end });
  await program.parseAsync(command.split(' '), { from: 'user' });
  return { requests, output };
}

for (const [command, lastApp] of [
  ['status -A', /shop-59 +deployment\/web +web +1\/1/],
  ['dashboard -A -o json', /"pod-59"/],
  ['off -A --dry-run', /kubectl rollout restart deployment\/web -n shop-59/],
  ['uninstall', /\d+ × copies of config that Kubernetes deletes with the last pod/],
] as const)
  test(`${command} makes as many requests for 60 policies as for 20`, async () => {
    const [few, many] = [await run(command, 20), await run(command, 60)];
    assert.match(many.output, lastApp);
    assert.equal(many.requests, few.requests);
  });

test('a user who may not list Namespaces gets the same table', async () => {
  const table = ({ output }: { readonly output: string }) => output.match(/^shop-.*/gm);
  const expected = table(await run('status -A', 20));
  assert.ok(expected);
  assert.deepEqual(table(await run('status -A', 20, '/api/v1/namespaces')), expected);
});
