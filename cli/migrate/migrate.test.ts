/**
 * Tests how the annotations of other reload tools become ReloadPolicies. The tools are Stakater
 * Reloader, wave, and the Spring Cloud Kubernetes Configuration Watcher.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { parseObjects } from '../manifests/files.ts';
import { lintFiles } from '../manifests/lint.ts';
import { type AnnotatedObject, migrateObjects } from './migrate.ts';

const migrated = (text: string) =>
  migrateObjects(
    parseObjects([{ name: 'all.yaml', text }]).map(({ value }) => value as AnnotatedObject),
  );

type PrintedPolicy = {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly sources: readonly object[] } & Readonly<Record<string, unknown>>;
};
const policiesIn = (text: string) =>
  parseAllDocuments(text).map((it) => it.toJS() as PrintedPolicy);

const aWorkload = (annotations: string, kind = 'Deployment') => `
kind: ${kind}
metadata: { name: web, namespace: shop, annotations: { ${annotations} } }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      volumes: [{ name: config, configMap: { name: web-config } }, { name: more, configMap: { name: web-more } }]
      containers:
        - name: app
          ports: [{ name: http, containerPort: 8081 }]
          envFrom: [{ secretRef: { name: web-login } }]
`;
const CONFIG = { configMap: { name: 'web-config' } };
const MORE = { configMap: { name: 'web-more' } };
const LOGIN = { secret: { name: 'web-login' } };

for (const [annotations, sources, why] of [
  ['reloader.stakater.com/auto: "true"', null, 'every source that the pods refer to'],
  ['configmap.reloader.stakater.com/auto: "true"', [CONFIG, MORE], 'only ConfigMaps'],
  ['secret.reloader.stakater.com/auto: "true"', [LOGIN], 'only Secrets'],
  [
    'configmap.reloader.stakater.com/reload: "web-more, other"',
    [MORE],
    'the sources that the annotation names',
  ],
  [
    'configmap.reloader.stakater.com/reload: "web-.*"',
    [CONFIG, MORE],
    'a name in the annotation is a regular expression',
  ],
  [
    'reloader.stakater.com/auto: "true", configmaps.exclude.reloader.stakater.com/reload: "web-more"',
    [CONFIG, LOGIN],
    'every source except the excluded one',
  ],
  ['reloader.stakater.com/search: "true"', [MORE], 'the sources that are annotated as a match'],
  [
    'wave.pusher.com/update-on-config-change: "true"',
    null,
    'Wave watches every source that the pods refer to',
  ],
] as const)
  test(`${annotations} becomes a policy that names ${sources === null ? 'no sources' : `${sources.length} sources`}: ${why}`, () => {
    const marked =
      'kind: ConfigMap\nmetadata: { name: web-more, annotations: { reloader.stakater.com/match: "true" } }\n';
    const { exitCode, stdout } = migrated(`${aWorkload(annotations)}---\n${marked}`);
    assert.equal(exitCode, 0);
    assert.deepEqual(policiesIn(stdout)[0]?.spec, {
      ...(sources !== null && { sources }),
      handle: { restart: {} },
      targets: { selector: { matchLabels: { app: 'web' } } },
    });
    assert.deepEqual(lintFiles([{ name: 'policies.yaml', text: stdout }]).stderr, []);
  });

test('a pause after each reload becomes the minimum interval between rollouts', () => {
  const { stdout } = migrated(
    aWorkload(
      'reloader.stakater.com/auto: "true", deployment.reloader.stakater.com/pause-period: "5m"',
    ),
  );
  assert.deepEqual(policiesIn(stdout)[0]?.spec['trigger'], { minInterval: '5m' });
});

test('migrate reports sources that the pods do not use, and workloads that have no equivalent', () => {
  const other = migrated(
    aWorkload(
      'wave.pusher.com/update-on-config-change: "true", wave.pusher.com/extra-secrets: "ops/key"',
    ),
  );
  assert.match(
    other.stderr[0] ?? '',
    /^Deployment web \(wave\): it restarts for Secret ops\/key, which its pods neither mount nor take variables from/,
  );
  const job = migrated(aWorkload('reloader.stakater.com/auto: "true"', 'Job'));
  assert.equal(job.stdout, '');
  assert.deepEqual(job.stderr, [
    'Job web (Stakater Reloader): no policy: each pod of a Job reads its config as it starts',
  ]);
});

const SERVICE = `
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
`;
const SPRING_CONFIG_MAP =
  'kind: ConfigMap\nmetadata: { name: web-config, annotations: { spring.cloud.kubernetes.configmap.apps: "web, other" } }\n';

test("the Spring watcher's refresh becomes an HTTP handle on the Service's target port", () => {
  const { stdout, stderr } = migrated([aWorkload(''), SERVICE, SPRING_CONFIG_MAP].join('---\n'));
  const [policy] = policiesIn(stdout);
  assert.deepEqual(stderr, []);
  assert.deepEqual(policy?.spec.sources, [CONFIG]);
  assert.deepEqual(policy?.spec['handle'], { http: { port: 8081, path: '/actuator/refresh' } });
});

test('migrate supports a custom Spring actuator location', () => {
  const service = SERVICE.replace(
    'name: web',
    'name: web, annotations: { boot.spring.io/actuator: "http://:9090/manage" }',
  );
  const [policy] = policiesIn(
    migrated([aWorkload(''), service, SPRING_CONFIG_MAP].join('---\n')).stdout,
  );
  assert.deepEqual(policy?.spec['handle'], { http: { port: 9090, path: '/manage/refresh' } });
});

test('an app that reads its config through the API is told to mount it', () => {
  const { stdout, stderr } = migrated(
    [aWorkload(''), SERVICE, SPRING_CONFIG_MAP.replace('web-config', 'web-remote')].join('---\n'),
  );
  assert.equal(stdout, '');
  assert.match(stderr[0] ?? '', /its app reads ConfigMap web-remote through the API: mount it/);
});

test('two workloads with the same name get policies with different names', () => {
  const both = [
    aWorkload('reloader.stakater.com/auto: "true"'),
    aWorkload('reloader.stakater.com/auto: "true"', 'StatefulSet'),
  ].join('---\n');
  assert.deepEqual(
    policiesIn(migrated(both).stdout).map(({ metadata }) => metadata.name),
    ['web-deployment', 'web-statefulset'],
  );
});

test('migrate reports that no other tool is configured', () => {
  assert.deepEqual([migrated(aWorkload('')).exitCode, migrated(aWorkload('')).stdout], [1, '']);
});

test('docs/guides/migrate.md has a section for each tool', () => {
  const page = readFileSync('docs/guides/migrate.md', 'utf8');
  for (const tool of ['Stakater Reloader', 'wave', 'Spring Cloud Kubernetes Configuration Watcher'])
    assert.match(page, new RegExp(`^## ${tool}$`, 'm'));
});
