/** Watches pods, their nodes, and the objects that limit them. */

import type { Reload } from '../../../crds/reload.ts';
import { alwaysReplacesPods, hasReason } from '../../../lib/inject/claim.ts';
import { namespaceOf } from '../../../lib/kube/cache.ts';
import { type KubeObject, PODS } from '../../../lib/kube/client.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { type OwnedPod, withOtherOwner } from '../../../lib/policy/other-owners.ts';
import { isInRollout } from '../../../lib/policy/protection.ts';
import {
  AUTOSCALERS,
  type Autoscaler,
  covers,
  type DisruptionBudget,
  type LimitRange,
  type Quota,
  stripAutoscaler,
  stripBudget,
  stripLimitRange,
  stripQuota,
} from '../../../lib/workloads/namespace-limits.ts';
import { type Node, stripNode } from '../../../lib/workloads/nodes.ts';
import { type Pod, type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { partsOf } from '../../link/authenticate.ts';
import type { AnalysedKind } from './analysis-scope.ts';
import { type Analysis, isSame, type WatchTools } from './watch-tools.ts';

/** Fields that are usually equal in all pods of a workload. */
const SHARED_FIELDS = [
  'labels',
  'node',
  'owner',
  'templateHash',
  'refersTo',
  'startsOn',
  'optional',
  'addedSources',
  'addedContainers',
  'readinessGates',
  'variables',
  'keysRead',
  'volumeMib',
  'awaitedKeys',
  'unpinnable',
  'leftOut',
  'users',
  'otherOwner',
] as const;

export function watchPods(tools: WatchTools, analysis: Analysis, namespacesKnown: Promise<void>) {
  const { listener, reflectors, concerned, intern, inScopes } = tools;
  const podsByUid = new Map<string, Pod>();
  const podKind: AnalysedKind = { resource: PODS, stripAgain: (raw) => pods.stripAgain(raw) };
  const pods = reflectors.watch<RawPod, OwnedPod>({
    ...inScopes(PODS),
    after: namespacesKnown,
    strip: (raw, before) => {
      const pod = stripPod(raw, before);
      const read = (shouldAnalyse: boolean): OwnedPod =>
        shouldAnalyse ? withOtherOwner(pod, raw) : pod;
      const mayHaveOtherOwner = pod.controller !== undefined && !pod.isJob;
      if (!mayHaveOtherOwner) analysis.forget(pod.namespace, pod.uid);
      return intern<OwnedPod>(
        mayHaveOtherOwner ? analysis.strip(podKind, raw, read) : pod,
        ...SHARED_FIELDS,
      );
    },
    onChange: (change) => {
      const { kind, object } = change;
      if (kind === 'removed') {
        analysis.forget(object.namespace, object.uid);
        podsByUid.delete(object.uid);
      } else podsByUid.set(object.uid, object);
      if (kind === 'removed' || object.terminating || object.phase === 'ended')
        listener.podGone(object);
      if (kind !== 'removed' && object.isDetached) listener.podDetached(change.key);
      const ownerBefore = change.kind === 'changed' ? change.before.otherOwner : undefined;
      if (!isSame(ownerBefore, object.otherOwner)) listener.protectionChanged(object.namespace);
      // New labels, or another owner, may take a pod out of one policy and into another.
      const policiesAfter = concerned.selecting(object);
      const policiesOfEarlier = (before: Pod) =>
        isSelectedAlike(before, object) ? policiesAfter : concerned.selecting(before);
      const policiesBefore = change.kind === 'changed' ? policiesOfEarlier(change.before) : [];
      if (policiesBefore.length > 0 && policiesAfter.length === 0) listener.podGone(object);
      for (const key of new Set([...policiesBefore, ...policiesAfter])) listener.policyTouched(key);
    },
  });
  return {
    pods,
    podOf: (uid: string): Pod | undefined => podsByUid.get(uid),
    /**
     * The pod of a sidecar. `address` is the pod's uid, followed by `/container` if the pod has
     * several sidecars.
     */
    podAt: (address: string): Pod | undefined => {
      const { podUid, container } = partsOf(address);
      const pod = podsByUid.get(podUid);
      return container === null || pod?.sidecars?.includes(container) ? pod : undefined;
    },
  };
}

export function watchNodes(tools: WatchTools, pods: WatchCache<Pod>) {
  const { rights, reflectors, concerned, inScopes, enqueueOnChange } = tools;
  return reflectors.watch({
    // Nodes are cluster-scoped, so an operator that is limited to some namespaces sees none.
    ...inScopes({ apiVersion: 'v1', plural: 'nodes' }, rights.namespaces === null ? [null] : []),
    strip: stripNode,
    onChange: enqueueOnChange<Node>((change) => {
      // Node labels matter only to policies that spread a wave over nodes or zones.
      const spreading = concerned.matching(undefined, ({ spec }) =>
        spec.waves.some(({ spread }) => spread !== undefined),
      );
      const isLostOrBack =
        change.kind === 'changed' && change.before.lostAt !== change.object.lostAt;
      const onNode = isLostOrBack ? pods.list().filter(({ node }) => node === change.key) : [];
      return [...spreading, ...onNode.flatMap(concerned.selecting)];
    }),
  });
}

export function watchLimits(tools: WatchTools, pods: WatchCache<Pod>, reloads: WatchCache<Reload>) {
  const { listener, reflectors, concerned, inScopes, enqueueOnChange } = tools;
  const budgets = reflectors.watch({
    ...inScopes({ apiVersion: 'policy/v1', plural: 'poddisruptionbudgets' }),
    strip: stripBudget,
    onChange: enqueueOnChange<DisruptionBudget>((change) => {
      const { namespace } = change.object;
      const oldAndNewBudget =
        change.kind === 'changed' ? [change.before, change.object] : [change.object];
      const covered = pods
        .list(namespace)
        .filter(({ labels }) => oldAndNewBudget.some((budget) => covers(budget, labels)));
      return concerned.selectingAny(namespace, covered);
    }),
  });

  const limitRanges = reflectors.watch({
    ...inScopes({ apiVersion: 'v1', plural: 'limitranges' }),
    ifRefused: 'do without',
    strip: stripLimitRange,
    // New sidecars must fit the LimitRanges of their namespace, so a change concerns all its
    // policies.
    onChange: enqueueOnChange<LimitRange>(({ object }) =>
      concerned.matching(object.namespace, () => true),
    ),
  });

  const quotas = reflectors.watch<KubeObject, Quota>({
    ...inScopes({ apiVersion: 'v1', plural: 'resourcequotas' }),
    ifRefused: 'do without',
    strip: stripQuota,
    onChange: enqueueOnChange<Quota>(({ key, object }) => {
      const namespace = namespaceOf(key);
      const hasHistory = reloads.list(namespace).length > 0;
      if (hasHistory && object.excessConfigMaps > 0) listener.copiesChanged(namespace);
      return concerned.matching(namespace, (policy) => hasReason(policy, 'RevisionNotKept'));
    }),
  });

  const autoscalers = reflectors.watch({
    ...inScopes(AUTOSCALERS),
    ifRefused: 'do without',
    strip: stripAutoscaler,
    onChange: enqueueOnChange<Autoscaler>(({ key }) =>
      // The status of a policy with sidecars says how they suit the autoscaler.
      concerned.matching(namespaceOf(key), (it) => isInRollout(it) || !alwaysReplacesPods(it)),
    ),
  });
  return { budgets, limitRanges, quotas, autoscalers };
}

function isSelectedAlike(a: Pod, b: Pod): boolean {
  return (
    a.owner?.key === b.owner?.key &&
    a.controllerUid === b.controllerUid &&
    isSame(a.labels, b.labels)
  );
}
