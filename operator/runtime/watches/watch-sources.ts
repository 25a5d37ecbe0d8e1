/**
 * Watches the versions of ConfigMaps and Secrets, and the RoleBindings that let us read Secrets.
 */

import type { Source } from '../../../crds/source.ts';
import { namespaceOf } from '../../../lib/kube/cache.ts';
import type { KubeObject, Labels } from '../../../lib/kube/client.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { pickBackupLabels, withBackupAnnotations } from '../../../lib/sources/backup-labels.ts';
import { COPY_LABEL } from '../../../lib/sources/revisions.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import { watchedNamespaces } from '../../observe/installation/rights.ts';
import type { WatchedNamespace } from './watch-namespaces.ts';
import { watchRoleBindings } from './watch-role-bindings.ts';
import { createSecretWatches } from './watch-secrets.ts';
import type { WatchTools } from './watch-tools.ts';

/**
 * The cache keeps one string for each ConfigMap and Secret: its resourceVersion. This prefix, as in
 * `+4711`, marks an object with COPY_LABEL, which is on every copy that the operator stores.
 * The few other objects with backup labels have them after a space, as JSON.
 */
const KEPT_PREFIX = '+';

function toCached({ metadata }: KubeObject): string {
  const { labels, resourceVersion } = metadata;
  if (labels?.[COPY_LABEL] !== undefined) return KEPT_PREFIX + resourceVersion;
  const json = JSON.stringify(pickBackupLabels(withBackupAnnotations(metadata)));
  return json === '{}' ? resourceVersion : `${resourceVersion} ${json}`;
}

function backupLabelsIn(cached: string): string {
  return cached.split(' ')[1] ?? '{}';
}

export function watchSources(tools: WatchTools, namespaces: WatchCache<WatchedNamespace>) {
  const { kube, log, signal, rights, listener, reflectors, concerned } = tools;
  const { inScopes, enqueueOnChange } = tools;
  const versionHandlers = (kind: Source['kind']) => ({
    strip: toCached,
    onChange: enqueueOnChange<string>((change) => {
      const { kind: event, key } = change;
      const before = change.kind === 'changed' ? change.before : '';
      const isRelabelled = backupLabelsIn(before) !== backupLabelsIn(change.object);
      // The `<source>-stable` of a deleted policy may now have an old value.
      const hasStableCopy = event !== 'added' && versions[kind].get(`${key}-stable`) !== undefined;
      if (hasStableCopy || isRelabelled) listener.copiesChanged(namespaceOf(key));
      return concerned.reading(kind, key);
    }),
  });
  /**
   * Watches the metadata of ConfigMaps or Secrets. A cluster has many, so only one string is kept
   * for each.
   */
  const watchVersions = (kind: Source['kind']): WatchCache<string> =>
    reflectors.watch<KubeObject, string>({
      ...inScopes(kinds[kind], watchedNamespaces(rights, kind)),
      ...(kind === 'Secret' && { ifRefused: 'do without' }),
      metadataOnly: true,
      ...versionHandlers(kind),
    });

  const bindings = watchRoleBindings(tools, namespaces, (namespace) => onRightsChange(namespace));
  const secretsRole = rights.usesSecrets ? rights.role : null;
  /** Null if the operator's right to Secrets is fixed. */
  const boundSecrets =
    secretsRole &&
    createSecretWatches({
      kube,
      log,
      signal,
      ...versionHandlers('Secret'),
      isBound: (namespace) => bindings.get(secretsRole, namespace)?.grantsRole === true,
      shouldBeBound: bindings.shouldBeBound,
      onSynced: listener.rightsChanged,
    });
  const onRightsChange = (namespace: string): void => {
    boundSecrets?.update(namespace);
    listener.rightsChanged(namespace);
  };
  const versions: Record<Source['kind'], Pick<WatchCache<string>, 'get' | 'health'>> = {
    ConfigMap: watchVersions('ConfigMap'),
    Secret: boundSecrets ?? watchVersions('Secret'),
  };
  return { versions, bindings, boundSecrets, onRightsChange };
}

export function createVersionQueries({ versions }: ReturnType<typeof watchSources>) {
  return {
    /** The object's resourceVersion, or null if it does not exist. */
    versionOf: (kind: Source['kind'], namespace: string, name: string): string | null =>
      versions[kind].get(`${namespace}/${name}`)?.replace(/^\+| .*/, '') ?? null,
    /** The backup labels of a user's object, or null if it does not exist. */
    backupLabelsOf: (kind: Source['kind'], namespace: string, name: string): Labels | null => {
      const cached = versions[kind].get(`${namespace}/${name}`);
      return cached === undefined ? null : (JSON.parse(backupLabelsIn(cached)) as Labels);
    },
    /**
     * Like `versionOf`, but null unless the object has COPY_LABEL, which is on every ConfigMap and
     * Secret that the operator stores.
     */
    versionOfCopy: (kind: Source['kind'], namespace: string, name: string): string | null => {
      const version = versions[kind].get(`${namespace}/${name}`);
      return version?.startsWith(KEPT_PREFIX) ? version.slice(KEPT_PREFIX.length) : null;
    },
  };
}
