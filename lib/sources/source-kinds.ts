/**
 * Converts ConfigMaps and Secrets to files and back, and tells whether people edit an object or a
 * controller renews it.
 */

import { isUtf8 } from 'node:buffer';
import type { V1ConfigMap, V1Secret } from '@kubernetes/client-node';
import { CHANGED_BY, COPIED_VERSION, COPIER, GROUP } from '../../crds/kind.ts';
import type { ApiFields } from '../kube/api-types.ts';
import { type KubeObject, type Labels, type Metadata, pathOf } from '../kube/client.ts';
import { MAX_REVISION_FILES } from '../protocol/protocol.ts';
import { firstLine } from '../text/one-line.ts';
import { BACKUP_EXCLUSIONS, pickBackupLabels } from './backup-labels.ts';
import type { SourceFile, SourceKind } from './content.ts';

/**
 * One kind of source: how its object is read, and how its content is kept in an object of the same
 * kind.
 */
type SourceObject = {
  readonly apiVersion: 'v1';
  readonly plural: 'configmaps' | 'secrets';
  readonly filesOf: (object: SourceData) => readonly SourceFile[];
  readonly bodyOf: (files: readonly SourceFile[]) => object;
};

export type SourceData = ApiFields<
  V1ConfigMap & V1Secret,
  'type' | 'immutable' | 'data' | 'binaryData'
> & { readonly metadata: KubeObject['metadata'] & { readonly namespace: string } };

/** The API server lets in an object with 150,000 keys, which would take 100 MB here. */
export const MAX_KEYS = MAX_REVISION_FILES;

/**
 * Reads at most MAX_KEYS + 1 keys. The extra key shows that the object is too large, so a part of
 * it is never taken for the whole.
 */
function filesIn(
  data: Readonly<Record<string, string>>,
  encoding: 'utf8' | 'base64',
  keysReadBefore = 0,
): readonly SourceFile[] {
  const files: SourceFile[] = [];
  for (const key in data) {
    if (keysReadBefore + files.length > MAX_KEYS) break;
    files.push({ key, bytes: ownBytes(data[key] ?? '', encoding) });
  }
  return files;
}

function encodeFiles(files: readonly SourceFile[], encoding: 'utf8' | 'base64') {
  return Object.fromEntries(files.map(({ key, bytes }) => [key, bytes.toString(encoding)]));
}

const isText = ({ bytes }: SourceFile) => isUtf8(bytes);

export const configMap: SourceObject = {
  apiVersion: 'v1',
  plural: 'configmaps',
  filesOf: ({ data = {}, binaryData = {} }) => {
    const files = filesIn(data, 'utf8');
    return [...files, ...filesIn(binaryData, 'base64', files.length)];
  },
  /** UTF-8 goes into `data`, so that people can read the copy. */
  bodyOf: (files) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    data: encodeFiles(files.filter(isText), 'utf8'),
    binaryData: encodeFiles(
      files.filter((it) => !isText(it)),
      'base64',
    ),
  }),
};

export const secret: SourceObject = {
  apiVersion: 'v1',
  plural: 'secrets',
  filesOf: ({ data = {} }) => filesIn(data, 'base64'),
  /**
   * Copies are Opaque: a type such as kubernetes.io/tls requires keys that the policy may have left
   * out.
   */
  bodyOf: (files) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'Opaque',
    data: encodeFiles(files, 'base64'),
  }),
};

export const kinds: Readonly<Record<SourceKind, SourceObject>> = {
  ConfigMap: configMap,
  Secret: secret,
};

/**
 * Returns an object's resourceVersion from the watch, which may lag. Null if there is no such
 * object.
 */
export type VersionOf = (kind: SourceKind, namespace: string, name: string) => string | null;

/**
 * The path of a ConfigMap or Secret. Without a name, it is the path of all of that kind in the
 * namespace.
 */
export function sourcePath(kind: SourceKind, namespace: string, name?: string): string {
  return pathOf(kinds[kind], { namespace, ...(name !== undefined && { name }) });
}

/**
 * Decodes a text into a buffer with its own memory. A small buffer from `Buffer.from` keeps a
 * shared pool of some KiB alive.
 */
export function ownBytes(text: string, encoding: 'utf8' | 'base64'): Buffer {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text, encoding));
  return bytes.subarray(0, bytes.write(text, encoding));
}

/**
 * A tool that writes sources. `by` says whether it passes on people's edits or renews content by
 * itself. It is recognized by the API group of the object's `owner`, or by a `mark`: the key of an
 * annotation or label.
 */
type Writer = {
  readonly by: 'people' | 'machine';
  readonly owner?: string;
  readonly mark?: string;
};

/**
 * Known writers of sources, and how their default installations mark an object. The first match
 * counts. In order: our ExternalConfigs, Sealed Secrets, cert-manager, External Secrets, Vault
 * Secrets Operator, Secrets Store CSI driver, trust-manager.
 */
const WRITERS: readonly Writer[] = [
  { by: 'people', owner: GROUP },
  { by: 'people', owner: 'bitnami.com' },
  { by: 'machine', mark: 'cert-manager.io/certificate-name' },
  { by: 'machine', owner: 'external-secrets.io', mark: 'reconcile.external-secrets.io/managed' },
  { by: 'machine', owner: 'secrets.hashicorp.com' },
  { by: 'machine', mark: 'secrets-store.csi.k8s.io/managed' },
  // People choose the CAs of a bundle, and the old CAs usually stay valid.
  { by: 'people', owner: 'trust.cert-manager.io' },
];

/**
 * Whether a machine renews the object, so that its old content may have expired. An object of an
 * unknown controller counts as renewed.
 */
export function isRenewed(object: Metadata): boolean {
  const { labels = {}, annotations = {}, ownerReferences = [] } = object;
  const groups = ownerReferences.map(({ apiVersion = '' }) => apiVersion.split('/')[0]);
  const writer = WRITERS.find(
    ({ owner, mark }) =>
      (owner !== undefined && groups.includes(owner)) ||
      (mark !== undefined && (mark in annotations || mark in labels)),
  );
  return writer === undefined
    ? ownerReferences.some(({ controller }) => controller === true)
    : writer.by === 'machine';
}

/**
 * Returns the editor to show to people. For a copy by an ExternalConfig, the annotations name the
 * original editor and version.
 */
export function editorOf(manager: string, { annotations = {} }: Metadata): string {
  if (manager !== COPIER) return manager;
  const { [CHANGED_BY]: by = manager, [COPIED_VERSION]: version } = annotations;
  return firstLine(version === undefined ? by : `${by} (${version})`, MAX_EDITOR_LENGTH);
}

const MAX_EDITOR_LENGTH = 253;

/**
 * With these labels a tool would take the copy for an object of its own, and prune it or load it a
 * second time.
 */
const TOOL_KEYS = [
  // Tools that apply and prune.
  /argo|helm|flux|kapp|k14s|applyset|kustomize|skaffold|spinnaker|cattle|objectset|werf|pulumi|tanka|timoni|jsonnet/,
  /^(app\.kubernetes\.io\/(instance|managed-by)|heritage|release|chart)$/,
  // Sidecars and controllers that find their objects by a label.
  /grafana|dashboard|datasource|prometheus|thanos|loki|alert|rule|jenkins|spring|openpolicyagent|istio|kyverno|konghq|tekton|strimzi/,
  /cert-manager|external-secrets|hashicorp|bitnami|replicat|reflect|fleetreload\.dev|\.(x-)?k8s\.io\/|(?<!app)\.kubernetes\.io\//,
];
/**
 * A label with such a value is a switch that some tool selects by, or it names a tool as the owner.
 */
const TOOL_VALUES = /^(|1|true|yes|on|enabled|helm|argocd)$/i;
const MAX_LABELS = 32;

/**
 * Chooses the labels for a copy of an object with the labels `source`. Labels are copied because
 * many clusters require certain ones, except for those that other tools act on.
 *
 * `rules` comes from the flag --copy-labels: `team` is always copied, `team=shop` is added where it
 * is missing, and `team-` is never copied. A Secret gets only labels that a rule names, because the
 * chart's admission policy refuses all others. Backup labels are the exception for both kinds.
 */
export function labelsForCopy(kind: SourceKind, source: Labels, rules: readonly string[]): Labels {
  const isToolLabel = (key: string, value: string) =>
    TOOL_VALUES.test(value) || TOOL_KEYS.some((pattern) => pattern.test(key));
  const isAllowed = (key: string) =>
    kind !== 'Secret' || rules.some((rule) => rule.split('=')[0] === key);
  const copied = Object.entries(source).filter(
    ([key, value]) =>
      rules.includes(key) || !(rules.includes(`${key}-`) || isToolLabel(key, value)),
  );
  const allowed = copied.filter(([key]) => isAllowed(key)).slice(0, MAX_LABELS);
  const marks = kind === 'Secret' ? { ...source, ...BACKUP_EXCLUSIONS } : source;
  const forBackups = Object.entries(pickBackupLabels(marks)).filter(
    ([key]) => !rules.includes(`${key}-`),
  );
  return { ...addedLabels(rules), ...Object.fromEntries([...allowed, ...forBackups]) };
}

/** The labels that --copy-labels gives a value, such as `team=shop`. */
export function addedLabels(rules: readonly string[]): Labels {
  return Object.fromEntries(
    rules.filter((rule) => rule.includes('=')).map((rule) => rule.split('=') as [string, string]),
  );
}

/**
 * The labels that a stored copy passes on to the next one. A restore may have added some that a new
 * Secret must not have.
 */
export function labelsFromCopy(kind: SourceKind, copy: Labels, rules: readonly string[]): Labels {
  return kind === 'Secret' ? labelsForCopy(kind, copy, rules) : copy;
}
