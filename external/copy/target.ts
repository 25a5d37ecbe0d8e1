import { API_VERSION, CHANGED_BY, COPIER, COPIED_VERSION } from '../../crds/kind.ts';
import type { ExternalConfig } from '../../crds/external-config.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Content } from '../presets/preset.ts';

export const EXTERNAL_CONFIGS = { apiVersion: API_VERSION, plural: 'externalconfigs' };

export function configAt(namespace: string, name: string, subresource?: 'status'): string {
  return pathOf(EXTERNAL_CONFIGS, { namespace, name, ...(subresource !== undefined && { subresource }) });
}

/** The ConfigMap or Secret that an ExternalConfig writes, as the API server has it. */
export type Target = {
  readonly metadata: {
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly uid: string; readonly controller?: boolean }[];
  };
  readonly data?: Readonly<Record<string, string>>;
  readonly binaryData?: object;
};

/** Describes the target. `what` is for messages, such as `ConfigMap shop-config`. `all` and `path` are API paths. */
export function targetOf({ metadata: { namespace }, spec: { to } }: ExternalConfig) {
  const isSecret = to.secret !== undefined;
  const name = (to.secret ?? to.configMap)?.name ?? '';
  const resource = { apiVersion: 'v1', plural: isSecret ? 'secrets' : 'configmaps' };
  const kind = isSecret ? 'Secret' : 'ConfigMap';
  return {
    isSecret,
    kind,
    name,
    what: `${kind} ${name}`,
    all: pathOf(resource, { namespace }),
    path: pathOf(resource, { namespace, name }),
  };
}

export function isOwned({ metadata }: Pick<Target, 'metadata'>, { metadata: { uid } }: ExternalConfig): boolean {
  return (metadata.ownerReferences ?? []).some((owner) => owner.uid === uid && owner.controller === true);
}

/** Creates the object, or replaces all its content. Returns its resourceVersion, and whether anything was written. */
export async function writeTarget(
  kube: Pick<Kube, 'create' | 'replace'>,
  config: ExternalConfig,
  existing: Target | null,
  { data, version, changedBy }: Content,
): Promise<{ readonly resourceVersion: string; readonly isWritten: boolean }> {
  const { isSecret, kind, name, all: collectionPath, path } = targetOf(config);
  const stored = isSecret
    ? Object.fromEntries(Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString('base64')]))
    : data;
  if (existing !== null && existing.binaryData === undefined && isSame(existing.data ?? {}, stored))
    return { resourceVersion: existing.metadata.resourceVersion, isWritten: false };

  const { [COPIED_VERSION]: _version, [CHANGED_BY]: _changedBy, ...annotations } = existing?.metadata.annotations ?? {};
  const metadata = {
    ...(existing?.metadata ?? { name, ownerReferences: [ownerReference(config)] }),
    annotations: {
      ...annotations,
      ...(version !== null && { [COPIED_VERSION]: version }),
      ...(changedBy !== null && { [CHANGED_BY]: changedBy }),
    },
  };
  const { binaryData: _binaryData, ...rest } = existing ?? {};
  const object = { ...rest, apiVersion: 'v1', kind, metadata, data: stored };
  const options = { query: { fieldManager: COPIER } };
  const written =
    existing === null ? await kube.create<Target>(collectionPath, object, options) : await kube.replace<Target>(path, object, options);
  return { resourceVersion: written.metadata.resourceVersion, isWritten: true };
}

function ownerReference({ metadata: { name, uid } }: ExternalConfig) {
  return { apiVersion: API_VERSION, kind: 'ExternalConfig', name, uid, controller: true };
}

function isSame(a: Readonly<Record<string, string>>, b: Readonly<Record<string, string>>): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => Object.hasOwn(b, key) && a[key] === b[key]);
}
