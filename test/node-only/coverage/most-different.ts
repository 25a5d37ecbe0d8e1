/**
 * Chooses a varied sample of pod templates ("shapes") from real Helm charts.
 * test/on-cluster/e2e/real-shapes.test.ts runs that sample on a cluster.
 */

import type { Container, Volume } from '../../../lib/workloads/pod-spec.ts';
import type { Shape } from './coverage.ts';

/**
 * Picks the `count` most diverse shapes. Each pick is the one farthest from those already chosen.
 */
export function mostDifferent(shapes: readonly Shape[], count: number): readonly Shape[] {
  const all = shapes.map((shape) => ({ shape, features: featuresOf(shape) }));
  const chosen = all.toSorted((a, b) => b.features.size - a.features.size).slice(0, 1);
  while (chosen.length < Math.min(count, all.length)) {
    const distanceToChosen = (one: (typeof all)[number]) =>
      Math.min(...chosen.map((other) => distance(one.features, other.features)));
    const [next] = all
      .filter((one) => !chosen.includes(one))
      .toSorted((a, b) => distanceToChosen(b) - distanceToChosen(a));
    if (next) chosen.push(next);
  }
  return chosen.map(({ shape }) => shape);
}

/** The Jaccard distance: 0 for equal sets, and 1 for sets that share nothing. */
function distance(a: ReadonlySet<string>, b: ReadonlySet<string>): number {
  return 1 - a.intersection(b).size / a.union(b).size;
}

function featuresOf({ kind, pod }: Shape): ReadonlySet<string> {
  const {
    volumes = [],
    containers,
    initContainers = [],
    securityContext = {},
    ...others
  } = pod.spec;
  return new Set([
    kind,
    ...Object.keys(others),
    ...Object.keys(securityContext).map((key) => `pod ${key}`),
    ...volumes.flatMap(featuresOfVolume),
    ...containers.flatMap(featuresOfContainer),
    ...initContainers.flatMap((container) =>
      featuresOfContainer(container).map((feature) => `init ${feature}`),
    ),
    ...(containers.length > 1 ? ['several containers'] : []),
  ]);
}

function featuresOfVolume(volume: Volume): readonly string[] {
  const { configMap, secret, projected } = volume;
  const kinds = (['configMap', 'secret', 'projected', 'emptyDir'] as const).filter(
    (kind) => volume[kind] !== undefined,
  );
  const parts = (projected?.sources ?? []).flatMap((source) => Object.keys(source));
  const details = Object.keys(configMap ?? secret ?? {}).filter((key) => !/name$/i.test(key));
  return [
    ...kinds,
    ...parts.map((part) => `projected ${part}`),
    ...details.map((key) => `volume ${key}`),
  ];
}

function featuresOfContainer({
  env = [],
  envFrom = [],
  volumeMounts = [],
  securityContext = {},
}: Container): readonly string[] {
  return [
    ...env.flatMap(({ valueFrom }) => Object.keys(valueFrom ?? {})),
    ...envFrom.flatMap((from) => Object.keys(from)),
    ...volumeMounts.flatMap(({ subPath, subPathExpr }) => [
      ...(subPath ? ['subPath'] : []),
      ...(subPathExpr ? ['subPathExpr'] : []),
    ]),
    ...Object.keys(securityContext).map((key) => `container ${key}`),
  ];
}
