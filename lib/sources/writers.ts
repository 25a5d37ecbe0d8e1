import { CHANGED_BY, COPIER, VERSION } from '../../crds/copied.ts';
import { GROUP } from '../../crds/kind.ts';
import { firstLine } from '../text/one-line.ts';

/** Tells what people write from what machines renew, by the marks that default installations leave on an object. */

type Owner = {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly name?: string;
  readonly uid?: string;
  readonly controller?: boolean;
};

export type Marked = {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly Owner[];
};

/** `owner`: the API group of the object that owns the Secret. `mark`: an annotation or a label of the Secret. */
type Writer = { readonly by: 'people' | 'machine'; readonly owner?: string; readonly mark?: string };

/**
 * In this order: our own ExternalConfigs, Sealed Secrets, cert-manager, External Secrets, Vault Secrets Operator, Secrets Store CSI driver.
 * The first one that fits counts.
 */
const WRITERS: readonly Writer[] = [
  { by: 'people', owner: GROUP },
  { by: 'people', owner: 'bitnami.com' },
  { by: 'machine', mark: 'cert-manager.io/certificate-name' },
  { by: 'machine', owner: 'external-secrets.io', mark: 'reconcile.external-secrets.io/managed' },
  { by: 'machine', owner: 'secrets.hashicorp.com' },
  { by: 'machine', mark: 'secrets-store.csi.k8s.io/managed' },
];

/** What another controller writes is renewed as well, whoever that is: its old content may be worth nothing. */
export function isRenewed(object: Marked): boolean {
  const { labels = {}, annotations = {}, ownerReferences = [] } = object;
  const groups = ownerReferences.map(({ apiVersion = '' }) => apiVersion.split('/')[0]);
  const writer = WRITERS.find(
    ({ owner, mark }) => (owner !== undefined && groups.includes(owner)) || (mark !== undefined && (mark in annotations || mark in labels)),
  );
  return writer === undefined ? ownerReferences.some(({ controller }) => controller === true) : writer.by === 'machine';
}

/** Who wrote an object last, for people. What an ExternalConfig copied was changed elsewhere: its annotations say by whom, and in which version. */
export function editorOf(manager: string, { annotations = {} }: Marked): string {
  if (manager !== COPIER) return manager;
  const { [CHANGED_BY]: by = manager, [VERSION]: version } = annotations;
  return firstLine(version === undefined ? by : `${by} (${version})`, EDITOR_MAX);
}

const EDITOR_MAX = 253;
