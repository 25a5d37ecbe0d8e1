import { BY_MAX } from '../../crds/action.ts';
import { connectAs, type Kube } from '../../lib/kube/client.ts';
import { findCredentials } from '../../lib/kube/credentials.ts';
import { VERSION } from '../../lib/process/process.ts';

/** Beside each write: who is asked later by whom a verb was said finds the plugin, and not the operator. */
export const MANAGER = { fieldManager: 'kubectl-reload' };

export type ClusterFlags = { readonly kubeconfig?: string; readonly context?: string; readonly namespace?: string };

export type Cluster = { readonly kube: Kube; readonly namespace: string };

/** As kubectl finds it. No request is made yet; throws in words where there is nothing to find. */
export async function createCluster({ kubeconfig, context, namespace }: ClusterFlags): Promise<Cluster> {
  const credentials = await (context ? loadContext(kubeconfig, context) : findCredentials(kubeconfig, process.env)).catch(shortenYamlError);
  return { kube: connectAs(credentials, { version: VERSION }), namespace: namespace ?? credentials.namespace };
}

/** Loaded only here, as in findCredentials: `inject` and `--help` need no client-node. */
async function loadContext(kubeconfig: string | undefined, context: string) {
  const { loadKubeconfig } = await import('../../lib/kube/kubeconfig.ts');
  return loadKubeconfig(kubeconfig, context);
}

/** Behind the first line of a fault of YAML comes a drawing of the place. */
function shortenYamlError(error: Error): never {
  if (error.name !== 'YAMLException') throw error;
  throw new Error(`the kubeconfig is no YAML: ${error.message.split('\n')[0]}`, { cause: error });
}

const REVIEWS = '/apis/authentication.k8s.io/v1/selfsubjectreviews';

/** Who we are to the API server, for the `by` beside a verb; nothing where it does not say: then the field manager of the write is recorded. */
export async function readUserField({ kube }: Cluster): Promise<{ readonly by?: string }> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  const answer = await kube
    .create<{ status?: { userInfo?: { username?: string } } }>(REVIEWS, review, { query: MANAGER })
    .catch(() => null);
  const by = answer?.status?.userInfo?.username ?? '';
  return by === '' || by.length > BY_MAX ? {} : { by };
}
