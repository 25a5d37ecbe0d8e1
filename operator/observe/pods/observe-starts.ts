/**
 * Observes how each workload's pods start, and whether the API server refuses to create them. From
 * this, the planner decides whether our sidecar or pin is what keeps pods from starting.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { alwaysReplacesPods, isForOtherOwner, ownedBy } from '../../../lib/inject/claim.ts';
import type { StartingPod, StartingWorkload, Starts } from '../../../lib/model/starts.ts';
import { EVENT_POLL_MS, lacksPods } from '../../../lib/workloads/kube-events.ts';
import { hasOptedIn, shortHash } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { templateName } from '../../../lib/workloads/templates.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import type { ObserveContext } from '../observe-context.ts';
import { findHarm } from '../workloads/observe-deliveries.ts';
import { newestTemplates, type Workloads } from '../workloads/observe-workloads.ts';
import { isAlive } from './selected-pods.ts';

/**
 * These refusals are not caused by the sidecar: an object that the pod needs is missing, another
 * webhook does not answer, a quota allows no more pods, or we deferred the pod.
 */
const UNRELATED_REFUSALS =
  /error looking up|failed calling webhook|requested: (count\/)?pods=1, used|inject\.webhook\.fleetreload\.dev" denied/;
/** A pin requests no resources, and changes nothing that Pod Security checks. */
const REFUSALS_UNRELATED_TO_PIN = /exceeded quota|failed quota|violates PodSecurity/;

export function observeStarts(
  policy: ReloadPolicy,
  { templates, selected, workloadOf }: Pick<Workloads, 'templates' | 'selected' | 'workloadOf'>,
  context: Pick<ObserveContext, 'isLabelled' | 'now' | 'shapeOf' | 'classOf'>,
): Starts {
  const usesPins = alwaysReplacesPods(policy);
  const isNamespaceLabelled = context.isLabelled(policy.metadata.namespace);
  const activePods = selected.filter((pod) => isAlive(pod) && pod.isJob !== true);
  /** Set if a workload lacks pods. The reason may be in an Event, and Events are not watched. */
  let pollAt: number | undefined;
  const podsByOwner = Map.groupBy(activePods, ({ owner }) => owner?.key);
  const workloads = [...newestTemplates(templates)].flatMap(
    ([, { owner, name: template, labels }]): readonly StartingWorkload[] => {
      if (owner === null || !hasOptedIn(labels, isNamespaceLabelled)) return [];
      const ownerPods = podsByOwner.get(owner.key) ?? [];
      // The injected sidecar differs between templates, so only pods of the newest template show
      // whether it works. A pin is the same for all templates, so all pods count.
      const isOfTemplate = (pod: Pod) =>
        templateName(owner, pod.templateHash ?? '') === template && !pod.isDetached;
      const pods = usesPins ? ownerPods : ownerPods.filter(isOfTemplate);
      const workload = workloadOf(owner.key);
      if (workload !== undefined && lacksPods(workload, ownerPods))
        pollAt = context.now() + EVENT_POLL_MS;
      const holdsState =
        workload !== undefined &&
        pods.some(({ trouble }) => trouble?.isSidecar) &&
        findHarm(policy, withoutOutageHarms(workload), context) !== null;
      const starting = pods.map((pod) => startingPod(pod, policy, holdsState));
      return [{ template, pods: starting, refused: readRefusal(workload, usesPins) }];
    },
  );
  return {
    before: policy.status?.memory?.exemptions ?? [],
    handle: shortHash(JSON.stringify(policy.spec.handle), 8),
    workloads: isForOtherOwner(policy) ? [describeOtherOwner(policy, activePods)] : workloads,
    usesPins,
    pollAt,
  };
}

/** Another owner has no template, so one exemption covers all its pods. */
function describeOtherOwner(policy: ReloadPolicy, activePods: readonly Pod[]): StartingWorkload {
  const pods = activePods.map((pod) => startingPod(pod, policy, true));
  return { template: policy.metadata.name, pods, refused: null };
}

/**
 * The API server's refusal to create the workload's pods, if our sidecar or pin may be the cause.
 */
function readRefusal(
  workload: Workload | undefined,
  usesPins: boolean,
): StartingWorkload['refused'] {
  const { stuck = null, stuckSince = 0 } = workload ?? {};
  if (stuck === null) return null;
  const isUnrelated =
    UNRELATED_REFUSALS.test(stuck) || (usesPins && REFUSALS_UNRELATED_TO_PIN.test(stuck));
  return isUnrelated ? null : { since: stuckSince, message: stuck };
}

function startingPod(pod: Pod, policy: ReloadPolicy, holdsState: boolean): StartingPod {
  const { uid, name, bornAt, containers, trouble } = pod;
  // An edit cannot break another webhook's container, but our sidecar can, by sharing the
  // processes.
  const added = pod.nativeSidecars?.filter((it) => pod.addedContainers?.includes(it.name)) ?? [];
  const mayBeOurFault = trouble !== undefined && (trouble.cause !== 'outside' || trouble.isAdded);
  const [mostRestarted] = [...containers, ...added].toSorted(
    (a, b) => b.starts.length - a.starts.length,
  );
  return {
    uid,
    name,
    bornAt,
    isManaged: ownedBy(policy)(pod),
    readySince: pod.readySince ?? null,
    unreadySince: pod.unreadySince,
    begunAt: pod.begunAt ?? null,
    starts: mostRestarted?.starts ?? [],
    trouble: mayBeOurFault ? trouble.message : null,
    ...(trouble?.isSidecar && {
      sidecarFault: { message: trouble.message, isPull: trouble.cause === 'outside' },
    }),
    ...(holdsState && !isIdle(pod) && { hasState: true }),
    ...(trouble?.lacksShell && { lacksShell: true }),
  };
}

/** Nothing but our sidecar has run in the pod. */
function isIdle({ phase, firstReadyAt, initializing }: Pod): boolean {
  return phase === 'Pending' && firstReadyAt === undefined && initializing === undefined;
}

/** A pod that is down already needs no spare pod, and its successor finds the data of its claim. */
function withoutOutageHarms(workload: Workload): Workload {
  const { needsAllPods: _, hasWritableClaim: __, ...others } = workload;
  return { ...others, surge: 1 };
}
