/**
 * Classifies a ConfigMap or Secret by its type and metadata. Not everything that a pod mounts is
 * config, so the category helps to decide whether its edits are rolled out.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isGenerated } from '../inject/claim.ts';
import { COPY_LABEL } from '../sources/revisions.ts';
import { isRenewed, type SourceData } from '../sources/source-kinds.ts';
import { controllerUid } from '../workloads/pod-marks.ts';
import type { Workload } from '../workloads/workloads.ts';

/**
 * - `config`: ordinary configuration.
 * - `certificate`: a TLS Secret that no controller is known to renew.
 * - `renewed`: a controller, such as cert-manager, rewrites the object.
 * - `bundle`: a CA bundle from trust-manager. It is rolled out only if the user asks for that.
 * - `ignored`: one of CREDENTIAL_TYPES, a leader lock, or one of our copies.
 *   {@link categoryFor} also ignores objects of the pods' own controller.
 */
export type Category = 'config' | 'certificate' | 'renewed' | 'bundle' | 'ignored';

const TRUST_BUNDLE_LABEL = 'trust.cert-manager.io/bundle';

const LEADER_LOCK_ANNOTATION = 'control-plane.alpha.kubernetes.io/leader';

const TLS_SECRET_TYPE = 'kubernetes.io/tls';

/** Secrets of these types are not config. */
const CREDENTIAL_TYPES = new Set([
  'kubernetes.io/service-account-token',
  'kubernetes.io/dockercfg',
  'kubernetes.io/dockerconfigjson',
  'bootstrap.kubernetes.io/token',
  'helm.sh/release.v1',
]);

/** The types that affect a Secret's category. */
export const SPECIAL_SECRET_TYPES = [TLS_SECRET_TYPE, ...CREDENTIAL_TYPES];

/** `controller` is the uid of the object's controller. */
export type Categorized = {
  readonly category: Category;
  readonly byType: Category;
  readonly controller: string | undefined;
  readonly hasOwner: boolean;
};

export function readCategory(object: SourceData): Categorized {
  return {
    category: categorize(object),
    byType: categorizeByType(object.type),
    controller: controllerUid(object.metadata.ownerReferences),
    hasOwner: (object.metadata.ownerReferences ?? []).length > 0,
  };
}

/** The category of an object for one workload that reads it. */
export function categoryFor(
  found: Categorized,
  { uid, controller, isOtherOwner }: Workload,
  isInStable: boolean,
): Category {
  if (isInStable) return found.byType;
  // We cannot read who owns another owner. So any object with an owner may be its operator's.
  if (isOtherOwner && found.hasOwner) return 'ignored';
  const isOfOwnController =
    found.controller !== undefined && [uid, controller].includes(found.controller);
  return isOfOwnController ? 'ignored' : found.category;
}

export function categorize({ type = '', metadata }: SourceData): Category {
  const { labels = {}, annotations = {} } = metadata;
  if (CREDENTIAL_TYPES.has(type) || COPY_LABEL in labels || LEADER_LOCK_ANNOTATION in annotations)
    return 'ignored';
  if (TRUST_BUNDLE_LABEL in labels) return 'bundle';
  if (isRenewed(metadata)) return 'renewed';
  return categorizeByType(type);
}

/**
 * The category of a source that is already in a stable revision. Its metadata no longer counts:
 * otherwise its editor could take it out of the rollouts with a label, an annotation or an owner.
 */
function categorizeByType(type: string | undefined): Category {
  return type === TLS_SECRET_TYPE ? 'certificate' : 'config';
}

/**
 * Whether an object of this category becomes a source. The kubelet updates a mounted directory in
 * running pods, and apps may rely on that for content that expires. A pin would stop those updates.
 * So a `certificate` is a source only if an app reads it at startup. The same goes for an object
 * that a machine has `renewed`, unless a person has asked for restarts by writing a policy.
 */
export function isConfig(
  category: Category,
  isReadAtStartup: boolean,
  policy: ReloadPolicy,
): boolean {
  if (category === 'renewed') return isReadAtStartup || !isGenerated(policy);
  return category === 'config' || (category === 'certificate' && isReadAtStartup);
}
