import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withNames } from '../model/testing/records.ts';
import { contentOf } from '../sources/testing/a-store.ts';
import { type PodManifest, referencesIn } from '../workloads/pod-spec.ts';
import { workloadId } from '../workloads/workload-id.ts';
import { createCheck } from './checker-job.ts';

const POLICY = ReloadPolicy.parse({
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata: { name: 'web', namespace: 'shop', uid: 'policy-1', resourceVersion: '1' },
  spec: {
    sources: [{ configMap: { name: 'web' } }],
    targets: { selector: { matchLabels: { app: 'web' } } },
    preflight: { command: { command: ['nginx', '-t'] } },
  },
  status: { memory: withNames({ 'ConfigMap/web': ['ConfigMap/web-v2', 'ConfigMap/web'] }) },
});

for (const [configMap, naming] of [
  ['web', 'its plain name'],
  ['web-5d9c7b8f4k', "a name with kustomize's hash"],
  ['web-v2', 'a new name that the policy has followed'],
] as const)
  test(`the checker reads the content to check if the template calls the source by ${naming}`, async () => {
    const { references, copy } = await startCheck(configMap);
    assert.deepEqual(references, [`ConfigMap/${copy}`]);
  });

test('the checker reads the original of a ConfigMap that is not a source', async () => {
  const { references } = await startCheck('other-5d9c7b8f4k');
  assert.deepEqual(references, ['ConfigMap/other-5d9c7b8f4k']);
});

type Created = {
  readonly metadata: { readonly name: string };
  readonly spec?: { readonly template: PodManifest };
};

/**
 * Starts a check of the source `web` for a Deployment that reads `configMap`. Returns the objects
 * that the Job's pod refers to, and the name of the copy that holds the content to check.
 */
async function startCheck(configMap: string) {
  const containers = [{ name: 'nginx', envFrom: [{ configMapRef: { name: configMap } }] }];
  const created: Created[] = [];
  const kube = {
    get: async () => null,
    list: async () => ({ items: [{ spec: { template: { spec: { containers } } } }] }),
    create: async (_path: string, body: Created) => {
      created.push(body);
      return body;
    },
  };
  const owner = workloadId('Deployment', 'web');
  await createCheck(kube as never, { policy: POLICY, content: contentOf('one'), owner }).poll();
  const [job, copy] = created;
  assert.ok(job?.spec && copy);
  return { references: referencesIn(job.spec.template.spec), copy: copy.metadata.name };
}
