import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../crds/profile.ts';
import { chooseDeliveries, type DeliveryInput, type SourceState } from './choose-deliveries.ts';
import { readConfigShape } from './config-shape.ts';
import { findCheckCommand, toPolicyFields } from './delivery-fields.ts';
import { profilesOfClass } from './recognize-programs.ts';

type Given = {
  readonly app?: object;
  readonly second?: object;
  readonly pod?: object;
  readonly workload?: Partial<DeliveryInput['workload']>;
  readonly annotations?: Record<string, string>;
  readonly category?: SourceState;
  readonly profiles?: Profile[];
};

const MOUNT = { name: 'config', mountPath: '/etc/app' };
const FRAGILE = { wanted: 1, surge: 0 };
const SUB_PATH = { volumeMounts: [{ ...MOUNT, subPath: 'app.conf' }] };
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
const asking = (value: string) => ({ 'fleetreload.dev/delivery': value });
const RELOADER = { 'reloader.stakater.com/auto': 'true' };

function choose({
  app,
  second,
  pod,
  workload,
  annotations,
  category = 'config',
  profiles = [],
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
    workload: { wanted: 3, surge: 1, ...workload },
    shape,
    profiles: profilesOfClass({ profiles }),
    categories: new Map([['ConfigMap/web', category]]),
  });
  return { ...deliveries, fields: toPolicyFields(deliveries, shape) };
}

const CASES: readonly (readonly [string, Given, string])[] = [
  ['an ordinary app', {}, 'Restart'],
  ['a program that watches its files', { app: TRAEFIK }, 'Watch'],
  [
    'that program with another mount',
    { app: { ...TRAEFIK, args: ['--providers.file.directory=/etc/application'] } },
    'Restart',
  ],
  ['that program with a subPath', { app: { ...TRAEFIK, ...SUB_PATH } }, 'Restart'],
  ['that program with a password', { app: { ...TRAEFIK, ...PASSWORD } }, 'Watch Restart'],
  [
    'that program where the sidecar cannot run',
    { app: TRAEFIK, pod: { hostNetwork: true } },
    'Live',
  ],
  ['that program with an annotation', { app: TRAEFIK, annotations: asking('Restart') }, 'Restart'],
  [
    'that program, if the class replaces its profile',
    { app: TRAEFIK, profiles: [{ name: 'traefik' }] },
    'Restart',
  ],
  [
    "a program of the class's own",
    { profiles: [{ name: 'shop', images: ['shop'], paths: ['/etc/app'], watches: true }] },
    'Watch',
  ],
  ['a reloader by its name', { second: { name: 'config-reloader' } }, 'Watch'],
  ['a reloader by its arguments', { second: { args: ['--watched-dir=/etc/app'] } }, 'Watch'],
  ['a reloader of other files', { second: { name: 'reloader', volumeMounts: [] } }, 'Restart'],
  [
    'a container that only sounds like one',
    { second: { name: 'cloudwatch', args: ['--preload', '--watch-namespace'] } },
    'Restart',
  ],
  ['a certificate', { category: 'certificate' }, 'Live'],
  ['a certificate with a subPath', { category: 'certificate', app: SUB_PATH }, 'Restart'],
  ['a certificate and Reloader', { category: 'certificate', annotations: RELOADER }, 'Restart'],
  ['an only pod and Reloader', { workload: FRAGILE, annotations: RELOADER }, 'Restart'],
  ['OnDelete and Reloader', { workload: { isOnDelete: true }, annotations: RELOADER }, 'Watch'],
  ['an only pod', { workload: FRAGILE }, 'Watch'],
  ['an only pod with a subPath', { workload: FRAGILE, app: SUB_PATH }, 'NextStart'],
  ['an only pod with a file and a password', { workload: FRAGILE, app: PASSWORD }, 'Watch Live'],
  ['an only pod that can surge', { workload: { wanted: 1 } }, 'Restart'],
  [
    'an only pod whose profile has state',
    { workload: { wanted: 1 }, app: { image: 'valkey' } },
    'Watch',
  ],
  [
    'an only pod with an endpoint',
    { workload: FRAGILE, app: prometheus('--web.enable-lifecycle') },
    'Reload',
  ],
  ['an only pod whose endpoint is off', { workload: FRAGILE, app: prometheus() }, 'Watch'],
  [
    'an only pod whose endpoint has moved',
    { workload: FRAGILE, app: prometheus('--web.enable-lifecycle', '--web.listen-address=:80') },
    'Watch',
  ],
  ['an only pod that needs a signal', { workload: FRAGILE, app: NGINX }, 'Watch'],
  ['a signal that was asked for', { app: NGINX, annotations: asking('Reload') }, 'Reload'],
  [
    'Watch for all, beside a variable',
    { app: PASSWORD, annotations: asking('Watch') },
    'Watch Restart',
  ],
  [
    'an annotation for one source',
    { app: PASSWORD, annotations: asking('Watch, secret/db=Live') },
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

for (const [value, words] of [
  ['watch', /unknown value "watch".*Watch, Reload, Restart, NextStart, Live/],
  ['wbe=Live', /names "wbe"/],
  ['db=Watch', /needs a source that is mounted/],
  ['Reload', /whose profile can reload/],
] as const)
  test(`the annotation "${value}" is a mistake, and allows no restart`, () => {
    const { mistake, harm } = choose({
      app: PASSWORD,
      annotations: { ...asking(value), ...RELOADER },
    });
    assert.match(mistake ?? '', words);
    assert.equal(harm, 'InvalidAnnotation');
  });

test('one policy has the watched file and the password, and reads the log for a refusal', () => {
  assert.partialDeepStrictEqual(choose({ app: { ...TRAEFIK, ...PASSWORD } }).fields, {
    sources: [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }],
    handle: { fileWatch: {}, restartOn: { variables: true, sources: ['Secret/db'] } },
    gates: { refusal: { container: 'app' } },
  });
});

test('the check command gets the file that the container names', () => {
  assert.deepEqual(findCheckCommand(choose({ app: NGINX }))?.command, [
    'nginx',
    '-t',
    '-c',
    '/etc/app/nginx.conf',
  ]);
});
