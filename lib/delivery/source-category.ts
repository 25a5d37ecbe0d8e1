/**
 * Classifies a ConfigMap or Secret by its type and metadata. Not everything that a pod mounts is
 * config, so the category helps to decide whether its edits are rolled out.
 */

import { COPY_LABEL } from '../sources/revisions.ts';
import { isRenewed, type SourceData } from '../sources/source-kinds.ts';

/**
 * - `config`: ordinary configuration.
 * - `certificate`: a TLS Secret that no controller is known to renew.
 * - `renewed`: a controller, such as cert-manager, rewrites the object.
 * - `bundle`: a CA bundle from trust-manager. It is rolled out only if the user asks for that.
 * - `ignored`: one of CREDENTIAL_TYPES, a leader lock, or one of our copies.
 *   operator/observe/sources/discover.ts also ignores objects of the pods' own controller.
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
export function categorizeByType(type: string | undefined): Category {
  return type === TLS_SECRET_TYPE ? 'certificate' : 'config';
}
