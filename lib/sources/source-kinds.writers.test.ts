import assert from 'node:assert/strict';
import { test } from 'node:test';
import { editorOf, isRenewed } from './source-kinds.ts';

/** The metadata that each tool puts on its Secrets by default. */
for (const [writer, metadata, renewed] of [
  ['a person', {}, false],
  [
    'an ExternalConfig, which copies hand-written content,',
    {
      ownerReferences: [
        {
          apiVersion: 'fleetreload.dev/v1alpha1',
          kind: 'ExternalConfig',
          name: 'db',
          uid: '1',
          controller: true,
        },
      ],
    },
    false,
  ],
  [
    'Helm',
    {
      labels: { 'app.kubernetes.io/managed-by': 'Helm' },
      annotations: { 'meta.helm.sh/release-name': 'web' },
    },
    false,
  ],
  [
    'cert-manager',
    {
      annotations: {
        'cert-manager.io/certificate-name': 'web',
        'cert-manager.io/issuer-kind': 'Issuer',
      },
    },
    true,
  ],
  [
    'External Secrets',
    {
      labels: { 'reconcile.external-secrets.io/managed': 'true' },
      ownerReferences: [
        {
          apiVersion: 'external-secrets.io/v1',
          kind: 'ExternalSecret',
          name: 'db',
          uid: '1',
          controller: true,
        },
      ],
    },
    true,
  ],
  [
    'External Secrets with creationPolicy: Orphan',
    { labels: { 'reconcile.external-secrets.io/managed': 'true' } },
    true,
  ],
  [
    'Vault Secrets Operator, with a non-controller owner reference,',
    {
      labels: { 'app.kubernetes.io/managed-by': 'hashicorp-vso' },
      ownerReferences: [
        {
          apiVersion: 'secrets.hashicorp.com/v1beta1',
          kind: 'VaultDynamicSecret',
          name: 'db',
          uid: '1',
        },
      ],
    },
    true,
  ],
  [
    'the Secrets Store CSI driver, with the ReplicaSet as owner,',
    {
      labels: { 'secrets-store.csi.k8s.io/managed': 'true' },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d9c7b', uid: '1' },
      ],
    },
    true,
  ],
  [
    'Sealed Secrets, which decrypts hand-written content,',
    {
      ownerReferences: [
        {
          apiVersion: 'bitnami.com/v1alpha1',
          kind: 'SealedSecret',
          name: 'db',
          uid: '1',
          controller: true,
        },
      ],
    },
    false,
  ],
  [
    'trust-manager, which copies the CAs that people chose,',
    {
      ownerReferences: [
        {
          apiVersion: 'trust.cert-manager.io/v1alpha1',
          kind: 'Bundle',
          name: 'ca',
          uid: '1',
          controller: true,
        },
      ],
    },
    false,
  ],
  [
    'another controller',
    {
      ownerReferences: [
        { apiVersion: 'example.com/v1', kind: 'Login', name: 'db', uid: '1', controller: true },
      ],
    },
    true,
  ],
] as const)
  test(`a Secret from ${writer} is ${renewed ? 'renewed by a machine' : 'written by people'}`, () =>
    assert.equal(isRenewed(metadata), renewed));

test('synced content is attributed to its annotations until another manager writes it', () => {
  const annotations = { 'fleetreload.dev/changed-by': 'alice', 'fleetreload.dev/version': '4f1c' };
  assert.equal(editorOf('fleet-reload-external', { annotations }), 'alice (4f1c)');
  assert.equal(
    editorOf('fleet-reload-external', { annotations: { 'fleetreload.dev/version': '7' } }),
    'fleet-reload-external (7)',
  );
  assert.equal(editorOf('fleet-reload-external', {}), 'fleet-reload-external');
  assert.equal(editorOf('kubectl-edit', { annotations }), 'kubectl-edit');
});
