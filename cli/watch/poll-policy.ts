import { isKube } from '../../lib/kube/errors.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { targetPodsOf } from '../cluster/pods.ts';
import { policyOf, reloadOf } from '../cluster/objects.ts';
import { sentenceOf } from '../terminal/sentence.ts';
import type { Seen } from '../show/standing.ts';

/** A policy, its present or last rollout, and its pods, as they are now. */
export async function look(cluster: Cluster, name: string): Promise<Seen> {
  const policy = await policyOf(cluster, name);
  const { rollout = 0 } = policy.status ?? {};
  const [reload, pods] = await Promise.all([
    rollout === 0 ? null : reloadOf(cluster, `${name}-${rollout}`),
    targetPodsOf(cluster, policy).catch(whyForbidden),
  ]);
  return { policy, reload, pods };
}

/** Who approves may read the policy, and need not be allowed to read pods. */
function whyForbidden(error: unknown): string {
  if (isKube(error, 'Forbidden')) return sentenceOf(error);
  throw error;
}
