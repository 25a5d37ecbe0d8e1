/** Tests the ReloadPolicy that `kubectl reload init` proposes for a workload. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { ReloadClassSpec, ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { SourceKey } from '../../lib/model/file-names.ts';
import { BINDING_CLASS_LABEL, CLASS_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import type { RawWorkload } from '../../lib/workloads/workloads.ts';
import { readSurroundings } from '../manifests/surroundings.ts';
import { NO_SURROUNDINGS } from '../testing/objects.ts';
import { proposePolicy } from './manifests.ts';

type Spec = {
  readonly handle?: Readonly<Record<string, unknown>>;
  readonly sources?: readonly object[];
};

function propose(
  image: string,
  container: object = {},
  securityContext: object = { runAsUser: 101 },
  startOnly: readonly SourceKey[] = [],
) {
  const app = {
    name: 'app',
    image,
    volumeMounts: [{ name: 'config', mountPath: '/etc/nginx/conf.d' }],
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
    'Deployment',
    { metadata: { name: 'web' }, spec: { template: pod } } as unknown as RawWorkload,
    NO_SURROUNDINGS,
    undefined,
    startOnly,
  );
  return { spec: (parse(stdout) as { readonly spec: Spec }).spec, stdout, stderr: stderr.join() };
}

test('an unknown image gets a policy that reloads if it can, and restarts if it must', () => {
  const { spec, stderr } = propose('shop/nginx-exporter:1');
  assert.deepEqual(spec, {
    targets: { workload: { kind: 'Deployment', name: 'web' } },
    className: 'default',
    sources: [{ configMap: { name: 'web' } }],
    handle: { fileWatch: {}, restartOn: { auto: true, variables: true } },
  });
  assert.match(stderr, /only a part of a file/);
});

test('each handle in the comments can take the place of fileWatch', () => {
  const { stdout } = propose('shop/app:1');
  assert.match(stdout, /^# fileWatch is for/m);
  const lines = [...stdout.matchAll(/^# {3}((\w+): .*)/gm)];
  assert.equal(lines.length, 5);
  for (const [, line = '', field = ''] of lines) {
    const kept = ['check', 'verify'].includes(field) ? '\n    fileWatch: {}' : '';
    const text = stdout.replace('fileWatch: {}', line.replaceAll('NAME', 'app') + kept);
    assert.ok(field in ReloadPolicySpec.parse(parse(text).spec).handle);
  }
});

test('an app that reads only variables gets a note that its policy replaces pods', () => {
  const variables = { volumeMounts: [], envFrom: [{ configMapRef: { name: 'web' } }] };
  assert.match(propose('shop/app:1', variables).stderr, /replaces the pods .* add sources and a/);
});

for (const image of ['shop/app:1', 'nginx', 'httpd', 'traefik'])
  for (const delivery of ['Auto', 'Reload', 'Watch, db=Restart', undefined])
    test(`a StatefulSet of ${image} gets no restartOn.auto, with the annotation ${delivery}`, () => {
      const volumeMounts = [{ name: 'config', mountPath: '/etc' }];
      const spec = {
        securityContext: { runAsUser: 101 },
        containers: [
          { name: 'app', image, volumeMounts, envFrom: [{ secretRef: { name: 'db' } }] },
        ],
        volumes: [{ name: 'config', configMap: { name: 'web' } }],
      };
      const annotations = delivery && { 'fleetreload.dev/delivery': delivery };
      const raw = { metadata: { name: 'web', annotations }, spec: { template: { spec } } };
      const { stdout } = proposePolicy('StatefulSet', raw as never, NO_SURROUNDINGS);
      assert.match(stdout, /handle:/);
      assert.doesNotMatch(stdout, /auto:/);
    });

test('an app that mounts no config gets no handle to fill in', () =>
  assert.doesNotMatch(propose('shop/app:1', { volumeMounts: [] }).stdout, /#/));

for (const [container, how] of [
  [{ volumeMounts: [{ name: 'config', mountPath: '/etc/nginx/templates' }] }, 'its image'],
  [
    { command: ['sh', '-c', 'envsubst </etc/nginx/conf.d/a.template >/tmp/a.conf; exec nginx'] },
    'its command',
  ],
] as const)
  test(`nginx gets no reload for a template that ${how} renders`, () =>
    assert.doesNotMatch(propose('nginx:1', container).stdout, /handle/));

test('a key that the app is known to read only at its start goes into restartOn', () => {
  const startOnly = [{ kind: 'ConfigMap', name: 'web', key: 'main.conf' }] as const;
  const known = propose('nginx:1', {}, undefined, startOnly);
  assert.deepEqual(known.spec.handle?.['restartOn'], { auto: true, keys: ['main.conf'] });
  assert.match(known.stderr, /read main\.conf only at its start.* signal may be wrong/);
  assert.match(propose('shop/app:1', {}, undefined, startOnly).stdout, /keys:\s+- main\.conf/);
});

const CAREFUL = { annotations: { [CLASS_ANNOTATION]: 'careful' } };

for (const [namespaceMetadata, workloadMetadata, className, which] of [
  [CAREFUL, {}, 'careful', 'the class of the namespace'],
  [{ ...CAREFUL, labels: { [BINDING_CLASS_LABEL]: 'strict' } }, {}, 'strict', 'the binding class'],
  [CAREFUL, { annotations: { [CLASS_ANNOTATION]: 'fast' } }, 'fast', 'the class of the workload'],
] as const)
  test(`the policy names ${which}`, async () => {
    const kube = {
      get: async () => ({ metadata: namespaceMetadata }),
      list: async () => ({ metadata: {}, items: [] }),
    } as unknown as Kube;
    const workload = {
      metadata: { name: 'web', ...workloadMetadata },
      spec: { template: { spec: { containers: [{ name: 'app' }] } } },
    } as unknown as RawWorkload;
    const surroundings = await readSurroundings({ kube, namespace: 'shop' }, 'shop');
    const { stdout } = proposePolicy('Deployment', workload, surroundings);
    assert.match(stdout, new RegExp(`className: ${className}\n`));
  });

for (const image of ['nginx', 'nginx:1.27', 'example.com:5000/library/nginx@sha256:00'])
  test(`${image} is reloaded`, () =>
    assert.deepEqual(propose(image).spec.handle, {
      signal: { signal: 'SIGHUP', process: 'nginx', container: 'app' },
      verify: { workers: 'Renewed' },
      restartOn: { auto: true },
    }));

for (const [image, example] of [
  ['httpd:2.4-alpine', 'httpd'],
  ['php:8.4-fpm', 'php-fpm'],
  ['example.com:5000/library/caddy@sha256:00', 'caddy'],
  ['varnish', 'varnish'],
  ['internetsystemsconsortium/bind9:9.20', 'bind'],
  ['boky/postfix', 'postfix'],
] as const)
  test(`${image} gets the commands of its tested example`, () => {
    const file = new URL(`../../examples/programs/${example}/1-policy.yaml`, import.meta.url);
    // Only BIND's example has its key in another place.
    const text = readFileSync(file, 'utf8')
      .replace(' -k, /etc/rndc/rndc.key,', '')
      .replaceAll(/container: \w+/g, 'container: app');
    const { check, exec } = parseAllDocuments(text).at(-1)?.toJS().spec.handle ?? {};
    const { spec } = propose(image);
    assert.deepEqual(spec.handle, { ...(check && { check }), exec, restartOn: { auto: true } });
    assert.deepEqual(spec.sources, [{ configMap: { name: 'web' } }]);
  });

test('an image that only resembles a known one gets no command', () => {
  for (const image of ['php:8.4-apache', 'varnish-exporter', 'busybox'])
    assert.deepEqual(Object.keys(propose(image, { command: ['httpd', '-f'] }).spec.handle ?? {}), [
      'fileWatch',
      'restartOn',
    ]);
});

for (const [image, args, command] of [
  [
    'caddy',
    ['run', '--config=/c/x', '--adapter', 'json'],
    'caddy reload --config /c/x --adapter json',
  ],
  ['caddy', ['sh', '-c', 'exec caddy run -c /c/x'], 'caddy reload --config /c/x'],
  ['httpd', ['httpd-foreground', '-f', '/c/x'], 'httpd -f /c/x -k graceful'],
] as const)
  test(`the command names the config of ${args.join(' ')}`, () => {
    const { exec } = propose(image, { args }).spec.handle as { exec: { command: string[] } };
    assert.equal(exec.command.join(' '), command);
  });

test('an edit of a variable restarts an app that reloads its files', () => {
  const { spec } = propose('nginx', { envFrom: [{ secretRef: { name: 'db' } }] });
  assert.deepEqual(
    [spec.sources, spec.handle?.['restartOn']],
    [
      [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }],
      { auto: true, variables: true, sources: ['Secret/db'] },
    ],
  );
});

test('an app whose pods the webhook would refuse is restarted, and the user learns why', () => {
  const { spec, stderr } = propose('nginx', {}, { runAsNonRoot: true });
  assert.equal(spec.handle, undefined);
  assert.match(
    stderr,
    /^the policy restarts pods, because the sidecar cannot be added: .*runAsUser/,
  );
});

test('--http-gate adds a gate, and keeps the class, its gates and the delivery of the label', () => {
  const http = [{ name: 'health', port: 80, path: '/health' }];
  const classOf = () => ReloadClassSpec.parse({ gates: { http } });
  const volumeMounts = [{ name: 'config', mountPath: '/etc/nginx/conf.d' }];
  const pod = {
    securityContext: { runAsUser: 101 },
    containers: [{ name: 'app', image: 'nginx', volumeMounts }],
    volumes: [{ name: 'config', configMap: { name: 'web' } }],
  };
  const raw = { metadata: { name: 'web' }, spec: { template: { spec: pod } } };
  const init = (bindingClass: string | null) =>
    proposePolicy(
      'Deployment',
      raw as unknown as RawWorkload,
      { ...NO_SURROUNDINGS, classOf, bindingClass },
      { port: 8080, path: '/orders' },
    );

  const spec = ReloadPolicySpec.parse((parse(init(null).stdout) as { spec: unknown }).spec);
  assert.deepEqual(
    spec.gates.http?.map(({ path }) => path),
    ['/health', '/orders'],
  );
  assert.equal(spec.className, 'default');
  assert.ok(spec.handle.restart);
  assert.match(init('strict').stderr.join(), /kubectl edit reloadclass strict/);
});
