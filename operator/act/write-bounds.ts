/**
 * Writes the sizes of a Deployment's ReplicaSets, and labels each with a bound on its size. The
 * webhook enforces the bound, so that a new template reaches no more pods than the open wave
 * allows.
 */

import jsonPatch from 'fast-json-patch';
import { pathOf } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Plan, SetChange, Situation } from '../../lib/model/situation.ts';
import {
  BOUND_LABEL,
  formatBound,
  REPLICA_SETS,
  SET_ANNOTATIONS,
} from '../../lib/workloads/replica-sets.ts';
import type { Template } from '../../lib/workloads/templates.ts';
import type { Workload } from '../../lib/workloads/workloads.ts';
import type { Observed } from '../observe/observe.ts';
import { sizeSets } from '../plan/move/index.ts';
import { viewOf } from '../plan/steps/index.ts';
import type { ActContext } from './act-context.ts';

/**
 * Writes the ReplicaSets in the order of the plan. A write that fails stops the later writes of its
 * own Deployment only. Returns the Deployments whose writes were stopped.
 */
export async function writeSets(
  { templates, workloadOf }: Pick<Observed, 'templates' | 'workloadOf'>,
  sets: Plan['sets'],
  { kube, lead, log }: Pick<ActContext, 'kube' | 'lead' | 'log'>,
): Promise<ReadonlySet<string>> {
  const stopped = new Set<string>();
  for (const change of sets) {
    if (!lead.isLeading()) break;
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
  return stopped;
}

/**
 * The changes that may be written although no plan can be recorded. A cap counts pods, so after a
 * scale-down it could cover them all. If the recorded wave needs a lower cap, the Deployment's sets
 * are sized for that wave.
 */
export function findShrunkSets(situation: Situation): Plan['sets'] {
  const { progress, wasOff, isObserving } = situation;
  if (progress === null || wasOff || isObserving) return [];
  const sets = sizeSets(viewOf(situation, progress));
  const lowersCap = ({ owner, template, bound }: SetChange) => {
    const templates = situation.workloads.find(({ name }) => name === owner)?.templates;
    const cap = templates?.find(({ name }) => name === template)?.bound;
    return cap?.role === 'candidate' && bound?.role === 'candidate' && bound.pods < cap.pods;
  };
  const shrunk = new Set(sets.filter(lowersCap).map(({ owner }) => owner));
  return sets.filter(({ owner }) => shrunk.has(owner));
}

/**
 * The patch fails if the set is not as the planner saw it. A resourceVersion would also fail after
 * each change of the set's status.
 */
function setPatch(set: Template, { bound, size }: SetChange, { wanted, surge }: Workload): object {
  const label = `/metadata/labels/${jsonPatch.escapePathComponent(BOUND_LABEL)}`;
  const annotation = (key: string) => `/metadata/annotations/${jsonPatch.escapePathComponent(key)}`;
  // With old annotations, the controller treats every sync as a scaling event, and never rolls out
  // a later template.
  const sizing = [
    { op: 'add', path: '/spec/replicas', value: size },
    { op: 'add', path: annotation(SET_ANNOTATIONS.desired), value: `${wanted}` },
    { op: 'add', path: annotation(SET_ANNOTATIONS.max), value: `${wanted + surge}` },
  ];
  // A set at full size gets the annotations even if its size stays: our write can make the
  // controller's own update of them fail, and the controller does not retry.
  const needsSizing = size !== set.size || size === wanted;
  return [
    { op: 'test', path: '/spec/replicas', value: set.size },
    { op: 'test', path: annotation(SET_ANNOTATIONS.revision), value: `${set.number}` },
    { op: 'test', path: label, value: set.bound === undefined ? null : formatBound(set.bound) },
    // `remove` fails on a missing label, so the label is always added first.
    { op: 'add', path: label, value: bound === null ? '' : formatBound(bound) },
    ...(bound === null ? [{ op: 'remove', path: label }] : []),
    ...(needsSizing ? sizing : []),
  ];
}
