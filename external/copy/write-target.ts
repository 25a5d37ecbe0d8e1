/** Writes a server's content to the target of an ExternalConfig, which is a ConfigMap or Secret. */

import { isDeepStrictEqual } from 'node:util';
import type { V1ConfigMap } from '@kubernetes/client-node';
import type { ExternalConfig } from '../../crds/external-config.ts';
import { API_VERSION, CHANGED_BY, COPIED_FOR, COPIED_VERSION, COPIER } from '../../crds/kind.ts';
import { encodeSecret } from '../../lib/access/secret-keys.ts';
import type { ApiFields } from '../../lib/kube/api-types.ts';
import { type Kube, type KubeObject, pathOf } from '../../lib/kube/client.ts';
import type { Content } from '../presets/preset.ts';

/** The ConfigMap or Secret that an ExternalConfig writes, as the API server has it. */
export type Target = KubeObject & ApiFields<V1ConfigMap, 'data' | 'binaryData'>;

/** Describes the target. `label` is for messages, such as `ConfigMap shop-config`. */
export function targetOf({ metadata: { namespace }, spec: { to } }: ExternalConfig) {
  const isSecret = to.secret !== undefined;
  const name = (to.secret ?? to.configMap)?.name ?? '';
  const resource = { apiVersion: 'v1', plural: isSecret ? 'secrets' : 'configmaps' };
  const kind = isSecret ? 'Secret' : 'ConfigMap';
  const collectionPath = pathOf(resource, { namespace });
  const path = pathOf(resource, { namespace, name });
  return { isSecret, kind, name, label: `${kind} ${name}`, collectionPath, path };
}

/** Whether the ExternalConfig has created the object, even if both were restored from a backup. */
export function isTargetOf({ metadata }: ExternalConfig, target: KubeObject): boolean {
  const { ownerReferences = [], annotations } = target.metadata;
  const controller = ownerReferences.find((it) => it.controller);
  if (controller !== undefined) return controller.uid === metadata.uid;
  return annotations?.[COPIED_FOR] === metadata.name;
}

/**
 * Creates the object, or replaces all its content. Returns its resourceVersion, and whether the
 * content was written.
 */
export async function writeTarget(
  kube: Pick<Kube, 'create' | 'replace'>,
  config: ExternalConfig,
  existing: Target | null,
  { data, version, changedBy }: Content,
): Promise<{ readonly resourceVersion: string; readonly isWritten: boolean }> {
  const { kind, name, collectionPath, path } = targetOf(config);
  const stored = toStoredData(config, data);
  const hasOnlyText = existing !== null && existing.binaryData === undefined;
  const isSame = hasOnlyText && isDeepStrictEqual(existing.data ?? {}, { ...stored });
  const owners = existing?.metadata.ownerReferences ?? [];
  const hasController = owners.some((it) => it.controller);
  if (isSame && hasController)
    return { resourceVersion: existing.metadata.resourceVersion, isWritten: false };

  const {
    [COPIED_VERSION]: _version,
    [CHANGED_BY]: _changedBy,
    ...annotations
  } = existing?.metadata.annotations ?? {};
  const owner = {
    apiVersion: API_VERSION,
    kind: 'ExternalConfig',
    name: config.metadata.name,
    uid: config.metadata.uid,
    controller: true,
  };
  const metadata = {
    ...(existing?.metadata ?? { name }),
    ownerReferences: hasController ? owners : [...owners, owner],
    annotations: {
      ...annotations,
      [COPIED_FOR]: config.metadata.name,
      ...(version !== null && { [COPIED_VERSION]: version }),
      ...(changedBy !== null && { [CHANGED_BY]: changedBy }),
    },
  };
  const { binaryData: _binaryData, ...rest } = existing ?? {};
  const object = { ...rest, apiVersion: 'v1', kind, metadata, data: stored };
  const options = { query: { fieldManager: COPIER } };
  const written =
    existing === null
      ? await kube.create<Target>(collectionPath, object, options)
      : await kube.replace<Target>(path, object, options);
  return { resourceVersion: written.metadata.resourceVersion, isWritten: !isSame };
}

/** The data as the API server has it. A Secret's values are in Base64. */
export function toStoredData(config: ExternalConfig, data: Content['data']): Content['data'] {
  return targetOf(config).isSecret ? encodeSecret(data) : data;
}
