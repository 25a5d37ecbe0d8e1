import assert from 'node:assert/strict';
import { test } from 'node:test';
import { previewProtection } from './preview-protection.ts';

const aProxy = (spec: object) => ({
  kind: 'Deployment',
  metadata: { name: 'proxy' },
  spec: { template: { spec } },
});

test("the manifests are enough to show each source's delivery, checks and protection gaps", () => {
  const proxy = aProxy({
    containers: [
      {
        name: 'app',
        image: 'traefik',
        volumeMounts: [
          { name: 'routes', mountPath: '/etc/traefik' },
          { name: 'tls', mountPath: '/tls' },
        ],
      },
    ],
    volumes: [
      { name: 'routes', configMap: { name: 'routes' } },
      { name: 'tls', secret: { secretName: 'tls' } },
    ],
  });
  const [row] = previewProtection([
    proxy,
    { kind: 'Certificate', metadata: { name: 'shop' }, spec: { secretName: 'tls' } },
  ]);
  assert.deepEqual(
    row?.deliveries.map(({ delivery }) => delivery),
    ['Watch', 'Live'],
  );
  assert.deepEqual(row.judgedBy, ['crashes', 'severe errors (not tried yet)', 'refusal gate']);
  assert.match(row.gap?.message ?? '', /Secret\/tls/);
});

test('a broken manifest is named, with its field', () => {
  assert.throws(
    () => previewProtection([aProxy({})]),
    /Deployment proxy is not valid: .*containers/,
  );
});

for (const [args, name, why] of [
  ['--configmap=$(POD_NAMESPACE)/routes', 'routes', 'the namespace is a variable'],
  ['-nginx-configmaps shop/routes', 'routes', 'the name is the next word'],
  ['--config-map-name=$(NAME)', 'from-env', 'the name is a variable'],
  ['--configmap=$(UNSET)', undefined, 'the name is unknown'],
  ['--configmap= serve', undefined, 'the value is empty'],
  ['--watch-configmaps=true --configmaps --quiet', undefined, 'the flag is a switch'],
  ['--configmap-namespace=shop --configmap=/etc/app', undefined, 'the value is not a name'],
  ['--status-config-map-name=state --lock-configmap=a', undefined, 'the app only writes it'],
] as const)
  test(`a flag names ${name ? 'a' : 'no'} ConfigMap that is read through the API: ${why}`, () => {
    const env = [{ name: 'NAME', value: 'from-env' }];
    const [row] = previewProtection([
      aProxy({ containers: [{ name: 'app', args: args.split(' '), env }] }),
    ]);
    assert.equal(/ConfigMap\/(.*), which/.exec(row?.blindSpots.join() ?? '')?.[1], name);
  });

test("a class's profile names such a ConfigMap, even for a workload without other config", () => {
  const profiles = [{ name: 'shop', images: ['shop'], apiConfigMaps: ['prices'] }];
  const [row] = previewProtection([
    {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadClass',
      metadata: { name: 'default' },
      spec: { profiles },
    },
    aProxy({ containers: [{ name: 'app', image: 'shop' }] }),
  ]);
  assert.match(row?.blindSpots.join() ?? '', /ConfigMap\/prices/);
  assert.deepEqual(row?.judgedBy, []);
});

test('other kinds that keep pods running are listed as not examined', () => {
  const pod = { containers: [{ name: 'app' }] };
  const specs = {
    Rollout: { workloadRef: { kind: 'Deployment', name: 'elsewhere' } },
    CloneSet: { template: { spec: pod } },
    Prometheus: {},
    Cluster: { instances: 3 },
    Pod: pod,
    Job: { template: { spec: { ...pod, restartPolicy: 'Never' } } },
    Service: { ports: [] },
    SealedSecret: { template: {} },
    ConfigMap: null,
  };
  const rows = previewProtection(
    Object.entries(specs).map(([kind, spec]) => ({ kind, metadata: { name: 'a' }, spec })),
  );
  assert.deepEqual(
    rows.map(({ workload }) => workload),
    ['rollout/a', 'cloneset/a', 'prometheus/a', 'cluster/a', 'pod/a'],
  );
  assert.ok(rows.every(({ gap }) => gap?.message.startsWith('not examined')));
});

for (const [kind, message] of [
  ['Deployment', /Deployment base, which is not in the files/],
  ['ReplicaSet', /only if it names a Deployment/],
] as const)
  test(`the gap of a Rollout says why its workloadRef to a ${kind} was not followed`, () => {
    const spec = { workloadRef: { kind, name: 'base' } };
    const [row] = previewProtection([
      { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', metadata: { name: 'a' }, spec },
    ]);
    assert.match(row?.gap?.message ?? '', message);
  });

test('an invalid policy in the files is an error', () => {
  const policy = { kind: 'ReloadPolicy', metadata: { name: 'a' }, spec: {} };
  assert.throws(() => previewProtection([policy]), /ReloadPolicy a: spec has no targets/);
});

test('a Rollout is examined, with its own template or that of its Deployment', () => {
  const containers = [{ name: 'app', envFrom: [{ configMapRef: { name: 'web' } }] }];
  const template = { spec: { containers } };
  const workloadRef = { kind: 'Deployment', name: 'c' };
  const rows = previewProtection([
    { kind: 'Rollout', metadata: { name: 'a' }, spec: { replicas: 1, template } },
    { kind: 'Rollout', metadata: { name: 'b' }, spec: { replicas: 3, workloadRef } },
    { kind: 'Deployment', metadata: { name: 'c' }, spec: { replicas: 0, template } },
  ]);
  assert.deepEqual(
    rows.map(({ workload, deliveries }) => `${workload} ${deliveries[0]?.delivery}`),
    ['rollout/a NextStart', 'rollout/b Restart', 'deployment/c Restart'],
  );
});

test('a CronJob that reads config is listed as unprotected', () => {
  const containers = [{ name: 'app', envFrom: [{ configMapRef: { name: 'web' } }] }];
  const spec = { jobTemplate: { spec: { template: { spec: { containers } } } } };
  const [row] = previewProtection([{ kind: 'CronJob', metadata: { name: 'a' }, spec }]);
  assert.match(`${row?.workload} ${row?.gap?.message}`, /^cronjob\/a unprotected/);
});

const CHECKSUM = { 'checksum/config': 'a'.repeat(64) };

// biome-ignore format: a table
for (const [what, given, expected] of [
  ['a profile that reloads', {}, /; nginx can reload it: .*delivery=Auto$/],
  ['an unknown program', { image: 'shop/app' }, /known in its pods$/],
  ['a subPath', { subPath: 'a.conf' }, /known in its pods$/],
  ['pods that get no sidecar', { user: { runAsNonRoot: true } }, /known in its pods$/],
  ['a chosen Restart', { delivery: 'Restart', annotations: CHECKSUM }, /says so$/],
  ['Auto', { delivery: 'Auto' }, /does not read an edit$/],
  ['Auto and a checksum', { delivery: 'Auto', annotations: CHECKSUM }, /checksum\/config .* anyway: .* remove/],
  ['the checksum of a Secret', { delivery: 'Auto', annotations: { 'checksum/secret': 'a'.repeat(64) } }, /does not read an edit$/],
  ['a StatefulSet and a checksum', { kind: 'StatefulSet', annotations: CHECKSUM }, /checksum\/config .* anyway$/],
] as const)
  test(`status says how to save restarts only where that works: ${what}`, () => {
    const { kind, image, subPath, user, delivery, annotations } = {
      kind: 'Deployment', image: 'nginx', subPath: undefined, user: { runAsUser: 101 },
      delivery: '', annotations: {}, ...given,
    };
    const volumeMounts = [{ name: 'config', mountPath: '/etc/nginx/conf.d', subPath }];
    const spec = {
      securityContext: user,
      containers: [{ name: 'app', image, volumeMounts }],
      volumes: [{ name: 'config', configMap: { name: 'web' } }],
    };
    const metadata = { name: 'web', annotations: { 'fleetreload.dev/delivery': delivery } };
    const template = { metadata: { annotations }, spec };
    const [row] = previewProtection([{ kind, metadata, spec: { replicas: 3, template } }]);
    assert.match(row?.deliveries[0]?.why ?? '', expected);
  });
