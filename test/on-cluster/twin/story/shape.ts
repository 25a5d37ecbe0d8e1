/**
 * The "shape" of a `make suite NAME=twin` story is its initial setup: the workload, its policy, and
 * objects such as a quota. In `replicas=2 pdb=min1 : edit 5 revert`, it is the part before the
 * colon.
 */

import { z } from 'zod';

const count = (usual: number) => z.coerce.number().int().min(0).default(usual);
/** The first word is the default. */
const oneOf = <const T extends string>(...words: [T, ...T[]]) =>
  z.literal(words).prefault(words[0]);

export const STRATEGIES = {
  Deployment: ['default', 'surge0', 'surge1', 'both1', 'surgeAll', 'Recreate'],
  StatefulSet: ['default', 'typeOnly', 'Parallel', 'OnDelete'],
  DaemonSet: ['default', 'surge1', 'OnDelete'],
} as const;

/**
 * ../README.md explains each word. `minReady`, `slow` and the bakes are seconds, and `quota`
 * counts pods. `memory` is in MiB.
 */
export type Shape = Readonly<z.output<typeof Shape>>;
const Shape = z.strictObject({
  kind: oneOf('Deployment', 'StatefulSet', 'DaemonSet'),
  workloads: count(1),
  apart: count(0),
  replicas: count(3),
  strategy: oneOf(...STRATEGIES.Deployment, 'typeOnly', 'Parallel', 'OnDelete'),
  policy: oneOf('generated', 'restart', 'sidecar'),
  asks: count(0),
  auto: count(0),
  history: count(10),
  minReady: count(0),
  slow: count(0),
  pdb: oneOf('none', 'min1', 'max1', 'max0'),
  hpa: count(0),
  quota: count(0),
  memory: count(0),
  claim: count(0),
  reads: oneOf('volume', 'env', 'nothing'),
  watches: count(0),
  extra: count(0),
  login: count(0),
  prune: count(1),
  bad: oneOf('gate', 'crash'),
  first: oneOf('v0', 'bad'),
  bake: count(4),
  lastBake: count(3),
  pods: oneOf('sham', 'real'),
});

export const USUAL_SHAPE: Shape = Shape.parse({});

/** The number of made-up nodes, and so the largest DaemonSet. */
export const MAX_NODES = 4;

const WORKLOAD_NAMES = ['web', 'worker'] as const;
export const FIRST_WORKLOAD = WORKLOAD_NAMES[0];

/** The names of the workloads. They are alike, and read the same ConfigMap. */
export function listWorkloads({ workloads }: Shape): readonly string[] {
  return WORKLOAD_NAMES.slice(0, workloads);
}

/** `replicas=2` gives `{ replicas: 2 }`. Throws for an unknown word or value. */
export function parseSetting(word: string): Partial<Shape> {
  const [key = '', value = 'missing'] = word.split('=');
  const { data } = Shape.safeParse({ [key]: value });
  if (data === undefined) throw new Error(`"${word}" is not a word of a story`);
  return { [key]: data[key as keyof Shape] };
}

/** The words for all that differs from the usual shape. */
export function formatShape(shape: Shape): readonly string[] {
  const keys = Object.keys(USUAL_SHAPE) as (keyof Shape)[];
  return keys.filter((key) => shape[key] !== USUAL_SHAPE[key]).map((key) => `${key}=${shape[key]}`);
}

export function needsRealPods({ policy, login, watches, pods }: Shape): boolean {
  return policy === 'sidecar' || login > 0 || watches > 0 || pods === 'real';
}

/** The cluster has one real node, and no storage. Real pods start as fast as they can. */
export function needsShamPods({ kind, replicas, claim, slow }: Shape): boolean {
  return slow > 0 || claim > 0 || (kind === 'DaemonSet' && replicas > 1);
}

/** Why the shape cannot be played, or null. */
export function findConflict(shape: Shape): string | null {
  const { kind, strategy, replicas, hpa, policy, reads, workloads, quota } = shape;
  const strategies: readonly string[] = STRATEGIES[kind];
  if (!strategies.includes(strategy)) return `a ${kind} has no strategy ${strategy}`;
  if (kind === 'DaemonSet' && hpa > 0) return 'a DaemonSet has no autoscaler';
  if (kind === 'DaemonSet' && replicas > MAX_NODES) return `there are ${MAX_NODES} nodes`;
  if (workloads !== 1 && workloads !== 2) return 'a story has one or two workloads';
  if (workloads > 1 && quota > 0) return 'chance would decide which workload gets the quota';
  if (policy === 'sidecar' && reads !== 'volume') return 'the sidecar needs reads=volume';
  if (policy === 'sidecar' && shape.login > 0) return 'the policy with a sidecar has no Secret';
  if (shape.auto > 0 && asksForRestarts(shape)) return 'Auto needs a generated policy, and asks=0';
  if (shape.watches > 0 && reads !== 'volume') return 'an app can only watch a volume';
  if (needsRealPods(shape) && needsShamPods(shape))
    return 'real pods have one node, no claim and no slow start';
  return null;
}

/** Whether the strategy lets a new template roll out in waves. */
export function canHaveWaves({ kind, strategy }: Shape): boolean {
  const isSurgingDaemonSet = kind === 'DaemonSet' && strategy === 'surge1';
  return strategy !== 'Recreate' && !isSurgingDaemonSet;
}

/** How many pods the workload's own strategy may take away. */
export function maxUnavailable({ kind, strategy, replicas }: Shape): number {
  if (strategy === 'Recreate') return replicas;
  if (kind !== 'Deployment') return 1;
  if (strategy === 'default') return Math.floor(replicas / 4);
  return strategy === 'surge0' || strategy === 'both1' ? 1 : 0;
}

/** How many pods the workload's own strategy may add. */
export function maxSurge({ kind, strategy, replicas }: Shape): number {
  if (strategy === 'surgeAll') return replicas;
  if (kind === 'Deployment' && strategy === 'default') return Math.ceil(replicas / 4);
  return strategy === 'surge1' || strategy === 'both1' ? 1 : 0;
}

/** The user has written `handle`, or our annotation. */
export function asksForRestarts({ policy, asks }: Shape): boolean {
  return policy !== 'generated' || asks > 0;
}

/** A StatefulSet, or a DaemonSet with `maxUnavailable: 0`, whatever the number of its pods. */
export function restartsOnlyIfAsked({ kind, strategy }: Shape): boolean {
  return kind === 'StatefulSet' || (kind === 'DaemonSet' && strategy === 'surge1');
}

/**
 * Whether a generated policy must leave the pods running when only the config changes, because
 * replacing a pod would do harm. This deliberately duplicates the operator's logic, so that the
 * test does not share its mistakes.
 */
export function mustKeepItsPods(shape: Shape): boolean {
  const { kind, strategy, replicas, claim } = shape;
  if (asksForRestarts(shape)) return false;
  if (strategy === 'OnDelete' || restartsOnlyIfAsked(shape)) return true;
  const canSurge = kind === 'Deployment' && strategy !== 'Recreate' && strategy !== 'surge0';
  return replicas === 1 && (!canSurge || claim > 0);
}
