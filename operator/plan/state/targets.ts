/**
 * Names and compares targets. A target is what pods run: a revision of the config, together with
 * one digest over the pod specs of all workloads.
 *
 * A workload counts with its newest template. `heldBack` lists the releases that are not a part of
 * the target: their workloads count with the old template.
 */

import { hash } from 'node:crypto';
import type { Owner, Revision, Target, Template } from '../../../lib/model/situation.ts';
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
  return targetOf(
    snapshot,
    revision,
    snapshot.releases.filter(({ stage }) => stage !== 'passed'),
  );
}

export function isSameTarget(a: Target, b: Target): boolean {
  return a.revision === b.revision && a.specs === b.specs;
}

function currentTemplates(
  workloads: readonly Owner[],
  heldBack: readonly Release[] = [],
): readonly Template[] {
  const oldByOwner = new Map(heldBack.map(({ owner, from }) => [owner.name, from]));
  return workloads.flatMap(({ name, templates }) => oldByOwner.get(name) ?? templates.slice(0, 1));
}

/** Equal for templates that differ only in annotations, labels and hashes of config. */
export function digestSpecs(
  workloads: readonly Owner[],
  heldBack: readonly Release[] = [],
): string {
  return digest(currentTemplates(workloads, heldBack).map(({ spec }) => spec));
}

function digest(parts: readonly string[]): string {
  return hash('sha256', parts.toSorted().join()).slice(0, 12);
}
