import { randomBytes } from 'node:crypto';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isJobForbidden, refusalIn, shortPolicyName } from '../../lib/kube/jobs.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { createCheck } from '../../lib/preflight/checker-job.ts';
import { buildCheckInput } from '../../lib/preflight/preflight.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { poll } from '../terminal/poll.ts';

/** This limit is only a fallback: the check has its own timeout. */
const MAX_WAIT_MS = 2 * 60 * 60_000;

/** Runs the policy's checker on these sources as the operator would, but with the user's rights. Returns the failure message, or null. */
export async function runChecker(
  { kube }: Cluster,
  policy: ReloadPolicy,
  pods: readonly Pod[],
  sources: readonly SourceContent[],
): Promise<string | null> {
  const owner = pods.find((pod) => pod.owner !== null)?.owner ?? null;
  const checkInput = buildCheckInput(policy, { name: '', sources }, owner);
  const name = `${shortPolicyName(policy.metadata.name)}-plan-${randomBytes(3).toString('hex')}`;
  // `marks` is empty: it identifies the Jobs of the operator, and only the operator may set it.
  const check = createCheck(kube, { ...checkInput, name, metadata: {}, marks: {} });
  try {
    const verdict = await poll(async () => {
      const state = await check.poll();
      return state.kind === 'running' ? null : state;
    }, MAX_WAIT_MS);
    return verdict?.kind === 'failed' ? verdict.message : null;
  } catch (error) {
    const refusal = error instanceof KubeError && !isJobForbidden(error) ? refusalIn(error) : null;
    if (refusal === null) throw error;
    return refusal;
  } finally {
    await check.end();
  }
}
