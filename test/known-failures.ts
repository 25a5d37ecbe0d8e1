/**
 * The one list of checks that fail today, because the product has a fault.
 *
 * A listed check still runs. If it passes, its suite fails until the entry is deleted.
 * `test/support/expected-failures.ts` has that rule.
 */

export type KnownFailure = {
  /** The check, as its suite prints it: a cell, a story or a seed. */
  readonly name: string;
  /** The rules that the check breaks. Breaking any other rule is a new failure. */
  readonly breaks: readonly string[];
  /** What a user would see. */
  readonly fault: string;
};

/** Cells of `make suite NAME=apps`. */
export const APPS: readonly KnownFailure[] = [
  'valkey-1',
  'valkey-memory-1',
  'valkey-replicas-4',
  'prometheus-1',
].map((row) => ({
  name: `${row}: green probes`,
  breaks: ['false status'],
  fault: 'The policy is Healthy while requests fail, because no log or counter shows the fault.',
}));

/** Stories of `make suite NAME=twin`. */
export const TWIN: readonly KnownFailure[] = [
  // To wait for the first canary would delay each release that mends an edit.
  {
    name: 'two-canaries',
    breaks: ['blast'],
    fault: 'A bad edit and the bad release after it each have a canary, for minReadySeconds.',
  },
];

/** Seeds and stories of `test/node-only/simulation`. */
export const SIMULATIONS: readonly KnownFailure[] = [
  // No planner passes here. The successor has a new spec, which never gets older content. The first
  // canary cannot go back meanwhile, because the successor uses up maxUnavailable.
  {
    name: 'releases with actions, seed 635397438',
    breaks: ['no pod gets the candidate beyond the open wave (I1)'],
    fault: 'The template changes just after a pod was deleted. Its successor is a second canary.',
  },
];

/** Files of `make suite NAME=attack`, such as `windows`. They can break `delay` and `stall`. */
export const ATTACKS: readonly KnownFailure[] = [];
