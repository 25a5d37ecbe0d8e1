/** A Prometheus histogram. `within` has the cumulative count for each bound. Bounds are in seconds, in ascending order. */
export type Histogram = {
  readonly within: readonly (readonly [bound: number, count: number])[];
  readonly count: number;
  readonly sum: number;
};

/** Parses a /metrics page, and adds up all series that have the name and the labels, such as `name="inject.fleetreload.dev"`. */
export function parseHistogram(page: string, name: string, labels = ''): Histogram {
  const within = new Map<number, number>();
  let [count, sum] = [0, 0];
  for (const line of page.split('\n')) {
    if (!line.startsWith(`${name}_`) || !line.includes(labels)) continue;
    const value = Number(line.slice(line.lastIndexOf(' ')));
    const [, bound] = /[{,]le="([^"]+)"/.exec(line) ?? [];
    if (bound !== undefined) within.set(boundOf(bound), (within.get(boundOf(bound)) ?? 0) + value);
    else if (line.startsWith(`${name}_count`)) count += value;
    else if (line.startsWith(`${name}_sum`)) sum += value;
  }
  return { within: [...within].toSorted(([a], [b]) => a - b), count, sum };
}

export function sumHistograms(histograms: readonly Histogram[]): Histogram {
  return histograms.reduce((all, each) => combine(all, each, 1));
}

/** Returns the observations that were added after `before`. */
export function since(before: Histogram, now: Histogram): Histogram {
  return combine(now, before, -1);
}

export function meanMs({ count, sum }: Histogram): number {
  return (sum * 1000) / count;
}

/** Returns the bucket that contains the quantile `quantile`, in ms, such as `≤ 5`. */
export function boundMs({ within, count }: Histogram, quantile: number): string {
  const index = within.findIndex(([, cumulativeCount]) => cumulativeCount >= count * quantile);
  const [bound = Number.NaN] = within[index] ?? [];
  return bound === Number.POSITIVE_INFINITY ? `> ${(within[index - 1]?.[0] ?? 0) * 1000}` : `≤ ${bound * 1000}`;
}

function combine(a: Histogram, b: Histogram, sign: 1 | -1): Histogram {
  const others = new Map(b.within);
  return {
    within: a.within.map(([bound, count]) => [bound, count + sign * (others.get(bound) ?? 0)]),
    count: a.count + sign * b.count,
    sum: a.sum + sign * b.sum,
  };
}

function boundOf(text: string): number {
  return text === '+Inf' ? Number.POSITIVE_INFINITY : Number(text);
}
