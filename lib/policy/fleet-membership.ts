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
  /** Null if the class cannot be used. */
  readonly rules: FleetRules | null;
  /** What is wrong with the class or the stage, and what to write. */
  readonly fault: string | null;
};

export function readFleetLabels(labels: Readonly<Record<string, string>> = {}): FleetLabels {
  return { name: labels[FLEET_LABEL] ?? '', stage: labels[STAGE_LABEL] ?? '' };
}

/** Null if the namespace is in no fleet. */
export function readMembership(labels: FleetLabels, classOf: ClassLookup): Membership | null {
  const { name, stage: label } = labels;
  if (name === '') return null;
  const isStageValid = /^\d{0,6}$/.test(label);
  const writtenStage = label === '' ? null : Number(label);
  // A namespace with an invalid stage may be meant to go first, so all others wait for it.
  const stage = isStageValid ? writtenStage : 0;
  const rules = readRules(name, classOf);
  const fault = isStageValid
    ? null
    : `the namespace's label ${STAGE_LABEL} is "${label}": write a whole number, such as 1 for the first stage`;
  if (rules instanceof Problem) return { name, stage, rules: null, fault: fault ?? rules.message };
  return { name, stage, rules, fault };
}

/** Says what is wrong with the labels or the class, and what to write. Null if nothing is. */
export function findFleetMistake(labels: FleetLabels, classOf: ClassLookup): string | null {
  if (labels.name === '' && labels.stage !== '')
    return `the namespace's label ${STAGE_LABEL} has no effect: add the label ${FLEET_LABEL} with the name of a ReloadClass`;
  return readMembership(labels, classOf)?.fault ?? null;
}

function readRules(name: string, classOf: ClassLookup): FleetRules | Problem {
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
