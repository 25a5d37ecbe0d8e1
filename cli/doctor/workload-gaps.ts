/** Finds why a workload is not protected, and the command that fixes it. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import { profilesOfClass } from '../../lib/delivery/recognize-programs.ts';
import { alwaysReplacesPods, isGenerated, ownedBy, readsLive } from '../../lib/inject/claim.ts';
import { whyUnprotected } from '../../lib/policy/protection.ts';
import { isPin, pinPrefixOf, withoutDigest } from '../../lib/sources/revisions.ts';
import { hasOptInLabel, optInCommand, PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { findApiConfigMaps } from './api-config-maps.ts';
import { explainUnprotected } from './other-workloads.ts';
import type { ProtectionRow, WorkloadState } from './protection-row.ts';

/** The first thing that is missing. The checks are in the order in which a user must mend them. */
export function findGap(
  state: WorkloadState,
  name: string,
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  const { namespace, policies, pods } = state;
  const gap = gapIn(namespace);
  const restart = `rollout restart ${name}`;
  // A pinned pod refers to immutable copies of its sources. If no policy follows such a source, the
  // pod never gets an edit of it.
  const followed = new Set(
    policies
      .filter((it) => it.spec.mode !== 'Observe')
      .flatMap((it) => sourcesOfPolicy(it).map(pinPrefixOf)),
  );
  const hasOrphanedPin = ({ slot, refersTo = [] }: Pod) =>
    slot !== undefined && refersTo.some((ref) => isPin(ref) && !followed.has(withoutDigest(ref)));
  const orphan = pods.find(hasOrphanedPin);
  if (orphan && policies.every(({ status }) => status?.stableRevision !== undefined)) {
    // `rollout restart` replaces no pod of a workload with OnDelete, and knows no Rollout.
    const command =
      policies.some(readsLive) || state.workload.ref.kind === 'Rollout'
        ? `delete pod ${orphan.name}`
        : restart;
    return gap('pods are pinned to config that no policy follows', command);
  }

  const mistake = state.preview?.deliveries.mistake;
  if (mistake) return gap(mistake, `edit ${name}`);

  const [first] = policies;
  if (first === undefined) return explainMissingPolicy(state, name);
  if (readsLive(first)) return gap('it reads its config live', `reload get ${first.metadata.name}`);
  if (enforcing.length === 0) {
    const editPolicy = `edit reloadpolicy ${first.metadata.name}`;
    if (first.spec.mode === 'Leave')
      return { ...gap('its policy is leaving', editPolicy), isChosen: true };
    const edit = isGenerated(first) ? `edit reloadclass ${first.spec.className}` : editPolicy;
    return { ...gap('its policy only observes', edit), isChosen: true };
  }
  return findGapInPods(state, enforcing);
}

/** Returns a function that builds a gap from its message and the arguments for kubectl. */
export function gapIn(namespace: string) {
  return (message: string, command: string) => ({
    message,
    command: `kubectl ${command} -n ${namespace}`,
  });
}

function explainMissingPolicy(state: WorkloadState, name: string): ProtectionRow['gap'] {
  const { namespace, namespaceLabels, workload } = state;
  const gap = gapIn(namespace);
  const protect = `kubectl label namespace ${namespace} ${PROTECT_LABEL}=true --overwrite`;
  if (!workload.readsConfig)
    return findApiReads(state).length > 0
      ? { message: 'it reads no other config', command: '', isChosen: true }
      : { message: 'it reads no config', command: '', isChosen: true, readsNoConfig: true };
  if (workload.isOptedOut) return { ...gap('it opts out', `edit ${name}`), isChosen: true };
  if (namespaceLabels?.[PROTECT_LABEL] === 'false')
    return { message: 'its namespace opts out', command: protect, isChosen: true };
  return namespaceLabels?.[PROTECT_LABEL] === 'true'
    ? { ...gap('the operator has not generated a policy', 'reload doctor'), awaitsPolicy: true }
    : { message: 'no policy', command: protect };
}

/** Why an enforcing policy does not protect all pods. */
function findGapInPods(
  state: Pick<WorkloadState, 'namespace' | 'namespaceLabels' | 'pods'>,
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  const { namespace, namespaceLabels, pods } = state;
  const gap = gapIn(namespace);
  const isLabelled = namespaceLabels === null || hasOptInLabel(namespaceLabels);
  if (!isLabelled) return { message: 'no label', command: `kubectl ${optInCommand(namespace)}` };
  for (const policy of enforcing) {
    const { name: policyName } = policy.metadata;
    const unprotected = pods.filter((pod) => !protectedBy(policy)(pod));
    const refused = unprotected.find(
      ({ unpinnable, leftOut }) => (unpinnable ?? leftOut) !== undefined,
    );
    if (refused !== undefined)
      return gap('the webhook left pods out', `reload doctor ${refused.name}`);
    if (unprotected[0] && policy.status?.memory?.harm !== undefined)
      return gap(
        'pods are protected from their next start. When a restart is safe',
        `delete pod ${unprotected[0].name}`,
      );
    if (unprotected.length > 0)
      return gap(
        `pods without ${alwaysReplacesPods(policy) ? 'a pin' : 'the sidecar'}`,
        `reload pin ${policyName}`,
      );
    const message = whyUnprotected(policy);
    if (message !== null) return gap(message, `reload get ${policyName}`);
  }
  return null;
}

export function findGapOfOther(
  namespace: string,
  pods: readonly Pod[],
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  if (pods[0] && enforcing.length === 0)
    return { message: explainUnprotected(pods[0]), command: '' };
  const gap = findGapInPods({ namespace, namespaceLabels: null, pods }, enforcing);
  // The usual remedies replace pods, which their owner may not recreate.
  return gap && !enforcing.every(isGenerated)
    ? gapIn(namespace)(gap.message, `reload get ${enforcing[0]?.metadata.name}`)
    : gap;
}

/** The gap of an app that reads ConfigMaps through the API. */
export function findApiReads(
  state: Omit<WorkloadState, 'namespaceLabels' | 'pods'>,
): readonly string[] {
  const { workload, template, policies, preview, classOf } = state;
  const className =
    preview?.className ?? policies[0]?.spec.className ?? workload.className ?? 'default';
  const names = findApiConfigMaps(template, workload.shape, profilesOfClass(classOf(className)));
  if (names.length === 0) return [];
  const sources = names.map((name) => `ConfigMap/${name}`).join(', ');
  return [`nothing stops a bad edit of ${sources}, which it reads through the API`];
}

/** A pod that has only inline config needs neither a pin nor the sidecar. */
export function protectedBy(policy: ReloadPolicy): (pod: Pod) => boolean {
  const followsNoSource =
    isGenerated(policy) && policy.status?.revisions?.[0]?.sources.length === 0;
  return followsNoSource ? () => true : ownedBy(policy);
}
