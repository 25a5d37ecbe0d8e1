/** Trims a policy's history. A Reload is the record of one rollout. */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { reloadsAt } from '../../../lib/kube/client.ts';
import { byAge, reloadsOf } from '../../../lib/policy/policy-reloads.ts';
import type { Observed } from '../../observe/observe.ts';
import { findFallbacks } from '../../observe/revisions/wanted-revisions.ts';
import type { ReportContext } from '../report-context.ts';

/**
 * Deletes the oldest ended Reloads beyond `revisionHistoryLimit`, in each `historyGroup`. A Reload
 * stays while a pod runs its revision. It also stays while the revision is quarantined, because it
 * explains the failure. And one Reload stays for each fallback of stable, so that its copies do.
 */
export async function collectReloads(
  observed: Observed,
  policy: ReloadPolicy,
  context: ReportContext,
): Promise<void> {
  const { namespace } = policy.metadata;
  const { revisionHistoryLimit } = policy.spec;
  const ended = reloadsOf(policy, context.reloads.list(namespace)).filter(
    ({ status }) => status?.outcome !== undefined,
  );
  const groups = Map.groupBy(ended, historyGroup);
  const isQuarantined = (reload: Reload) =>
    policy.status?.quarantined?.some(({ rollout }) => rollout === reload.spec.rollout) === true;
  const overLimit = [...groups.values()]
    .flatMap((reloads) => reloads.toSorted((a, b) => byAge(b, a)).slice(revisionHistoryLimit))
    .filter((reload) => reload.metadata.deletionTimestamp === undefined && !isQuarantined(reload));
  if (overLimit.length === 0) return;
  const running = new Set(
    [...observed.addresses.values()].flatMap(
      (address) => context.link.report(address)?.running?.revision ?? [],
    ),
  );
  // The policy's status lists the sources of these two revisions, so they do not need their Reload.
  const currentRevisions = [policy.status?.stableRevision, policy.status?.candidateRevision];
  const newestFirst = ended.toSorted((a, b) => byAge(b, a));
  const ofFallbacks = [...findFallbacks(policy, ended).keys()].map((name) =>
    newestFirst.find(({ spec }) => spec.revision === name || spec.from === name),
  );
  for (const reload of overLimit) {
    const { metadata, spec } = reload;
    if (ofFallbacks.includes(reload)) continue;
    if (running.has(spec.revision) && !currentRevisions.includes(spec.revision)) continue;
    await context.kube.remove(reloadsAt(namespace, metadata.name));
    context.cache.reloads.written.delete(metadata.uid);
  }
}

/**
 * Each outcome has its own limit, and so do rollouts that keep the revision. Otherwise a series of
 * failures or restarts would push out the revisions that a person may want to go back to.
 */
function historyGroup({ spec, status }: Reload): string {
  const keepsRevision = spec.revision === spec.from;
  return `${status?.outcome} ${keepsRevision}`;
}
