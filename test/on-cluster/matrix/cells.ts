/**
 * A cell of the matrix combines a way to deliver a change, a workload, and a good or bad change.
 * ONLY="matrix kustomize crashes" selects the cells that have both of the last two words.
 */

/**
 * `edit` changes the ConfigMap alone. `checksum` also changes an annotation of the template.
 * `kustomize` renames the ConfigMap, and prunes the old one. `release` also changes the pod spec.
 * `env` changes only a variable in the template.
 */
const WAYS = ['edit', 'checksum', 'kustomize', 'release', 'env'] as const;
/**
 * `hot` is a Deployment whose app watches its file. `single` is a Deployment of one replica.
 * `statefulset` asks for restarts by an annotation, if the change is a bare edit. `stateful` is a
 * StatefulSet that never asks, and whose app watches its file. `auto` is `hot` with `Auto`.
 */
const WORKLOADS = ['deployment', 'statefulset', 'stateful', 'hot', 'auto', 'single'] as const;
/** The slowest come first, so that the run does not end with a few long cells. */
const CHANGES = ['good', 'errors', 'crashes'] as const;

export type Cell = {
  readonly way: (typeof WAYS)[number];
  readonly workload: (typeof WORKLOADS)[number];
  readonly change: (typeof CHANGES)[number];
};

const WORDS = process.env['ONLY']?.split(' ').filter(Boolean) ?? [];

export const CELLS = CHANGES.flatMap((change) =>
  WAYS.flatMap((way) => WORKLOADS.map((workload): Cell => ({ way, workload, change }))),
)
  // With a new template, `statefulset` has no annotation either.
  .filter(({ way, workload }) => workload !== 'stateful' || way === 'edit')
  .filter((cell) => WORDS.every((word) => Object.values<string>(cell).includes(word)));

export function isStatefulSet({ workload }: Cell): boolean {
  return workload === 'statefulset' || workload === 'stateful';
}

export function replicasOf({ workload }: Cell): number {
  return workload === 'single' ? 1 : 4;
}
