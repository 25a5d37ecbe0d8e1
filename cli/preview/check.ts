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

/** The check ends by itself at its own timeout. */
const MAX_WAIT_MS = 2 * 60 * 60_000;

/** Runs the policy's own checker on these sources as the operator would, with the rights of whoever asks. Null where it passes, else why not. */
export async function runChecker(
  { kube }: Cluster,
  policy: ReloadPolicy,
  pods: readonly Pod[],
  sources: readonly SourceContent[],
): Promise<string | null> {
  const owner = pods.find((pod) => pod.owner !== null)?.owner ?? null;
  const checked = buildCheckInput(policy, { name: '', sources }, owner);
  const name = `${shortPolicyName(policy.metadata.name)}-plan-${randomBytes(3).toString('hex')}`;
  // Only the operator may set its mark.
  const check = createCheck(kube, { ...checked, name, metadata: {}, marks: {} });
  try {
    const verdict = await poll(async () => {
      const now = await check.poll();
      return now.kind === 'running' ? null : now;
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
