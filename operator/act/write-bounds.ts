/**
 * Writes the sizes of a Deployment's ReplicaSets, and labels each with a bound on its size. The webhook
 * enforces the bound, so that a new template reaches no more pods than the open wave allows.
 */

import jsonPatch from 'fast-json-patch';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { boundingPolicy } from '../../lib/inject/claim.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { createQueue, type Queue } from '../../lib/kube/queue.ts';
import {
  BOUND_LABEL,
  formatBound,
  REPLICA_SETS,
  removeBound,
  SET_ANNOTATIONS,
  staysHeld,
  UNATTENDED_MS,
} from '../../lib/kube/replica-sets.ts';
import { type Template, type Workload } from '../../lib/kube/workloads.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import type { Observed } from '../observe/observe.ts';
import type { Millis, Plan, SetChange } from '../../lib/model/situation.ts';
import type { ActContext } from './act-context.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { writeShield } from './shield-pods.ts';

const RETRY_MS: Millis = 2_000;
const MAX_PODS_PER_SWEEP = 10;

/**
 * Writes the ReplicaSets in the order of the plan. A write that fails stops the later writes of its
 * own Deployment only. Returns when to try again, or null.
 */
export async function writeSets(
  { templates, workloadOf }: Pick<Observed, 'templates' | 'workloadOf'>,
  sets: Plan['sets'],
  { kube, lead, log, now }: Pick<ActContext, 'kube' | 'lead' | 'log' | 'now'>,
): Promise<Millis | null> {
  const stopped = new Set<string>();
  for (const change of sets) {
    if (!lead.isLeading()) return null;
    if (stopped.has(change.owner)) continue;
    const set = templates.find(
      ({ owner, name }) => owner?.key === change.owner && name === change.template,
    );
    const workload = workloadOf(change.owner);
    if (set === undefined || workload === undefined) {
      stopped.add(change.owner);
      continue;
    }
    const { namespace, name } = set;
    const fields = {
      namespace,
      replicaSet: name,
      bound: change.bound && formatBound(change.bound),
      size: change.size,
    };
    try {
      await kube.patch(
        pathOf(REPLICA_SETS, { namespace, name }),
        setPatch(set, change, workload),
        'json',
      );
      log.info(fields, 'ReplicaSet is sized');
    } catch (error) {
      if (!(error instanceof KubeError) || error.status === null) throw error;
      // The controller writes the same object, so a conflict or a failed test (422) is ordinary.
      const level = [404, 409, 422].includes(error.status) ? 'info' : 'warn';
      log[level]({ ...fields, message: error.message }, 'ReplicaSet could not be sized yet');
      stopped.add(change.owner);
    }
  }
  return stopped.size === 0 ? null : now() + RETRY_MS;
}

/** The patch fails if the set is not as the planner saw it. A resourceVersion would also fail after each change of the set's status. */
function setPatch(set: Template, { bound, size }: SetChange, { wanted, surge }: Workload): object {
  const label = `/metadata/labels/${jsonPatch.escapePathComponent(BOUND_LABEL)}`;
  const annotation = (key: string) => `/metadata/annotations/${jsonPatch.escapePathComponent(key)}`;
  // With old annotations, the controller treats every sync as a scaling event, and never rolls out a later template.
  const sizing = [
    { op: 'add', path: '/spec/replicas', value: size },
    { op: 'add', path: annotation(SET_ANNOTATIONS.desired), value: `${wanted}` },
    { op: 'add', path: annotation(SET_ANNOTATIONS.max), value: `${wanted + surge}` },
  ];
  return [
    { op: 'test', path: '/spec/replicas', value: set.size },
    { op: 'test', path: annotation(SET_ANNOTATIONS.revision), value: `${set.number}` },
    { op: 'test', path: label, value: set.bound === undefined ? null : formatBound(set.bound) },
    { op: 'add', path: label, value: bound === null ? '' : formatBound(bound) },
    ...(bound === null ? [{ op: 'remove', path: label }] : []),
    // This write can make the controller's own update of the annotations fail, which it never repeats.
    ...(size !== set.size || size === wanted ? sizing : []),
  ];
}

type SweepContext = Pick<
  ActContext,
  'kube' | 'pods' | 'policies' | 'isLabelled' | 'webhookPods' | 'cache' | 'lead' | 'log' | 'now'
>;

/**
 * Removes the bounds that no planner would lift: no policy bounds the Deployment any more, its reconciles keep failing, or the webhook is down.
 * It reads only the watches' caches.
 */
export function sweepBounds(
  allTemplates: () => readonly Template[],
  context: SweepContext,
): Pick<Queue, 'stop'> {
  const { kube, policies, isLabelled, webhookPods, cache, lead, log, now } = context;
  const queue = createQueue({
    workers: 1,
    work: async (key) => {
      const bounded = allTemplates().filter(({ bound }) => bound !== undefined);
      for (const [namespace, inNamespace] of Map.groupBy(bounded, (set) => set.namespace))
        await sweep(namespace, inNamespace);
      await sweepShields();
      queue.addAfter(key, RETRY_MS);
    },
    onError: (_, error) => warn(error),
  });
  queue.add('bounds');
  return queue;

  async function sweep(namespace: string, sets: readonly Template[]): Promise<void> {
    const indexNow = () => indexPolicies(policiesIn(policies.list(namespace)));
    let policiesOf = indexNow();
    const byOwner = Map.groupBy(sets, ({ owner }) => owner?.key);
    for (const set of sets) {
      const policy = boundingPolicy(set, policiesOf(set), isLabelled(namespace));
      const setsOfOwner = byOwner.get(set.owner?.key) ?? [];
      const keepsBound = policy !== null && staysBounded(policy, setsOfOwner);
      if (keepsBound || !lead.isLeading()) continue;
      log.info(
        { namespace, replicaSet: set.name },
        'no rollout manages the ReplicaSet: removing its bound',
      );
      // A refusal for one set does not stop the others.
      await removeBound(kube, set).catch(warn);
      policiesOf = indexNow();
    }
  }

  /** The pods of a StatefulSet or DaemonSet have annotations in place of a bound. */
  async function sweepShields(): Promise<void> {
    const shielded = context.pods.list().filter((pod) => pod.refusedGeneration !== undefined);
    for (const [namespace, pods] of Map.groupBy(shielded, (pod) => pod.namespace)) {
      const policiesOf = indexPolicies(policiesIn(policies.list(namespace)));
      const unattended = pods.filter(
        (pod) => boundingPolicy(pod, policiesOf(pod), isLabelled(namespace)) === null,
      );
      // Anybody can annotate pods, so one namespace must not take up the sweep.
      for (const pod of unattended.slice(0, MAX_PODS_PER_SWEEP))
        await writeShield(pod, undefined, context);
    }
  }

  function staysBounded(policy: ReloadPolicy, sets: readonly Template[]): boolean {
    const failingSince = cache.failingSince.get(policy.metadata.uid) ?? Number.POSITIVE_INFINITY;
    const isStatusCurrent = now() < failingSince + UNATTENDED_MS;
    if (isStatusCurrent) return !webhookPods.areDown() || staysHeld(policy, sets);
    // The status is old, so it says nothing about a template that came later. That template may be a fix.
    const hasLaterTemplate = sets.some(
      ({ bound, since }) => bound?.role === 'candidate' && since >= failingSince - RETRY_MS,
    );
    return staysHeld(policy, sets) && !hasLaterTemplate;
  }

  function warn(error: unknown): void {
    log.warn({ message: String(error) }, 'the bound of a ReplicaSet could not be removed yet');
  }
}
