/**
 * The sidecar must fill a volume as the kubelet does. One pod mounts each volume twice, once filled
 * by each of them. The test compares names, modes, groups, link targets and bytes from inside the
 * app's container.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import type { Ack, Assign } from '../../../lib/protocol/protocol.ts';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import {
  anAssignment,
  type Bytes,
  type OperatorDouble,
  operatorDouble,
} from '../../../sidecar/testing/operator-double.ts';
import { kubectl } from '../../support/kubectl.ts';
import { machine } from '../../support/machine.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { until } from '../../support/until.ts';

type SourceRef = {
  readonly name?: string;
  readonly secretName?: string;
  readonly optional?: boolean;
  readonly defaultMode?: number;
};
type VolumeSource = SourceRef & {
  readonly items?: readonly {
    readonly key: string;
    readonly path: string;
    readonly mode?: number;
  }[];
};
type Projection = { readonly configMap?: VolumeSource; readonly secret?: VolumeSource };
type Shape = Projection & {
  readonly projected?: { readonly defaultMode?: number; readonly sources: readonly Projection[] };
};

const namespace = `files-${randomBytes(4).toString('hex')}`;
let operator: OperatorDouble;

/** Volumes of the ConfigMap `web`, the Secret `tls`, and the missing ConfigMap `none`. */
const SHAPES: Readonly<Record<string, Shape>> = {
  'every-key': { configMap: { name: 'web' } },
  'default-mode': { configMap: { name: 'web', defaultMode: 0o440 } },
  'items-in-folders': {
    configMap: {
      name: 'web',
      items: [
        { key: 'a.conf', path: 'sites/a.conf' },
        { key: 'b.conf', path: 'sites/deep/er/b.conf', mode: 0o400 },
        { key: 'a.conf', path: 'top.conf', mode: 0o755 },
      ],
    },
  },
  'a-path-to-clean': {
    configMap: { name: 'web', items: [{ key: 'a.conf', path: './sites//a.conf' }] },
  },
  'missing-keys': {
    configMap: {
      name: 'web',
      optional: true,
      items: [
        { key: 'a.conf', path: 'a' },
        { key: 'no-such', path: 'gone/b' },
      ],
    },
  },
  'missing-source': { configMap: { name: 'none', optional: true } },
  secret: { secret: { secretName: 'tls', defaultMode: 0o400 } },
  'secret-items': {
    secret: {
      secretName: 'tls',
      items: [{ key: 'tls.key', path: 'private/tls.key', mode: 0o440 }],
    },
  },
  'later-wins': {
    projected: {
      sources: [
        { configMap: { name: 'web' } },
        { secret: { name: 'tls', items: [{ key: 'tls.key', path: 'a.conf' }] } },
      ],
    },
  },
  'one-folder-of-two': {
    projected: {
      defaultMode: 0o600,
      sources: [
        { configMap: { name: 'web', items: [{ key: 'a.conf', path: 'x/a', mode: 0o444 }] } },
        { secret: { name: 'tls', items: [{ key: 'tls.crt', path: 'x/y/b' }] } },
        { configMap: { name: 'none', optional: true } },
      ],
    },
  },
};

const FIRST: Bytes = {
  'configmaps/web': {
    'a.conf': 'A',
    'b.conf': 'B',
    '.hidden': 'H',
    'a..b': '',
    UPPER_case: 'U',
    binary: Buffer.from([0, 255, 10]),
  },
  'secrets/tls': { 'tls.crt': 'C', 'tls.key': 'K' },
  'configmaps/none': {},
};
/** The update changes, removes and adds keys. */
const SECOND: Bytes = {
  'configmaps/web': { 'a.conf': 'A2', 'b.conf': 'B', 'c.conf': 'C' },
  'secrets/tls': { 'tls.crt': 'C', 'tls.key': 'K2', extra: 'E' },
  'configmaps/none': {},
};

before(async () => {
  const host = machine();
  const ca = await testCa();
  operator = await operatorDouble(ca, { host, names: [host] });
  await apply(
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'fleetreload-ca', namespace },
      data: { 'ca.crt': ca.ca },
    },
    ...objectsOf(FIRST),
  );
});

after(async () => {
  await kubectl(['delete', 'namespace', namespace, '--wait=false']);
  await operator?.close();
});

for (const [title, pod, fsGroup] of [
  ['with an fsGroup', 'grouped', 2000],
  ['without one', 'plain', null],
] as const) {
  test(`${Object.keys(SHAPES).length} volumes look as the kubelet's do, in a pod ${title}, at first and after an update`, async () => {
    await apply(...objectsOf(FIRST));
    await aPod(pod, fsGroup);
    await assertVolumesMatch(pod, fsGroup);
    await apply(...objectsOf(SECOND));
    assert.deepEqual(await assign(SECOND, { epoch: [1, 2], attempt: '2.1' }), {
      kind: 'applied',
      proof: 'Delivered',
      agoMs: 0,
    });
    await assertVolumesMatch(pod, fsGroup);
  });
}

/**
 * Compares our volumes with the kubelet's. Annotating the pod makes the kubelet sync it at once
 * instead of within a minute.
 */
async function assertVolumesMatch(pod: string, fsGroup: number | null): Promise<void> {
  let listings = { ours: '', kubelets: '' };
  const syncAndCompare = async () => {
    await kubectl([
      '-n',
      namespace,
      'annotate',
      'pod',
      pod,
      '--overwrite',
      `look=${randomBytes(4).toString('hex')}`,
    ]);
    const printed = await kubectl([
      '-n',
      namespace,
      'exec',
      pod,
      '-c',
      'app',
      '--',
      '/usr/bin/node',
      '-e',
      LIST_FILES,
      `${fsGroup !== null}`,
    ]);
    listings = JSON.parse(printed);
    return listings.ours === listings.kubelets;
  };
  await until('the kubelet shows the same', syncAndCompare, 30_000).catch((error: unknown) => {
    // A diff explains more than a timeout does.
    assert.deepEqual(listings.ours.split('\n'), listings.kubelets.split('\n'));
    throw error;
  });
  for (const shape of Object.keys(SHAPES))
    assert.match(listings.ours, new RegExp(`^${shape}/..data -> `, 'm'));
}

/**
 * A script that lists files like `ls -lR`, without owners and times. It skips `..revision`, which
 * only the sidecar writes.
 */
const LIST_FILES = `
const fs = require('node:fs');
const grouped = process.argv[1] === 'true';
const named = (text) => text.replace(/\\.\\.\\d{4}(_\\d\\d){5}\\.\\w+/, '..TIMESTAMP');
// Root owns the kubelet's files, so without an fsGroup the app can read only world-readable ones.
const bytes = (file, mode) => grouped || mode & 4 ? fs.readFileSync(file).toString('base64') : 'unread';
const lines = (root, at) => fs.readdirSync(root + at).filter((name) => name !== '..revision').sort().flatMap((name) => {
  const to = at + '/' + name, stat = fs.lstatSync(root + to);
  const line = named(to).slice(1);
  if (stat.isSymbolicLink()) return [line + ' -> ' + named(fs.readlinkSync(root + to))];
  // Ignore the write and sticky bits of a volume's root: only the sidecar may write to ours.
  const shown = line + ' ' + (at === '' ? stat.mode & ~0o1222 : stat.mode).toString(8) + (grouped ? ' group ' + stat.gid : '');
  return stat.isDirectory() ? [shown, ...lines(root, to)] : [shown + ' ' + bytes(root + to, stat.mode)];
});
// The kubelet may be replacing its files right now. The listings then differ, and the test asks
// again.
let kubelets;
try {
  kubelets = lines('/kubelets', '').join('\\n');
} catch (error) {
  kubelets = error.message;
}
console.log(JSON.stringify({ ours: lines('/ours', '').join('\\n'), kubelets }));
`;

/** Starts a pod whose app mounts each volume under /ours and under /kubelets. */
async function aPod(name: string, fsGroup: number | null): Promise<void> {
  const shapes = Object.entries(SHAPES);
  const locked = {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  };
  const sidecar = {
    name: 'fleet-reload',
    image: 'localhost/fleet-reload-sidecar:dev',
    restartPolicy: 'Always',
    env: [
      { name: 'FLEETRELOAD_OPERATOR', value: operator.address },
      {
        name: 'FLEETRELOAD_VOLUMES',
        value: JSON.stringify(
          shapes.map(([shape, volume]) => ({
            name: shape,
            sources: toSidecarSources(volume, fsGroup),
          })),
        ),
      },
    ],
    startupProbe: {
      httpGet: { path: '/startup', port: 9902 },
      periodSeconds: 1,
      failureThreshold: 600,
    },
    // The sidecar runs as a different user than the app, as it usually does.
    securityContext: { ...locked, runAsUser: 65532, runAsGroup: 65532 },
    volumeMounts: [
      ...shapes.map(([shape]) => ({ name: shape, mountPath: `/fleet/volumes/${shape}` })),
      ...['state', 'token', 'ca'].map((each) => ({ name: each, mountPath: `/fleet/${each}` })),
    ],
  };
  const app = {
    name: 'app',
    image: 'localhost/node:24',
    command: [
      '/usr/bin/node',
      '-e',
      `require('node:http').createServer((_, answer) => answer.end()).listen(8080)`,
    ],
    securityContext: locked,
    volumeMounts: shapes.flatMap(([shape]) => [
      { name: shape, mountPath: `/ours/${shape}`, subPath: 'files', readOnly: true },
      { name: `${shape}-kubelet`, mountPath: `/kubelets/${shape}`, readOnly: true },
    ]),
  };
  const volumes = [
    ...shapes.flatMap(([shape, volume]) => [
      { name: shape, emptyDir: { medium: 'Memory' } },
      { name: `${shape}-kubelet`, ...volume },
    ]),
    { name: 'state', emptyDir: { medium: 'Memory' } },
    {
      name: 'token',
      projected: {
        sources: [{ serviceAccountToken: { audience: 'fleetreload.dev', path: 'token' } }],
      },
    },
    { name: 'ca', configMap: { name: 'fleetreload-ca', optional: true } },
  ];
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 1000,
    runAsGroup: 1000,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext: fsGroup === null ? securityContext : { ...securityContext, fsGroup },
    initContainers: [sidecar],
    containers: [app],
    volumes,
  };
  await podsAreLetIn(namespace);
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace }, spec });
  await operator.next('hello');
  assert.deepEqual(await assign(FIRST, {}), { kind: 'applied', proof: 'Booted', agoMs: 0 });
  await kubectl(['-n', namespace, 'wait', '--for=condition=Ready', `pod/${name}`, '--timeout=60s']);
}

/**
 * Converts a volume to its sources in FLEETRELOAD_VOLUMES, as injection does. With an fsGroup, the
 * group can read every file.
 */
function toSidecarSources({ projected, ...volume }: Shape, fsGroup: number | null): object[] {
  const withGroupRead = (mode: number) => (fsGroup === null ? mode : mode | 0o440);
  return (projected?.sources ?? [volume]).map(({ configMap, secret }) => {
    const {
      optional,
      items,
      defaultMode = projected?.defaultMode ?? 0o644,
      ...named
    } = configMap ?? secret ?? {};
    return {
      source: `${configMap ? 'configmaps' : 'secrets'}/${named.name ?? named.secretName}`,
      optional,
      mode: withGroupRead(defaultMode),
      items: items?.map((item) => ({
        ...item,
        mode: item.mode === undefined ? undefined : withGroupRead(item.mode),
      })),
    };
  });
}

async function assign(bytes: Bytes, more: Partial<Assign>): Promise<Ack['outcome']> {
  const handle = {
    kind: 'http',
    port: 8080,
    path: '/',
    method: 'POST',
    headers: [],
    verify: null,
  } as const;
  operator.assign(anAssignment(bytes, { handle, ...more }), bytes);
  return (await operator.next('ack')).outcome;
}

/** Builds the ConfigMaps and Secrets. A source without keys is not created. */
function objectsOf(bytes: Bytes): object[] {
  return Object.entries(bytes).flatMap(([source, keys]) => {
    const [kind, name] = source.split('/');
    const data = Object.fromEntries(
      Object.entries(keys ?? {}).map(([key, content]) => [
        key,
        Buffer.from(content).toString('base64'),
      ]),
    );
    if (Object.keys(data).length === 0) return [];
    const fields =
      kind === 'secrets' ? { kind: 'Secret', data } : { kind: 'ConfigMap', binaryData: data };
    return [{ apiVersion: 'v1', metadata: { name, namespace }, ...fields }];
  });
}

function apply(...objects: readonly object[]): Promise<string> {
  return kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }),
  );
}
