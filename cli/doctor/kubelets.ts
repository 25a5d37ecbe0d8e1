/** The check of `kubectl reload doctor` for kubelets that have a fault with our sidecar. */

import type { V1Node } from '@kubernetes/client-node';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { alwaysReplacesPods } from '../../lib/inject/claim.ts';
import type { ApiFields } from '../../lib/kube/api-types.ts';
import type { Kube, KubeObject } from '../../lib/kube/client.ts';
import { sayFirstNames } from '../../lib/model/first-names.ts';
import { listAll } from '../cluster/cluster.ts';
import { type Finding, failed, undecided } from './checks.ts';

/**
 * After such a kubelet restarts, it restarts no crashed container beside a native sidecar with a
 * startup probe: https://github.com/kubernetes/kubernetes/pull/137885. Vendors add a suffix.
 */
const FAULTY_VERSION = /^v1\.35\.[0-3](?!\d)/;
const TITLE = 'no kubelet has a known fault with sidecars';

/**
 * The finding is a failure only if one of the namespace's `policies` adds a sidecar. A user who may
 * not list nodes gets no finding.
 */
export async function checkKubelets(
  kube: Pick<Kube, 'list'>,
  policies: readonly ReloadPolicy[],
): Promise<readonly Finding[]> {
  const nameIfFaulty = ({ metadata, status }: KubeObject & ApiFields<V1Node, 'status'>) => {
    const version = FAULTY_VERSION.exec(status?.nodeInfo?.kubeletVersion ?? '')?.[0];
    return version === undefined ? [] : [`${metadata.name} (${version})`];
  };
  const nodes = await listAll(kube, '/api/v1/nodes', nameIfFaulty).catch(() => []);
  const faulty = nodes.flat().toSorted();
  if (faulty.length === 0) return [];

  const problem = `after a restart of a kubelet 1.35.0 to 1.35.3, a crashed app with our sidecar stays down until its pod is deleted. Upgrade ${sayFirstNames(faulty)} to 1.35.4 or newer`;
  return [policies.every(alwaysReplacesPods) ? undecided(TITLE, problem) : failed(TITLE, problem)];
}
