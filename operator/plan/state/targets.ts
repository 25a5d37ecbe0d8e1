/**
 * Names and compares targets. A target is what pods run: a revision of the config, together with
 * one digest over the pod specs of all workloads.
 *
 * A workload counts with its newest template. `heldBack` lists the releases that are not a part of
 * the target: their workloads count with the old template.
 */

import { hash } from 'node:crypto';
import type { Owner, Revision, Target } from '../../../lib/model/situation.ts';
import type { Facts, Release, Snapshot } from './snapshot.ts';

/** The target that combines the revision with the workloads' current pod specs. */
export function targetOf(
  { workloads }: Pick<Facts, 'workloads'>,
  revision: Revision,
  heldBack: readonly Release[] = [],
): Target {
  return { revision, specs: digestSpecs(workloads, heldBack) };
}

/** Like `targetOf`, but a workload whose release has not passed counts with its old pod spec. */
export function inServingSpecs(snapshot: Snapshot, revision: Revision): Target {
  const unpassed = snapshot.releases.filter(({ stage }) => stage !== 'passed');
  return targetOf(snapshot, revision, unpassed);
}

export function isSameTarget(a: Target, b: Target): boolean {
  return a.revision === b.revision && a.specs === b.specs;
}

/** Equal for templates that differ only in annotations, labels and hashes of config. */
export function digestSpecs(
  workloads: readonly Owner[],
  heldBack: readonly Release[] = [],
): string {
  const oldByOwner = new Map(heldBack.map(({ owner, from }) => [owner.name, from]));
  const specs = workloads
    .flatMap(({ name, templates }) => oldByOwner.get(name) ?? templates.slice(0, 1))
    .map(({ spec }) => spec);
  return digestSpecList(specs);
}

export function digestSpecList(specs: readonly string[]): string {
  return hash('sha256', specs.toSorted().join()).slice(0, 12);
}
