/**
 * Finds the pinned pods that an upgrade of the operator would cut off from edits. The installed
 * operator replaces them for an edit. One of the plugin's version would not, because that could do
 * harm.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { parseSourceKey } from '../../crds/source.ts';
import { type Deliveries, harmOfReplacing } from '../../lib/delivery/choose-deliveries.ts';
import { chooseWithoutHandle } from '../../lib/delivery/policy-deliveries.ts';
import { profilesOfClass, recognizePrograms } from '../../lib/delivery/recognize-programs.ts';
import { alwaysReplacesPods, isGenerated, takesNoPods } from '../../lib/inject/claim.ts';
import { policiesAt } from '../../lib/kube/client.ts';
import { HARMS } from '../../lib/model/delivery.ts';
import { readNames } from '../../lib/model/source-table.ts';
import { sourceFor } from '../../lib/sources/names.ts';
import { indexReferences } from '../../lib/sources/revisions.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { DELIVERY_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { formatWorkload } from '../cluster/workloads.ts';
import type { Surroundings } from '../manifests/surroundings.ts';
import { type ListedWorkload } from './describe-workload.ts';
import type { ProtectionRow, WorkloadState } from './protection-row.ts';
import { gapIn } from './workload-gaps.ts';

type PinnedWorkload = Omit<ListedWorkload, 'template' | 'wanted'> &
  Pick<WorkloadState, 'policies' | 'pods' | 'classOf'>;

/** Null if no pod is stranded. `readSurroundings` is called only if some may be. */
export async function findStrandedPods(
  { kube }: Pick<Cluster, 'kube'>,
  state: PinnedWorkload,
  readSurroundings: () => Promise<Surroundings>,
): Promise<ProtectionRow['gap']> {
  const { namespace, workload, limits, classOf } = state;
  const pinned = state.pods.filter(({ slot }) => slot !== undefined);
  const policy = state.policies.find(
    (it) => !takesNoPods(it) && (isGenerated(it) || alwaysReplacesPods(it)),
  );
  if (pinned.length === 0 || policy === undefined) return null;
  const profiles = profilesOfClass(classOf(policy.spec.className ?? ''));
  const harm = harmOfReplacing(limits, recognizePrograms(workload.shape, profiles));
  if (harm === null) return null;

  let next: Deliveries | null | undefined;
  if (isGenerated(policy)) next = state.previewIn(await readSurroundings())?.deliveries;
  else {
    // A parsed policy always has a handle.
    const stored = await kube.get<{ readonly spec: { readonly handle?: object } }>(
      policiesAt(namespace, policy.metadata.name),
    );
    if (stored === null || stored.spec.handle !== undefined) return null;
    next = chooseWithoutHandle(policy.spec, [
      state.inputIn(policy.spec.className ?? '', await readSurroundings()),
    ]);
  }
  const sources = listChangedSources(policy, next?.sources ?? []);
  const names = pinned
    .filter(({ refersTo = [] }) => sources.some((it) => indexReferences(refersTo).pinsOf(it)[0]))
    .map(({ name }) => name)
    .toSorted();
  if (names.length === 0) return null;
  const name = formatWorkload(workload.ref.kind, workload.ref.name);
  return gapIn(namespace)(
    `after an upgrade of the operator, the pinned pods ${names.join(', ')} miss edits until they are replaced, because ${HARMS[harm]}. Restart them once after the upgrade, or keep the restarts`,
    `annotate ${name} ${DELIVERY_ANNOTATION}=Restart`,
  );
}

/** The sources that would get another delivery than they have, and no restarts. */
function listChangedSources({ status }: ReloadPolicy, next: Deliveries['sources']) {
  const present = new Map(status?.deliveries?.map((it) => [keyOfSource(it), it.delivery]));
  return next
    .filter(({ delivery }) => delivery !== 'Restart')
    .filter(({ source, delivery }) => delivery !== (present.get(source) ?? 'Restart'))
    .map(({ source }) => parseSourceKey(sourceFor(readNames(status), source)));
}
