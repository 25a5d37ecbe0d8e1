/**
 * Compares the previews with the operator. A preview sees the files. The operator sees the objects
 * that controllers have written for them.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import { API_VERSION } from '../../crds/kind.ts';
import { sourcesOf, toSourceSpec } from '../../crds/source.ts';
import type { Kube, KubeObject } from '../../lib/kube/client.ts';
import { generatePolicy, readProtectable } from '../../lib/policy/protection.ts';
import { policyIn, readPolicy } from '../../lib/policy/read-policy.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import { stripWorkload } from '../../lib/workloads/workloads.ts';
import type { ObserveContext } from '../../operator/observe/observe-context.ts';
import { createDiscovery } from '../../operator/observe/sources/discover.ts';
import { withSources } from '../../operator/observe/sources/list-sources.ts';
import { SEES_ALL } from '../../operator/observe/testing/all-rights.ts';
import {
  deliveriesOfPolicy,
  deliveriesWithoutHandle,
} from '../../operator/observe/workloads/observe-deliveries.ts';
import type { NamedWorkload } from '../cluster/workloads.ts';
import { plan } from '../commands/plan.ts';
import { lintFiles } from '../manifests/lint.ts';
import { previewProtection } from './preview-protection.ts';
import { readProtection } from './protection.ts';

const KEY = 'Secret/keys';
const named = { name: 'keys', namespace: 'shop' };
const aSecret = (metadata: object = {}, type = 'Opaque') => ({
  kind: 'Secret',
  type,
  metadata: { ...named, ...metadata },
});
const ownedBy = (apiVersion: string) => ({
  ownerReferences: [{ apiVersion, uid: 'other', controller: true }],
});
const TLS = 'kubernetes.io/tls';
const PULL = 'kubernetes.io/dockerconfigjson';
const byExternalSecrets = { labels: { 'reconcile.external-secrets.io/managed': 'true' } };
const aManifest = (kind: string, spec: object, name = 'keys') => ({
  kind,
  metadata: { ...named, name },
  spec,
});

/** Each row has the objects in the files, and the Secret in the cluster. */
const SOURCES = {
  'a Secret': [[aSecret()], aSecret()],
  'a TLS Secret': [[aSecret({}, TLS)], aSecret({}, TLS)],
  'a pull Secret': [[aSecret({}, PULL)], aSecret({}, PULL)],
  'a Secret with a namesake elsewhere': [
    [aSecret(), aSecret({ namespace: 'blog' }, TLS)],
    aSecret(),
  ],
  'a Certificate': [
    [aManifest('Certificate', { secretName: 'keys' }, 'shop')],
    aSecret({ annotations: { 'cert-manager.io/certificate-name': 'shop' } }, TLS),
  ],
  'an ExternalSecret': [
    [aManifest('ExternalSecret', {})],
    aSecret(ownedBy('external-secrets.io/v1')),
  ],
  'an ExternalSecret that merges': [
    [
      aManifest('ExternalSecret', { target: { name: 'keys', creationPolicy: 'Merge' } }, 'a'),
      aSecret(),
    ],
    aSecret(byExternalSecrets),
  ],
  'a ClusterExternalSecret': [
    [
      aManifest(
        'ClusterExternalSecret',
        { externalSecretName: 'keys', externalSecretSpec: {} },
        'a',
      ),
    ],
    aSecret(byExternalSecrets),
  ],
  'a VaultStaticSecret': [
    [aManifest('VaultStaticSecret', { destination: { name: 'keys', create: true } }, 'a')],
    aSecret(ownedBy('secrets.hashicorp.com/v1beta1')),
  ],
  'a SealedSecret': [[aManifest('SealedSecret', {})], aSecret(ownedBy('bitnami.com/v1alpha1'))],
  'a sealed certificate': [
    [aManifest('SealedSecret', { template: { type: TLS } })],
    aSecret(ownedBy('bitnami.com/v1alpha1'), TLS),
  ],
  'a SecretProviderClass': [
    [
      aManifest(
        'SecretProviderClass',
        { secretObjects: [{ secretName: 'keys', type: 'Opaque' }] },
        'a',
      ),
    ],
    aSecret({ labels: { 'secrets-store.csi.k8s.io/managed': 'true' } }),
  ],
  'a trust Bundle': [
    [aManifest('Bundle', { target: { secret: { key: 'ca.crt' } } })],
    aSecret({ labels: { 'trust.cert-manager.io/bundle': 'keys' } }),
  ],
} as const;

const USES = {
  mounted: { volumeMounts: [{ name: 'keys', mountPath: '/keys' }] },
  subPath: { volumeMounts: [{ name: 'keys', mountPath: '/key', subPath: 'key' }] },
  variables: { envFrom: [{ secretRef: { name: 'keys' } }] },
};

function aWorkload(kind: string, image: string, use: object): NamedWorkload {
  const volumes = 'volumeMounts' in use ? [{ name: 'keys', secret: { secretName: 'keys' } }] : [];
  const containers = [{ name: 'app', image, readinessProbe: { tcpSocket: { port: 80 } }, ...use }];
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers, volumes } };
  const metadata = { name: 'web', namespace: 'shop', uid: 'web' };
  const spec = { replicas: 3, selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind, metadata, spec } as unknown as NamedWorkload;
}

const WORKLOADS = [
  ['Deployment', 'shop'],
  ['Deployment', 'redis'],
  ['StatefulSet', 'shop'],
].flatMap(([kind = '', image = '']) =>
  Object.entries(USES).map(([how, use]) => ({
    title: `${kind} of ${image}, ${how}`,
    workload: aWorkload(kind, image, use),
  })),
);

const sources = [toSourceSpec(KEY)];
const POLICIES = {
  'the label': null,
  'a policy without a handle': {},
  'a policy with sources and no handle': { sources },
  'a policy that restarts': { handle: { restart: {} } },
  'a policy that restarts for its sources': { sources, handle: { restart: {} } },
  'a policy with a live source': { sources: [{ secret: { name: 'keys', live: true } }] },
};

function aPolicyManifest({ kind }: NamedWorkload, fields: object) {
  const spec = { targets: { workload: { kind, name: 'web' } }, ...fields };
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop' },
    spec,
  };
}

/** The delivery of the Secret. A source that the operator does not follow is Live. */
async function askOperator(raw: NamedWorkload, secret: object | null, fields: object | null) {
  const protectable = readProtectable(raw.kind, raw);
  const manifest = fields
    ? aPolicyManifest(raw, fields)
    : generatePolicy(protectable, 'default', {});
  const metadata = { ...manifest.metadata, namespace: 'shop', uid: 'policy', resourceVersion: '1' };
  const entry = readPolicy({ ...manifest, metadata } as KubeObject);
  const policy = policyIn(entry);
  assert.ok(policy);
  const workload = stripWorkload(raw.kind, raw);
  const pod = stripPod({ metadata: raw.metadata, spec: raw.spec?.template?.spec } as RawPod);
  const selected = [{ ...pod, owner: workload.owner }];
  const context = {
    workloadOf: () => workload,
    shapeOf: () => protectable.shape,
    classOf() {},
    bindingClassIn: () => null,
    deliveryIn: () => undefined,
    limitRanges: { list: () => [] },
    discovery: createDiscovery({ get: async () => secret as never }, () => '1', SEES_ALL),
    policies: { get: () => entry, list: () => [entry] },
    pods: { list: () => selected },
    slots: { expected: () => [] },
    sees: SEES_ALL,
  } as unknown as ObserveContext;

  const selection = { workloads: [workload], pods: selected, templates: [] };
  const written = await deliveriesWithoutHandle(policy, selection, context);
  const deliveries = (await deliveriesOfPolicy(policy, context)) ?? written.deliveries;
  const chosen = deliveries?.sources[0]?.delivery;
  if (fields === null) return chosen;
  const readers = { selected, templates: [], deliveries };
  const listed = await withSources(written.policy, readers, {}, context);
  const isFollowed = sourcesOf(listed.policy.spec.sources).map(keyOfSource).includes(KEY);
  return isFollowed ? (chosen ?? 'Restart') : 'Live';
}

for (const [policyTitle, fields] of Object.entries(POLICIES))
  test(`status -f has the deliveries of the operator, with ${policyTitle}`, async () => {
    for (const [sourceTitle, [inFiles, inCluster]] of Object.entries(SOURCES))
      for (const { title, workload } of WORKLOADS) {
        const policies = fields ? [aPolicyManifest(workload, fields)] : [];
        const rows = previewProtection([workload, ...inFiles, ...policies]);
        const row = rows.find(({ isExamined }) => isExamined);
        const delivery = await askOperator(workload, inCluster, fields);
        assert.deepEqual(
          [row?.deliveries.map((it) => it.delivery), row?.gap !== null],
          [[delivery], delivery === 'Live'],
          `${title}, ${sourceTitle}`,
        );
      }
  });

function aKube(workload: NamedWorkload, secret: ReturnType<typeof aSecret> | null): Kube {
  const list = async (path: string, { query = {} }: { query?: Record<string, string> } = {}) => {
    const isSelected = [undefined, `type=${secret?.type}`].includes(query['fieldSelector']);
    const secrets = secret && isSelected ? [{ metadata: secret.metadata }] : [];
    const workloads = path.endsWith(`/${workload.kind.toLowerCase()}s`) ? [workload] : [];
    return { metadata: {}, items: path.endsWith('/secrets') ? secrets : workloads };
  };
  const get = async (path: string) => (path.endsWith('/secrets/keys') ? secret : null);
  return { list, get, close: async () => {} } as unknown as Kube;
}

test('status and doctor have the deliveries that the label would give', async () => {
  for (const secret of [
    ...Object.values(SOURCES).map(([, it]) => it),
    aSecret({ ownerReferences: [{ uid: 'web', controller: true }] }),
    null,
  ])
    for (const { title, workload } of WORKLOADS) {
      const [row] = await readProtection({ kube: aKube(workload, secret), namespace: 'shop' });
      assert.equal(
        row?.deliveries[0]?.delivery,
        await askOperator(workload, secret, null),
        `${title}, ${JSON.stringify(secret)}`,
      );
    }
});

for (const { title, workload } of WORKLOADS)
  test(`lint and plan say if a listed source gets no waves: ${title}`, async (t) => {
    const isLive = (await askOperator(workload, aSecret(), { sources })) === 'Live';
    const policy = JSON.stringify(aPolicyManifest(workload, { sources }));
    const text = `${policy}\n---\n${JSON.stringify(workload)}`;
    const { stdout } = lintFiles([{ name: 'web.yaml', text }]);
    assert.equal(stdout.includes(`nothing stops a bad edit of ${KEY}`), isLive, stdout);

    const folder = mkdtempSync(join(tmpdir(), 'plan-'));
    t.after(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'policy.json'), policy);
    const program = new Command();
    let printed = '';
    plan.add(program, {
      open: async () => ({ kube: aKube(workload, aSecret()), namespace: 'shop' }),
      end: (outcome) => void (printed = outcome.stdout),
    });
    await program.parseAsync(['plan', '-f', join(folder, 'policy.json')], { from: 'user' });
    assert.deepEqual(
      [printed.includes(`${KEY} is Live`), printed.includes('WAVE')],
      [isLive, !isLive],
      printed,
    );
  });

test("a Namespace's binding class in the files wins over the workload's class and annotation", () => {
  const workload = aWorkload('Deployment', 'shop', USES.mounted);
  const annotations = { 'fleetreload.dev/class': 'lax', 'fleetreload.dev/delivery': 'Live' };
  const labels = { 'fleetreload.dev/binding-class': 'strict' };
  const [row] = previewProtection([
    { ...workload, metadata: { ...workload.metadata, annotations } },
    { kind: 'Namespace', metadata: { name: 'shop', labels } },
    aManifest('ReloadClass', { mode: 'Observe' }, 'lax'),
    aManifest('ReloadClass', {}, 'strict'),
  ]);
  assert.equal(row?.deliveries[0]?.delivery, 'Restart');
  assert.match(row.gap?.message ?? '', /strict is binding/);
});

for (const fields of [null, { className: 'default' }])
  test(`a class that observes protects nothing, with ${fields ? 'a policy' : 'the label'}`, () => {
    const workload = aWorkload('Deployment', 'shop', USES.mounted);
    const [row] = previewProtection([
      workload,
      aManifest('ReloadClass', { mode: 'Observe' }, 'default'),
      ...(fields ? [aPolicyManifest(workload, fields)] : []),
    ]);
    assert.deepEqual([row?.gap?.message, row?.judgedBy], ['its policy only observes', []]);
  });
