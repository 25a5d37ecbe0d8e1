/**
 * Predicts the Secrets and ConfigMaps that controllers will write for objects in files. Each
 * prediction has the type and the marks that the operator will find on the real object: see
 * `WRITERS` in lib/sources/source-kinds.ts.
 */

import type { SourceData } from '../../lib/sources/source-kinds.ts';
import { valueAt } from './object-faults.ts';

type Manifest = SourceData & { readonly kind: string };

/** A field from a file can have any type. */
type Target = {
  readonly kind?: 'ConfigMap';
  readonly name: unknown;
  readonly type?: unknown;
  readonly label?: string;
  /** The API version of the object's owner. */
  readonly owner?: string;
};

/** `at('target.name')` reads a field of the spec. `name` is the manifest's own name. */
type ListTargets = (at: (path: string) => unknown, name: unknown) => readonly Target[];

const externalSecret: ListTargets = (at, name) =>
  at('target.creationPolicy') === 'None'
    ? []
    : [
        {
          name: at('target.name') ?? name,
          type: at('target.template.type'),
          label: 'reconcile.external-secrets.io/managed',
        },
      ];

const vaultSecret: ListTargets = (at) =>
  at('destination.create') === true
    ? [
        {
          name: at('destination.name'),
          type: at('destination.type'),
          owner: 'secrets.hashicorp.com/v1beta1',
        },
      ]
    : [];

/** By the manifest's kind. */
const TARGETS = new Map<string, ListTargets>(
  Object.entries({
    Certificate: (at) => [
      {
        name: at('secretName'),
        type: 'kubernetes.io/tls',
        label: 'cert-manager.io/certificate-name',
      },
    ],
    ExternalSecret: externalSecret,
    ClusterExternalSecret: (at, name) =>
      externalSecret((path) => at(`externalSecretSpec.${path}`), at('externalSecretName') ?? name),
    VaultStaticSecret: vaultSecret,
    VaultDynamicSecret: vaultSecret,
    VaultPKISecret: vaultSecret,
    SealedSecret: (at, name) => [
      { name, type: at('template.type'), owner: 'bitnami.com/v1alpha1' },
    ],
    SecretProviderClass: (at) =>
      [at('secretObjects') ?? []].flat().map((it) => ({
        name: valueAt(it, ['secretName']),
        type: valueAt(it, ['type']),
        label: 'secrets-store.csi.k8s.io/managed',
      })),
    Bundle: (at, name) => {
      const target = { name, label: 'trust.cert-manager.io/bundle' };
      return [
        ...(at('target.configMap') ? [{ ...target, kind: 'ConfigMap' as const }] : []),
        ...(at('target.secret') ? [target] : []),
      ];
    },
  } satisfies Record<string, ListTargets>),
);

export function predictSources(manifest: Manifest): readonly Manifest[] {
  const at = (path: string) => valueAt(manifest, ['spec', ...path.split('.')]);
  const targets = TARGETS.get(manifest.kind)?.(at, manifest.metadata.name) ?? [];
  return targets.map(({ kind = 'Secret', name, type, label, owner }) => ({
    kind,
    ...(typeof type === 'string' && { type }),
    metadata: {
      ...manifest.metadata,
      name: String(name),
      labels: label ? { [label]: '' } : {},
      annotations: {},
      ownerReferences: owner ? [{ apiVersion: owner, kind: manifest.kind, name: '', uid: '' }] : [],
    },
  }));
}
