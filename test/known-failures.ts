/**
 * The one list of checks that fail today, because the product has a fault.
 *
 * A listed check still runs. If it passes, its suite fails until the entry is deleted, unless the
 * fault is a race. `test/support/expected-failures.ts` has that rule.
 */

export type KnownFailure = {
  /** The check, as its suite prints it: a cell, a story or a seed. */
  readonly name: string;
  /** The rules that the check breaks. Breaking any other rule is a new failure. */
  readonly breaks: readonly string[];
  /** What a user would see. */
  readonly fault: string;
  /** The fault needs a timing that no story can force, so a pass does not show that it is fixed. */
  readonly isRace?: true;
};

/** Cells of `make suite NAME=apps`. */
export const APPS: readonly KnownFailure[] = [];

/** Stories of `make suite NAME=twin`. */
export const TWIN: readonly KnownFailure[] = [
  {
    name: 'restart-while-leaving',
    breaks: ['capacity'],
    fault: 'We evict a pod in the instant in which a DaemonSet without the label begins to roll.',
    isRace: true,
  },
  {
    name: 'two-restarts-in-quota',
    breaks: ['wedge'],
    fault:
      'While we hold a new template, an older ReplicaSet takes the only pod that a quota allows.',
    isRace: true,
  },
  {
    name: 'bad-edit-after-template',
    breaks: ['wedge'],
    fault: 'An only pod starts seconds after its twin, and reads a bad edit that came in between.',
    isRace: true,
  },
  {
    name: 'releases-while-starting',
    breaks: ['capacity'],
    fault: 'Each new template makes us discard pods that are still starting, though few are Ready.',
    isRace: true,
  },
];

/** Seeds and stories of `test/node-only/simulation`. */
export const SIMULATIONS: readonly KnownFailure[] = [];

/** Files of `make suite NAME=attack`, such as `windows`. They can break `delay` and `stall`. */
export const ATTACKS: readonly KnownFailure[] = [];
