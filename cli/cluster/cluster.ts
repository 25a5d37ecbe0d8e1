import { BY_MAX } from '../../crds/action.ts';
import { connectAs, type Kube } from '../../lib/kube/client.ts';
import { findCredentials } from '../../lib/kube/credentials.ts';
import { VERSION } from '../../lib/process/process.ts';

/** The field manager of our writes. In `managedFields`, it tells the plugin's writes from the operator's. */
export const MANAGER = { fieldManager: 'kubectl-reload' };

export type ClusterFlags = { readonly kubeconfig?: string; readonly context?: string; readonly namespace?: string };

export type Cluster = { readonly kube: Kube; readonly namespace: string };

/** Finds the cluster as kubectl does, and sends no request. Throws a message for the user if there is no usable kubeconfig. */
export async function createCluster({ kubeconfig, context, namespace }: ClusterFlags): Promise<Cluster> {
  const credentials = await (context ? loadContext(kubeconfig, context) : findCredentials(kubeconfig, process.env)).catch(shortenYamlError);
  return { kube: connectAs(credentials, { version: VERSION }), namespace: namespace ?? credentials.namespace };
}

/** The import is lazy, because `inject` and `--help` do not need client-node. */
async function loadContext(kubeconfig: string | undefined, context: string) {
  const { loadKubeconfig } = await import('../../lib/kube/kubeconfig.ts');
  return loadKubeconfig(kubeconfig, context);
}

/** Keeps the first line of a YAML error. The other lines quote the file. */
function shortenYamlError(error: Error): never {
  if (error.name !== 'YAMLException') throw error;
  throw new Error(`the kubeconfig is no YAML: ${error.message.split('\n')[0]}`, { cause: error });
}

const SELF_REVIEWS_PATH = '/apis/authentication.k8s.io/v1/selfsubjectreviews';

/**
 * The `by` field of an action: the user's name at the API server. If the name is unknown or too long, the result is empty, and the operator
 * records the field manager.
 */
export async function readUserField({ kube }: Cluster): Promise<{ readonly by?: string }> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  const answer = await kube
    .create<{ status?: { userInfo?: { username?: string } } }>(SELF_REVIEWS_PATH, review, { query: MANAGER })
    .catch(() => null);
  const by = answer?.status?.userInfo?.username ?? '';
  return by === '' || by.length > BY_MAX ? {} : { by };
}
