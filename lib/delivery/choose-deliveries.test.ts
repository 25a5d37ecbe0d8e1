/**
 * Tests how the operator chooses each source's delivery: the way in which an edit reaches the pods.
 * By default, the workload has three pods and can surge by one. Its only container mounts the
 * ConfigMap web at /etc/app.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../crds/profile.ts';
import { workloadId } from '../workloads/workload-id.ts';
import { chooseDeliveries, type DeliveryInput, type SourceState } from './choose-deliveries.ts';
import { readConfigShape } from './config-shape.ts';
import { findCheckCommand, toPolicyFields } from './delivery-fields.ts';
import { profilesOfClass } from './recognize-programs.ts';
import { categorize } from './source-category.ts';

/** Changes to the defaults. `app` overrides the container's fields, and `second` adds another. */
type Given = {
  readonly app?: object;
  readonly second?: object;
  readonly pod?: object;
  readonly workload?: Partial<DeliveryInput['workload']>;
  readonly annotations?: Record<string, string>;
  readonly category?: SourceState;
  readonly profiles?: Profile[];
  readonly liveBan?: string;
  readonly namespaceDelivery?: string;
  readonly tooFast?: readonly string[];
};

const MOUNT = { name: 'config', mountPath: '/etc/app' };
const SINGLE_POD = { wanted: 1, surge: 0 };
const SUB_PATH = { volumeMounts: [{ ...MOUNT, subPath: 'app.conf' }] };
const NEW_FIELD = { volumes: [{ name: 'config', configMap: { name: 'web', defaultUser: 7 } }] };
const PASSWORD = { envFrom: [{ secretRef: { name: 'db' } }] };
const TRAEFIK = {
  image: 'example.com:5000/traefik:3',
  args: ['--providers.file.directory=/etc/app'],
};
const NGINX = { image: 'nginx', args: ['-c', '/etc/app/nginx.conf'] };
const prometheus = (...flags: string[]) => ({
  image: 'prom/prometheus',
  args: ['--config.file=/etc/app/p.yml', ...flags],
});
const argoCd = (mountPath: string, component = 'repo-server') => ({
  image: 'argoproj/argocd:v3',
  args: [`/usr/local/bin/argocd-${component}`],
  volumeMounts: [{ ...MOUNT, mountPath }],
});
const KNOWN_HOSTS = argoCd('/app/config/ssh');
const deliveryAnnotation = (value: string) => ({ 'fleetreload.dev/delivery': value });
/** Asks Stakater's Reloader to restart the pods after each edit. */
const RELOADER = { 'reloader.stakater.com/auto': 'true' };
const BUNDLE = {
  category: categorize({
    metadata: {
      name: 'web',
      namespace: 'shop',
      uid: '1',
      resourceVersion: '1',
      labels: { 'trust.cert-manager.io/bundle': 'web' },
    },
  }),
};

function choose({
  app,
  second,
  pod,
  workload,
  annotations,
  category = 'config',
  profiles = [],
  liveBan,
  namespaceDelivery,
  tooFast = [],
}: Given) {
  const container = { name: 'app', image: 'shop', volumeMounts: [MOUNT] };
  const containers = [
    { ...container, ...app },
    ...(second ? [{ ...container, name: 'second', ...second }] : []),
  ];
  const shape = readConfigShape(
    { spec: { containers, volumes: [{ name: 'config', configMap: { name: 'web' } }], ...pod } },
    annotations,
  );
  const deliveries = chooseDeliveries({
    workload: { owner: workloadId('Deployment', 'web'), wanted: 3, surge: 1, ...workload },
    shape,
    profiles: profilesOfClass({ profiles }),
    categories: new Map([['ConfigMap/web', category]]),
    liveBan: liveBan ?? null,
    namespaceDelivery,
    tooFast,
  });
  return { ...deliveries, fields: toPolicyFields(deliveries, shape) };
}

/**
 * `deliveries` has one word for each source: the ConfigMap web, then the Secret db if it is used.
 */
const CASES: readonly (readonly [title: string, given: Given, deliveries: string])[] = [
  ['an ordinary app', {}, 'Restart'],
  ['an unknown update strategy', { workload: { ownPace: 'UnknownStrategy' } }, 'Live'],
  ['an unknown volume field, which a pin keeps', { pod: NEW_FIELD }, 'Restart'],
  ['a file watcher with an unknown volume field', { app: TRAEFIK, pod: NEW_FIELD }, 'Live'],
  ['a file watcher in gVisor', { app: TRAEFIK, pod: { runtimeClassName: 'gvisor' } }, 'Live'],
  ['an ordinary app in gVisor', { pod: { runtimeClassName: 'gvisor' } }, 'Restart'],
  ['a program that watches its files', { app: TRAEFIK }, 'Watch'],
  [
    'a file watcher that watches another path',
    { app: { ...TRAEFIK, args: ['--providers.file.directory=/etc/application'] } },
    'Restart',
  ],
  ['a file watcher with a subPath', { app: { ...TRAEFIK, ...SUB_PATH } }, 'Restart'],
  ['a file watcher with a password', { app: { ...TRAEFIK, ...PASSWORD } }, 'Watch Restart'],
  [
    'a file watcher in a pod where the sidecar cannot run',
    { app: TRAEFIK, pod: { hostNetwork: true } },
    'Live',
  ],
  [
    'a file watcher with a Restart annotation',
    { app: TRAEFIK, annotations: deliveryAnnotation('Restart') },
    'Restart',
  ],
  [
    'a file watcher whose profile the class overrides',
    { app: TRAEFIK, profiles: [{ name: 'traefik' }] },
    'Restart',
  ],
  [
    'a program with a custom profile in the class',
    { profiles: [{ name: 'shop', images: ['shop'], paths: ['/etc/app'], watches: true }] },
    'Watch',
  ],
  ['a reloader by its name', { second: { name: 'config-reloader' } }, 'Watch'],
  ['a reloader by its arguments', { second: { args: ['--watched-dir=/etc/app'] } }, 'Watch'],
  ['a reloader of other files', { second: { name: 'reloader', volumeMounts: [] } }, 'Restart'],
  [
    'a container whose name and arguments only resemble a reloader',
    { second: { name: 'cloudwatch', args: ['--preload', '--watch-namespace'] } },
    'Restart',
  ],
  ['a certificate', { category: 'certificate' }, 'Live'],
  ['a certificate with a subPath', { category: 'certificate', app: SUB_PATH }, 'Restart'],
  ['a certificate and Reloader', { category: 'certificate', annotations: RELOADER }, 'Restart'],
  ['a CA bundle', BUNDLE, 'Live'],
  ['a CA bundle with a subPath', { ...BUNDLE, app: SUB_PATH }, 'Live'],
  ['a CA bundle and Reloader', { ...BUNDLE, annotations: RELOADER }, 'Live'],
  [
    'a CA bundle that the annotation names',
    { ...BUNDLE, annotations: deliveryAnnotation('web=Restart') },
    'Restart',
  ],
  [
    'a CA bundle and an annotation for all sources',
    { ...BUNDLE, annotations: deliveryAnnotation('Watch') },
    'Watch',
  ],
  [
    'a CA bundle and an annotation for another source',
    { ...BUNDLE, app: PASSWORD, annotations: deliveryAnnotation('db=Restart') },
    'Live Restart',
  ],
  ['known hosts and a password', { app: { ...KNOWN_HOSTS, ...PASSWORD } }, 'Live Restart'],
  ['known hosts under a binding class', { app: KNOWN_HOSTS, liveBan: 'banned' }, 'Watch'],
  ['known hosts that another program reads, too', { app: KNOWN_HOSTS, second: {} }, 'Live'],
  ['known hosts that are also read by subPath', { app: KNOWN_HOSTS, second: SUB_PATH }, 'Restart'],
  ['GPG keys of Argo CD', { app: argoCd('/app/config/gpg/source') }, 'Live'],
  ['other files of Argo CD', { app: argoCd('/app/config') }, 'Restart'],
  ['a single Redis', { workload: { wanted: 1 }, app: { image: 'redis-stack-server' } }, 'Watch'],
  ['a single NATS', { workload: { wanted: 1 }, app: { image: 'nats' } }, 'Watch'],
  ['a single pod and Reloader', { workload: SINGLE_POD, annotations: RELOADER }, 'Restart'],
  ['OnDelete and Reloader', { workload: { isOnDelete: true }, annotations: RELOADER }, 'Watch'],
  ['a single pod', { workload: SINGLE_POD }, 'Watch'],
  ['a single pod with a subPath', { workload: SINGLE_POD, app: SUB_PATH }, 'NextStart'],
  [
    'a single pod with a file and a password',
    { workload: SINGLE_POD, app: PASSWORD },
    'Watch Live',
  ],
  ['a single pod that can surge', { workload: { wanted: 1 } }, 'Restart'],
  [
    'a single pod whose profile has state',
    { workload: { wanted: 1 }, app: { image: 'valkey' } },
    'Watch',
  ],
  [
    'a single pod with an endpoint',
    { workload: SINGLE_POD, app: prometheus('--web.enable-lifecycle') },
    'Reload',
  ],
  ['a single pod whose endpoint is off', { workload: SINGLE_POD, app: prometheus() }, 'Watch'],
  [
    'a single pod whose endpoint has moved',
    { workload: SINGLE_POD, app: prometheus('--web.enable-lifecycle', '--web.listen-address=:80') },
    'Reload',
  ],
  ['a single pod that needs a signal', { workload: SINGLE_POD, app: NGINX }, 'Watch'],
  [
    'a signal that was asked for',
    { app: NGINX, annotations: deliveryAnnotation('Reload') },
    'Reload',
  ],
  [
    'Watch for all, beside a variable',
    { app: PASSWORD, annotations: deliveryAnnotation('Watch') },
    'Watch Restart',
  ],
  [
    'an annotation for one source',
    { app: PASSWORD, annotations: deliveryAnnotation('Watch, secret/db=Live') },
    'Watch Live',
  ],
];

for (const [title, given, expected] of CASES)
  test(`${title}: ${expected}`, () =>
    assert.equal(
      choose(given)
        .sources.map(({ delivery }) => delivery)
        .join(' '),
      expected,
    ));

for (const [value, pattern] of [
  ['watch', /unknown value "watch".*Watch, Reload, Restart, NextStart, Live/],
  ['wbe=Live', /names "wbe"/],
  ['db=Watch', /needs a source that is mounted/],
  ['Reload', /whose profile can reload/],
] as const)
  test(`the annotation "${value}" is a mistake, and allows no restart`, () => {
    const { mistake, harm } = choose({
      app: PASSWORD,
      annotations: { ...deliveryAnnotation(value), ...RELOADER },
    });
    assert.match(mistake ?? '', pattern);
    assert.equal(harm, 'InvalidAnnotation');
  });

const STATEFUL = { owner: workloadId('StatefulSet', 'web') };

for (const [title, given, deliveries, isAuto] of [
  ['an unknown app', {}, 'Watch', true],
  ['an unknown app with a variable', { app: PASSWORD }, 'Watch Restart', true],
  ['a subPath', { app: SUB_PATH }, 'Restart', false],
  ['nginx', { app: NGINX }, 'Reload', true],
  ['a program that watches', { app: TRAEFIK }, 'Watch', true],
  ['a pod that cannot have the sidecar', { pod: { hostPID: true } }, 'Restart', false],
  ['a certificate', { category: 'certificate' }, 'Live', false],
  ['a source that keeps changing', { tooFast: ['ConfigMap/web'] }, 'Watch', false],
  ['a StatefulSet', { workload: STATEFUL }, 'Watch', false],
  ['nginx in a StatefulSet', { app: NGINX, workload: STATEFUL }, 'Reload', false],
  ['a StatefulSet with a subPath', { app: SUB_PATH, workload: STATEFUL }, 'NextStart', false],
] satisfies [string, Given, string, boolean][])
  test(`with Auto, ${title} gets ${deliveries}, ${isAuto ? 'and may be replaced' : 'without restartOn.auto'}`, () => {
    for (const asked of [
      { annotations: deliveryAnnotation('Auto') },
      { namespaceDelivery: 'Auto' },
    ]) {
      const { sources, mistake, fields } = choose({ ...given, ...asked });
      const { restartOn } = (fields.handle ?? {}) as { restartOn?: { auto?: true } };
      assert.deepEqual(
        [sources.map(({ delivery }) => delivery).join(' '), restartOn?.auto === true, mistake],
        [deliveries, isAuto, null],
      );
    }
  });

test("a workload's delivery wins over Auto on its namespace, which takes no other value", () => {
  const own = choose({ annotations: deliveryAnnotation('Watch'), namespaceDelivery: 'Auto' });
  assert.deepEqual(own.fields.handle, { fileWatch: {} });
  const { sources, mistake } = choose({ namespaceDelivery: 'Watch' });
  assert.equal(sources[0]?.delivery, 'Restart');
  assert.match(mistake ?? '', /can only be Auto/);
});

test('one policy has the watched file and the password, and reads the log for a refusal', () => {
  assert.partialDeepStrictEqual(choose({ app: { ...TRAEFIK, ...PASSWORD } }).fields, {
    sources: [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }],
    handle: { fileWatch: {}, restartOn: { variables: true, sources: ['Secret/db'] } },
    gates: { refusal: { container: 'app' } },
  });
});

test('a missing file is a refusal, unless the program scans the whole directory', () => {
  const ignoredBy = (app: typeof TRAEFIK) => choose({ app }).fields.gates?.refusal.ignore;
  const withOneFile = { ...TRAEFIK, args: ['--providers.file.filename=/etc/app/routes.yml'] };
  assert.deepEqual(ignoredBy(TRAEFIK), ['no such file or directory']);
  assert.equal(ignoredBy(withOneFile), undefined);
  assert.equal(ignoredBy(prometheus('--web.enable-lifecycle')), undefined);
});

test('the check command gets the file that the container names', () => {
  assert.deepEqual(findCheckCommand(choose({ app: NGINX }))?.command, [
    'nginx',
    '-t',
    '-c',
    '/etc/app/nginx.conf',
  ]);
});

for (const value of ['Live', 'web=Live', 'Restart, db=NextStart', 'nonsense'])
  test(`under a binding class, the annotation "${value}" makes no source Live`, () => {
    const given = { app: PASSWORD, annotations: deliveryAnnotation(value) };
    assert.ok(choose(given).sources.some(({ delivery }) => delivery === 'Live'));
    const { sources, mistake } = choose({ ...given, liveBan: 'banned' });
    assert.deepEqual(
      sources.map(({ delivery }) => delivery),
      ['Restart', 'Restart'],
    );
    assert.match(mistake ?? '', /^banned/);
  });

test('an annotation that names a lock is reported, and the other sources keep their delivery', () => {
  const ask = (value: string) =>
    choose({ category: 'ignored', app: PASSWORD, annotations: deliveryAnnotation(value) });
  const { mistake, sources } = ask('web=Restart');
  assert.match(mistake ?? '', /is ignored for ConfigMap\/web: .* Remove/);
  assert.equal(sources.map(({ delivery }) => delivery).join(' '), 'Live Restart');
  assert.equal(ask('Restart').mistake, null);
  assert.equal(ask('web=Live').mistake, null);
});

test('a binding class leaves a mounted certificate to the kubelet, and restarts no only pod', () => {
  const given = { annotations: deliveryAnnotation('Live'), liveBan: 'banned' };
  assert.equal(choose({ ...given, category: 'certificate' }).sources[0]?.delivery, 'Live');
  assert.equal(choose({ ...given, workload: SINGLE_POD }).sources[0]?.delivery, 'Watch');
});

for (const [value, expected, why] of [
  ['web=Watch, db=Live', ['Watch', 'Restart'], 'the permitted part stays'],
  ['web=NextStart, db=Live', ['Restart', 'Restart'], 'NextStart beside Restart would be Live'],
] as const)
  test(`under a binding class, "${value}" gives ${expected.join(' and ')}: ${why}`, () => {
    const { sources, mistake } = choose({
      app: PASSWORD,
      annotations: deliveryAnnotation(value),
      liveBan: 'banned',
    });
    assert.deepEqual(
      sources.map(({ delivery }) => delivery),
      expected,
    );
    assert.match(mistake ?? '', /^banned.*Secret\/db/);
  });

test('an edit that NATS can only apply at its next start is no refusal', () => {
  const given = { app: { image: 'nats:2-alpine' }, second: { name: 'reloader' } };
  assert.ok(choose(given).fields.gates?.refusal.ignore?.includes('config reload not supported'));
});

for (const image of ['fluent-bit', 'opentelemetry-collector'])
  test(`the counters and checks of ${image} do not replace those of an app beside it`, () => {
    const listProfiles = (second: object) =>
      choose({ app: { image }, second }).programs.map(({ profile }) => profile.name);
    assert.deepEqual(listProfiles(NGINX), ['nginx']);
    assert.deepEqual(listProfiles({ image: 'shop' }), []);
    assert.deepEqual(listProfiles({ name: 'reloader' }), [image]);
  });

for (const [component, expected] of [
  ['server', ['argocd-cm', 'argocd-rbac-cm']],
  ['applicationset-controller', ['argocd-cm']],
  ['notifications', ['argocd-notifications-cm']],
  ['repo-server', undefined],
] as const)
  test(`argocd-${component} has its own API ConfigMaps, and no certificate restarts it`, () => {
    const { programs, sources } = choose({ app: argoCd('/app/config/tls', component) });
    assert.deepEqual(programs[0]?.profile.apiConfigMaps, expected);
    assert.equal(sources[0]?.delivery, 'Live');
  });
