/** Reads a namespace's fleet from its labels and from the fleet's ReloadClass. */

import { millis } from '../../crds/duration.ts';
import { FLEET_LABEL, STAGE_LABEL } from '../../crds/fleet.ts';
import type { FleetRules } from '../model/fleet.ts';
import { Problem } from '../text/problem.ts';
import type { ClassLookup } from './read-policy.ts';

/** The values of a namespace's labels. An absent label is empty. */
export type FleetLabels = { readonly name: string; readonly stage: string };

export type Membership = {
  readonly name: string;
  readonly stage: number | null;
  readonly rules: FleetRules | Problem;
};

export function readFleetLabels(labels: Readonly<Record<string, string>> = {}): FleetLabels {
  return { name: labels[FLEET_LABEL] ?? '', stage: labels[STAGE_LABEL] ?? '' };
}

/** Null if the namespace is in no fleet. */
export function readMembership(labels: FleetLabels, classOf: ClassLookup): Membership | null {
  if (labels.name === '') return null;
  return { name: labels.name, stage: parseStage(labels), rules: readRules(labels, classOf) };
}

/** Says what is wrong with the labels or the class, and what to write. Null if nothing is. */
export function findFleetMistake(labels: FleetLabels, classOf: ClassLookup): string | null {
  if (labels.name === '' && labels.stage !== '')
    return `the namespace's label ${STAGE_LABEL} has no effect: add the label ${FLEET_LABEL} with the name of a ReloadClass`;
  const rules = readMembership(labels, classOf)?.rules;
  return rules instanceof Problem ? rules.message : null;
}

function parseStage({ stage }: FleetLabels): number | null {
  return /^\d{1,6}$/.test(stage) ? Number(stage) : null;
}

function readRules(labels: FleetLabels, classOf: ClassLookup): FleetRules | Problem {
  const { name, stage } = labels;
  if (stage !== '' && parseStage(labels) === null)
    return new Problem(
      `the namespace's label ${STAGE_LABEL} is "${stage}": write a whole number, such as 1 for the first stage`,
    );
  const found = classOf(name);
  if (found === undefined)
    return new Problem(
      `there is no ReloadClass ${name}: create it with spec.fleet, or correct the namespace's label ${FLEET_LABEL}`,
    );
  if (found instanceof Problem)
    return new Problem(`ReloadClass ${name} is not valid: ${found.message}`);
  if (found.fleet === undefined)
    return new Problem(
      `ReloadClass ${name} has no spec.fleet: add it, as in fleet: {maxConcurrent: 10}, or correct the namespace's label ${FLEET_LABEL}`,
    );
  const { maxConcurrent = Infinity, maxFailures, maxWait, sources } = found.fleet;
  return { maxConcurrent, maxFailures, maxWaitMs: millis(maxWait), sources };
}
