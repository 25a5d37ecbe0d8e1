import { targetOf } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { ownedBy, replacesPods } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { matches } from '../../lib/kube/selector.ts';
import { isShort } from '../../lib/kube/kube-events.ts';
import type { Template, Workload } from '../../lib/kube/workloads.ts';
import type { Context } from '../runtime/context.ts';
import type { TargetPod, Millis, Newest, Policy, Progress, Situation } from '../plan/situation.ts';
import { leavingPod, type Looking, ownersOf, reloadedPod, restartingPod, systemPod } from './restarting-pods.ts';
import { isReplacedNow } from './start-keys.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { newestOf, newestTemplates, templatesIn } from './newest-templates.ts';
import {
  addressesIn,
  budgetsOver,
  isTargetPod,
  targetPodOf,
  type Naming,
  selectedPods,
  spreadsOf,
  topologyOf,
  withOtherWorkloads,
} from './selected-pods.ts';

/** The pods that a policy selects, and what makes them. */
export type Workloads = {
  /** All pods of the selector, also those on their way out. */
  readonly selected: readonly Pod[];
  /** Workloads of these pods whose kinds Kubernetes does not bring itself. */
  readonly others: readonly string[];
  readonly workloadOf: (owner: string) => Workload | undefined;
  /** From which the workloads make, or made, their pods. */
  readonly templates: readonly Template[];
  /** The newest template of each workload whose pods got another spec. */
  readonly newest: readonly Newest[];
  /** The controller of one of them has not looked at its last change yet. */
  readonly isChanging: boolean;
};

export async function observeWorkloads(policy: ReloadPolicy, progress: Progress | null, context: Context): Promise<Workloads> {
  const { namespace } = policy.metadata;
  const pods = selectedPods(policy, context.pods.list(namespace));
  const found = replacesPods(policy) ? await withOtherWorkloads(pods, context.scales) : { pods, workloads: new Map<string, Workload>() };
  const owners = new Set(found.pods.map(({ owner }) => owner));
  // A workload that has no pod yet is known by the labels that its pods will have.
  const templates = context
    .templatesOf(namespace)
    .filter(({ owner, labels }) => owners.has(owner) || matches(policy.spec.targets.selector, labels));
  const podsOf = Map.groupBy(found.pods, ({ owner }) => owner);
  const stuck = new Map<string, Workload>();
  for (const owner of new Set(templates.map((template) => template.owner))) {
    const workload = context.workloadOf(namespace, owner);
    const pods = (podsOf.get(owner) ?? []).filter(({ phase }) => phase !== 'ended');
    if (workload !== undefined && isShort(workload, pods)) stuck.set(owner, await context.refusals.completed(workload, pods));
  }
  const workloadOf = (owner: string) => found.workloads.get(owner) ?? stuck.get(owner) ?? context.workloadOf(namespace, owner);
  // Where a person brings out a release pod by pod, it is no release that the config came with.
  const newest = newestOf(found.pods, templates, progress).filter(({ owner }) => workloadOf(owner)?.keepsPods === undefined);
  const isChanging = [...owners].some((owner) => owner !== null && workloadOf(owner)?.isChanging === true);
  return { selected: found.pods, others: [...found.workloads.keys()], workloadOf, templates, newest, isChanging };
}

/** What a reconcile knows when it looks at the pods. */
type Known = {
  readonly policy: ReloadPolicy;
  readonly planned: Policy;
  readonly progress: Progress | null;
  readonly workloads: Workloads;
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
  /** The pods are another policy's. */
  readonly hasConflict: boolean;
  readonly now: Millis;
};

type Fleet = {
  /** By the pod's uid: the address of the policy's sidecar there. */
  readonly addresses: ReadonlyMap<string, string>;
  /** The policy has `restartOn`, and this rollout replaces its pods. */
  readonly isReplacing: boolean;
  readonly situation: Pick<Situation, 'fleet' | 'budgets' | 'owners' | 'isReplacingNext' | 'isLeaving' | 'isObserving'>;
};

/** Pods get a revision in one of three ways: their sidecar reloads the app, they are replaced, or they leave the policy by being replaced. */
export function observeFleet(
  { policy, planned, progress, workloads, reading, contents, hasConflict, now }: Known,
  context: Context,
): Fleet {
  const { uid, namespace } = policy.metadata;
  const { restart, restartOn } = policy.spec.handle;
  const { selected, templates, workloadOf } = workloads;
  const pods = hasConflict ? [] : selected.filter(isTargetPod);
  const addresses = addressesIn(pods, policy);
  const named: Naming = (content) => contents.find((it) => it.content === content)?.name;
  const reportOf = (pod: Pod) => context.link.report(addresses.get(pod.uid) ?? '');
  const runningOf = (pod: Pod) => {
    const running = reportOf(pod)?.running;
    return running ? (named(running.content) ?? 'other') : undefined;
  };

  const isOurs = ownedBy(policy);
  const isLeaving = policy.spec.leave === true && (!pods.some(isOurs) || mayLeave(reading, progress));
  const running = pods.flatMap((pod) => runningOf(pod) ?? []);
  const replacesFor = (revisions: readonly string[]) =>
    restartOn !== undefined && isReplacedNow(restartOn, { contents, progress, selected, running: revisions });
  const isReplacing = replacesFor(running);
  const isReplacingNext = !isReplacing && reading.kind === 'present' && replacesFor([...running, reading.revision.name]);
  const isObserving = policy.spec.mode === 'Observe';
  const isRestarting = isObserving || isLeaving || restart !== undefined || isReplacing;

  const spreads = spreadsOf(planned.waves);
  const topologyIn = (pod: Pod) => topologyOf(pod, spreads, context.nodes.get);
  const newest = newestTemplates(templates);
  const looking: Looking = {
    contents,
    isLabelled: isRestarting && context.isLabelled(namespace),
    stable: progress?.stable ?? (progress?.candidate == null && reading.kind === 'present' ? reading.revision.name : null),
    editedAt: reading.kind === 'present' ? reading.editedAt : new Map(),
    ...(reading.renewed !== undefined && { renewed: reading.renewed }),
    workloadOf,
    newestTemplateOf: (owner) => newest.get(owner)?.name,
    topologyOf: topologyIn,
    unreplaced: context.cache.unreplaced.get(uid) ?? new Map<string, string>(),
    now,
  };
  const signalled = targetOf(policy.spec.handle)?.container;
  const targetPodIn = (pod: Pod): TargetPod => {
    // Pods need no label to be observed.
    if (isObserving) return { ...restartingPod(pod, looking), managed: true };
    if (isRestarting && ['kube-system', context.namespace].includes(namespace)) return systemPod(pod, looking);
    if (isLeaving) return leavingPod(pod, isOurs(pod), looking);
    const hasSidecar = addresses.has(pod.uid);
    if (isReplacing) return reloadedPod(pod, { hasSidecar, running: runningOf(pod), startedAt: progress?.startedAt ?? null }, looking);
    if (isRestarting) return restartingPod(pod, looking);
    return targetPodOf(pod, hasSidecar, reportOf(pod), topologyIn(pod), named, signalled);
  };
  const templateOf = templatesIn(templates);
  return {
    addresses,
    isReplacing,
    situation: {
      fleet: pods.map((pod) => ({ ...targetPodIn(pod), template: templateOf(pod) })),
      budgets: isRestarting ? budgetsOver(pods, context.budgets.list(namespace)) : [],
      ...(isRestarting && { owners: hasConflict ? [] : ownersOf(selected, looking) }),
      ...(isReplacingNext && { isReplacingNext }),
      ...(isLeaving && { isLeaving }),
      ...(isObserving && { isObserving }),
    },
  };
}

/** Pods that leave read the live objects: these have to say what is stable. */
function mayLeave(reading: Reading, progress: Progress | null): boolean {
  return reading.kind === 'present' && progress?.candidate === null && progress.stable === reading.revision.name;
}
