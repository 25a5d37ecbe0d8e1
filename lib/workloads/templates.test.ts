/**
 * Tests `stripTemplate`, which reduces a ReplicaSet or ControllerRevision to the fields that the
 * operator caches. Its optional arguments are the previous result for that object, and a clock.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RawTemplate, stripTemplate, templateName, templateOf } from './templates.ts';
import { workloadId } from './workload-id.ts';

const DIGEST = 'b1946ac92492d2347c6235b4d2611184';
type TemplateFields = {
  readonly image?: string;
  readonly env?: string;
  readonly config?: string;
  readonly annotation?: string;
};

/** The ReplicaSet for revision 2 of Deployment web. */
function replicaSet(
  { image = 'app:1', env = 'blue', config = 'web', annotation = 'a' }: TemplateFields = {},
  annotations: object = {},
): RawTemplate {
  const spec = {
    containers: [{ name: 'app', image, env: [{ name: 'COLOUR', value: env }] }],
    volumes: [{ name: 'config', configMap: { name: config } }],
  };
  const metadata = {
    name: 'web-77aa',
    namespace: 'shop',
    uid: '1',
    resourceVersion: '1',
    creationTimestamp: '2026-01-01T00:00:00Z',
    annotations: { 'deployment.kubernetes.io/revision': '2', ...annotations },
    ownerReferences: [{ kind: 'Deployment', name: 'web', controller: true }],
  };
  const podMetadata = { labels: { app: 'web' }, annotations: { annotation } };
  return { metadata, spec: { template: { metadata: podMetadata, spec } } };
}

const strip = (raw: RawTemplate) => stripTemplate(raw);

for (const [a, b, isSame, why] of [
  [
    { annotation: 'a' },
    { annotation: 'b' },
    true,
    'only an annotation differs, such as checksum/config',
  ],
  [
    { config: 'web-9mb24f7hkt' },
    { config: 'web-2c5d8g6tmk' },
    true,
    'kustomize has given the ConfigMap another hash',
  ],
  [{ env: DIGEST }, { env: DIGEST.replace('b', 'c') }, true, 'only a digest in a variable differs'],
  [{ image: 'app:1' }, { image: 'app:2' }, false, 'the image differs'],
  [{ env: 'blue' }, { env: 'green' }, false, 'a variable differs'],
  [{ config: 'web-config' }, { config: 'web-settings' }, false, 'it mounts another ConfigMap'],
] as const)
  test(`the spec is ${isSame ? 'the same' : 'different'}: ${why}`, () => {
    assert.equal(strip(replicaSet(a)).spec === strip(replicaSet(b)).spec, isSame);
  });

test('a template records its owner, revision, creation time and labels', () => {
  const { owner, number, since, labels } = strip(replicaSet());
  assert.deepEqual(
    [owner, number, since, labels],
    [workloadId('Deployment', 'web'), 2, Date.parse('2026-01-01'), { app: 'web' }],
  );
});

test('only a restart leaves the rest of a template the same', () => {
  const digestWith = (annotations?: Record<string, string>) => {
    const metadata = { labels: { app: 'web' }, ...(annotations && { annotations }) };
    return strip({ ...replicaSet(), spec: { template: { metadata, spec: {} } } })?.withoutRestart;
  };
  const restart = { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' };
  assert.equal(digestWith(restart), digestWith());
  assert.equal(digestWith({ ...restart, config: '1' }), digestWith({ config: '1' }));
  assert.notEqual(digestWith({ ...restart, config: '1' }), digestWith({ config: '2' }));
});

test('a ControllerRevision that gets a new number is the newest since then', () => {
  const revision = (number: number): RawTemplate => ({
    metadata: {
      ...replicaSet().metadata,
      annotations: {},
      ownerReferences: [{ kind: 'StatefulSet', name: 'db', controller: true }],
    },
    data: { spec: { template: { spec: { containers: [] } } } },
    revision: number,
  });
  const first = stripTemplate(revision(1), undefined, () => 5);
  const again = stripTemplate(revision(1), first, () => 6);
  const back = stripTemplate(revision(3), again, () => 7);
  assert.deepEqual([first.owner, again.since], [workloadId('StatefulSet', 'db'), first.since]);
  assert.deepEqual([back.number, back.since], [3, 7]);
  assert.equal(stripTemplate(revision(3), back).since, 7);
});

test('the template name is derived from the pod, even during admission', () => {
  assert.equal(templateName(workloadId('Deployment', 'web'), '77aa'), 'web-77aa');
  assert.equal(templateName(workloadId('StatefulSet', 'db'), 'db-5c9d'), 'db-5c9d');
  assert.equal(templateName(workloadId('DaemonSet', 'log'), '5c9d'), 'log-5c9d');
  const madeBy = (kind: string, hash: string) =>
    templateOf({
      labels: { 'controller-revision-hash': hash },
      ownerReferences: [{ kind, name: 'x', controller: true }],
    });
  assert.deepEqual(
    [madeBy('ReplicaSet', ''), madeBy('StatefulSet', 'x-5c9d'), madeBy('DaemonSet', '5c9d')],
    ['x', 'x-5c9d', 'x-5c9d'],
  );
  assert.equal(templateOf({}), null);
});
