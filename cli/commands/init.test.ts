import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import { HANDLES_BY_IMAGE, proposePolicy } from './manifests.ts';

type Spec = {
  readonly handle?: Readonly<Record<string, unknown>>;
  readonly sources?: readonly object[];
};

function propose(
  image: string,
  container: object = {},
  securityContext: object = { runAsUser: 101 },
) {
  const app = {
    name: 'app',
    image,
    volumeMounts: [{ name: 'config', mountPath: '/etc/app' }],
    ...container,
  };
  const pod = {
    spec: {
      securityContext,
      containers: [app],
      volumes: [{ name: 'config', configMap: { name: 'web' } }],
    },
  };
  const { stdout, stderr } = proposePolicy(
    { kind: 'Deployment', name: 'web' },
    'shop',
    pod as PodManifest,
  );
  return { spec: (parse(stdout) as { readonly spec: Spec }).spec, stderr: stderr.join() };
}

test('an unknown image gets a policy that names only its workload and a class', () => {
  assert.deepEqual(propose('shop/my-nginx:1').spec, {
    targets: { workload: { kind: 'Deployment', name: 'web' } },
    className: 'default',
  });
});

for (const image of ['nginx', 'nginx:1.27', 'example.com:5000/library/nginx@sha256:00'])
  test(`${image} is reloaded`, () =>
    assert.deepEqual(propose(image).spec.handle, HANDLES_BY_IMAGE.get('nginx')));

test('an edit of a variable restarts an app that reloads its files', () => {
  const { spec } = propose('nginx', { envFrom: [{ secretRef: { name: 'db' } }] });
  assert.deepEqual(
    [spec.sources, spec.handle?.['restartOn']],
    [[{ configMap: { name: 'web' } }, { secret: { name: 'db' } }], { variables: true }],
  );
});

test('an app whose pods the webhook would refuse is restarted, and the user learns why', () => {
  const { spec, stderr } = propose('nginx', {}, { runAsNonRoot: true });
  assert.equal(spec.handle, undefined);
  assert.match(stderr, /^nginx can reload, but the policy restarts it: .*runAsUser/);
});

for (const [image, handle] of HANDLES_BY_IMAGE)
  test(`the handle for ${image} is the one that its example tries`, () => {
    const files = globSync(`examples/programs/${image.replace('eclipse-', '')}/*.yaml`);
    const objects = files.flatMap((file) =>
      parseAllDocuments(readFileSync(file, 'utf8')).map((it) => it.toJS() as { spec?: Spec }),
    );
    assert.partialDeepStrictEqual(objects.find(({ spec }) => spec?.handle)?.spec?.handle, handle);
  });
