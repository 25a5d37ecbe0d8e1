/** A signal is one way in which a pod can do badly. All signals share sequential-test.ts. */

import type { Lines, Tally } from '../samples/sample.ts';

export type Signal = {
  /** Completes "web-7 … 212 of 640 requests", and identifies the signal. */
  readonly verb: string;
  /** How a verdict names the signal. */
  readonly topic: 'errors' | 'latency' | 'work';
  /** Whether errors are compared as a share of the requests, or per second. */
  readonly per: 'requests' | 'seconds';
  /** The least difference between the two sides, as a share of the requests. */
  readonly minLead: number;
  /** Each error is a failed request or job, so a gross fault need not wait for the test. */
  readonly isFailure: boolean;
  /** The signal that judges a pod's start in place of this one. */
  readonly atStart?: Signal;
  /** Without this function, the signal counts in every interval. */
  readonly appliesTo?: (canary: Side, stable: Side) => boolean;
  /** Counts one side. `stable` shows what is usual. */
  readonly count: (side: Side, stable: Side, canary: Side) => Count;
};

/** What the pods of one side showed, by the best source for statuses, for durations and for work. */
export type Side = {
  readonly statuses: Tally;
  readonly timed: Tally;
  readonly work: Tally;
  readonly lines: Lines;
};

/** `errors` of `requests` were bad, in the sense of one signal. For log lines, `requests` counts all entries. */
export type Count = Pick<Tally, 'source' | 'isLog' | 'seconds'> & {
  readonly errors: number;
  readonly requests: number;
};

export const NO_COUNT: Count = { source: '', isLog: false, seconds: 0, errors: 0, requests: 0 };

/** For each pod. Fewer requests may be only probes, on a path that we do not know. */
export const MIN_REQUESTS_PER_SECOND = 0.5;

export function countIn(
  { source, isLog, seconds }: Pick<Tally, 'source' | 'isLog' | 'seconds'>,
  errors: number,
  requests: number,
): Count {
  return { source, isLog, seconds, errors, requests };
}

export function addCounts(a: Count, b: Count): Count {
  return {
    ...b,
    errors: a.errors + b.errors,
    requests: a.requests + b.requests,
    seconds: a.seconds + b.seconds,
  };
}

/** A share of the requests, or errors per pod and second. */
export function rateOf({ per }: Signal, count: Count): number {
  return count.errors / count[per];
}
