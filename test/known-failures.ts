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

/** Cells of `make apps`. */
export const APPS: readonly KnownFailure[] = [];

/** Stories of `make twin`. */
export const TWIN: readonly KnownFailure[] = [
  {
    name: 'restart-while-leaving',
    breaks: ['capacity'],
    fault: 'We evict a pod in the instant in which a DaemonSet without the label begins to roll.',
  },
];

/** Seeds and stories of `test/node-only/simulation`. */
export const SIMULATIONS: readonly KnownFailure[] = [
  {
    name: 'restarts with actions, seed 9100122',
    breaks: ['every rollout ends (I14)'],
    fault: 'A rollback to a broken stable waits for a fix, which the story never sends.',
  },
  {
    name: 'releases with actions, seed 283858786',
    breaks: ['a wave ends only after its gate passed, or by a promotion'],
    fault: 'The next release ends the last bake before its gate has a result. The status says so.',
  },
  {
    name: 'releases with actions, seed 720000977',
    breaks: ['a new leader compares the pods for a whole bake'],
    fault: 'The next template ends the last bake just after a leader change.',
  },
  {
    name: 'releases with actions, seed 385418050',
    breaks: ['no Ready pod is taken while too few serve (I15)'],
    fault: 'A Ready pod reloads a bad edit beside pods that were down before the rollout.',
  },
  {
    name: 'releases with actions, seed 596282612',
    breaks: ['no Ready pod is taken while too few serve (I15)'],
    fault: 'An abort or undo reloads a Ready pod to a stable revision that crashes.',
  },
  ...[730000030, 730001280].map((seed) => ({
    name: `releases with actions, seed ${seed}`,
    breaks: ['no Ready pod is taken while too few serve (I15)'],
    fault: 'A canary reloads a bad edit while other pods are still starting, so too few serve.',
  })),
  {
    name: 'releases without actions, seed 730000055',
    breaks: ['no Ready pod is taken while too few serve (I15)'],
    fault: 'When an edit supersedes a release, we evict a pod and shrink a ReplicaSet at once.',
  },
  {
    name: 'releases with actions, seed 730000584',
    breaks: ['no Ready pod is taken while too few serve (I15)'],
    fault:
      'A crashing canary is promoted and then drained. Two more pods reload before either crashes.',
  },
  ...[730000847, 730001336].map((seed) => ({
    name: `releases with actions, seed ${seed}`,
    breaks: [
      'a rollout that is paused, frozen or failed gives the candidate to no further pod (I10)',
    ],
    fault:
      'A pause and the next template come together in the last bake. One old pod starts again.',
  })),
  {
    name: 'restarts of a StatefulSet, seed 740000014',
    breaks: ['every rollout ends (I14)'],
    fault: 'A rollout of 20 slow pods is still moving when the simulation stops waiting.',
  },
  {
    name: 'restarts with actions, seed 740000015',
    breaks: ['every rollout ends (I14)'],
    fault: 'An edit with a renewal waits for approval, and the status changes in each reconcile.',
  },
  {
    name: 'restarts of a StatefulSet, seed 740000315',
    breaks: ['every rollout ends (I14)'],
    fault: 'The pod that tests the webhook returns on a broken stable, and blocks the fix.',
  },
  {
    name: 'restarts with actions, seed 740000479',
    breaks: ['a gate that fails stops the rollout'],
    fault: 'With onFailure: Pause, a failed gate is not reported while all pods are down.',
  },
  {
    name: 'restarts of a Deployment without a surge, seed 740000775',
    breaks: ['every rollout ends (I14)'],
    fault: 'An only pod fails on stable and on a renewal, which is tried again without end.',
  },
  {
    name: 'restarts with actions, seed 740000788',
    breaks: ['every rollout ends (I14)'],
    fault: 'A forgiven canary uses up the budget, so no pod tests whether the webhook is back.',
  },
];

/** Files of `make attack`, such as `windows`. They can break `delay` and `stall`. */
export const ATTACKS: readonly KnownFailure[] = [];
