/**
 * An exemption lets a workload create pods without our sidecar or pin (the references to immutable copies of its config), if these keep its pods from
 * starting. This file prepares the input for that decision, and deletes the failed pods.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isReplacing, ownedBy } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { lacksPods, EVENT_POLL_MS } from '../../lib/kube/kube-events.ts';
import { templateName, type Workload } from '../../lib/kube/workloads.ts';
import { newestTemplates } from '../observe/observe-workloads.ts';
import type { Observed } from '../observe/observe.ts';
import {
  decideExemptions,
  EMPTY_PLAN,
  type ExemptionPlan,
  type StartingPod,
  type StartingWorkload,
} from '../plan/exemptions.ts';
import type { Plan } from '../../lib/model/situation.ts';
import { earliest } from '../../lib/model/words.ts';
import { tryTo, deletePod } from './restart.ts';
import type { ActContext } from './act-context.ts';
import { hasOptedIn, shortHash } from '../../lib/kube/pod-marks.ts';
import { isAlive } from '../observe/selected-pods.ts';

/** These refusals are not caused by the sidecar: an object that the pod needs is missing, or another webhook does not answer. */
const UNRELATED_REFUSALS = /error looking up|failed calling webhook/;
/** A pin requests no resources, and changes nothing that Pod Security checks. */
const REFUSALS_UNRELATED_TO_PIN = /exceeded quota|failed quota|violates PodSecurity/;

/** Decides which templates get pods without the sidecar or the pin. It converts the observed pods for `decideExemptions`. */
export function planExemptions(
  observed: Observed,
  { progress }: Plan,
  context: ActContext,
): ExemptionPlan {
  const { policy, templates, selected, situation, workloadOf } = observed;
  const { now, source } = situation;
  if (situation.isLeaving === true || situation.isObserving === true) return EMPTY_PLAN;
  const isPinning = isReplacing(policy);
  const isNamespaceLabelled = context.isLabelled(policy.metadata.namespace);
  const activePods = selected.filter((pod) => isAlive(pod) && pod.isJob !== true);
  const pollTimes: number[] = [];
  const podsByOwner = Map.groupBy(activePods, ({ owner }) => owner?.key);
  const workloads = [...newestTemplates(templates)].flatMap(
    ([, { owner, name: template, labels }]): readonly StartingWorkload[] => {
      if (owner === null || !hasOptedIn(labels, isNamespaceLabelled)) return [];
      const ownerPods = podsByOwner.get(owner.key) ?? [];
      // The sidecar depends on the template. A pin is the same for all.
      const isOfTemplate = (pod: Pod) =>
        templateName(owner, pod.templateHash ?? '') === template && !pod.isDetached;
      const pods = isPinning ? ownerPods : ownerPods.filter(isOfTemplate);
      const workload = workloadOf(owner.key);
      // The reason for missing pods may be only in an Event, so the policy polls.
      if (workload !== undefined && lacksPods(workload, ownerPods))
        pollTimes.push(now + EVENT_POLL_MS);
      return [
        {
          template,
          pods: pods.map((pod) => startingPod(pod, policy)),
          refused: readRefusal(workload, isPinning),
        },
      ];
    },
  );
  const decided = decideExemptions({
    before: policy.status?.memory?.exemptions ?? [],
    handle: shortHash(JSON.stringify(policy.spec.handle), 8),
    workloads,
    isPinning,
    progress,
    source,
    now,
  });
  return { ...decided, wakeAt: earliest([decided.wakeAt, ...pollTimes]) };
}

function readRefusal(
  workload: Workload | undefined,
  isPinning: boolean,
): StartingWorkload['refused'] {
  const { stuck = null, stuckSince = 0 } = workload ?? {};
  if (
    stuck === null ||
    UNRELATED_REFUSALS.test(stuck) ||
    (isPinning && REFUSALS_UNRELATED_TO_PIN.test(stuck))
  )
    return null;
  return { since: stuckSince, message: stuck };
}

function startingPod(pod: Pod, policy: ReloadPolicy): StartingPod {
  const {
    uid,
    name,
    bornAt,
    containers,
    trouble,
    readySince = null,
    unreadySince,
    begunAt = null,
  } = pod;
  return {
    uid,
    name,
    bornAt,
    isManaged: ownedBy(policy)(pod),
    readySince,
    unreadySince,
    begunAt,
    starts: containers.map(({ starts }) => starts).toSorted((a, b) => b.length - a.length)[0] ?? [],
    trouble: trouble === undefined || trouble.cause === 'outside' ? null : trouble.message,
    noImage: trouble?.isSidecar === true ? trouble.message : null,
  };
}

/** Deletes pods that do not start, so that their workload creates new ones. The status must have the exemptions by then, because the webhook reads them. */
export async function removeFailed(
  { selected }: Observed,
  { remove }: ExemptionPlan,
  context: ActContext,
): Promise<void> {
  for (const { uid } of remove) {
    const pod = selected.find((it) => it.uid === uid);
    if (pod !== undefined && context.lead.isLeading())
      await tryTo('delete', pod, () => deletePod(pod, context.kube), context);
  }
}
