/**
 * A signal is one kind of fault that the gate `errors` looks for, such as 5xx or slow responses. It
 * counts errors on each side of a comparison: the canary, and the pods on stable.
 * sequential-test.ts then decides whether the canary has significantly more.
 */

import { countAnswers, type Sample, type Tally } from '../samples/sample.ts';

export type Signal = {
  /** Completes "web-7 … 212 of 640 requests". */
  readonly verb: string;
  /** Tells signals of the same verb apart. */
  readonly key?: string;
  /**
   * The signal knows no format. It can find a fault, but its silence proves nothing: the app may
   * never report its failures in this way.
   */
  readonly isGeneral?: true;
  /** How a verdict names the signal. */
  readonly topic: 'errors' | 'latency' | 'work';
  /** Whether errors are compared as a share of the requests, or per second. */
  readonly per: 'requests' | 'seconds';
  /** By how much the canary's error rate must exceed stable's. 0.01 is 1% of the requests. */
  readonly minLead: number;
  /**
   * True if an error is a failed request or job. Only then can gross-faults.ts stop an edit early.
   */
  readonly isFailure: boolean;
  /** One client, such as a scanner, can cause these errors. */
  readonly blamesClient?: true;
  /** An edit may cause these errors on purpose, as a deny list does: see blocks.ts. */
  readonly isBlock?: true;
  /** The signal to use instead when checking how a pod on stable behaved at startup. */
  readonly atStart?: Signal;
  /** Without this function, the signal counts in every interval. */
  readonly appliesTo?: (canary: Side, stable: Side) => boolean;
  /**
   * Counts the errors of `side`. `stable` and `canary` give reference values, such as the latency.
   */
  readonly count: (side: Side, stable: Side, canary: Side) => Count;
};

/**
 * What the pods of one side showed, by the best source for statuses, for durations and for work.
 */
export type Side = Omit<Sample, 'tallies'> & {
  readonly statuses: Tally;
  readonly timed: Tally;
  readonly work: Tally;
};

/**
 * `errors` of `requests` were bad, in the sense of one signal. For log lines, `requests` counts all
 * entries.
 */
export type Count = Pick<Tally, 'source' | 'isLog' | 'seconds'> & {
  readonly errors: number;
  readonly requests: number;
  /** The most frequent shape of these errors. It is log text, so no message may quote it. */
  readonly shape?: string;
  /** For a block: the good answers, minus those that probes may explain. It can be negative. */
  readonly served?: number;
};

export const NO_COUNT: Count = { source: '', isLog: false, seconds: 0, errors: 0, requests: 0 };

/** A pod below this rate is not busy: its requests may all be probes that we do not recognize. */
export const MIN_REQUESTS_PER_SECOND = 0.5;

export function isBusy({ statuses }: Side): boolean {
  return countAnswers(statuses) / statuses.seconds >= MIN_REQUESTS_PER_SECOND;
}

export function isSameSignal(a: Signal, b: Signal): boolean {
  return a.verb === b.verb && a.key === b.key;
}

export function countIn(
  { source, isLog, seconds }: Pick<Tally, 'source' | 'isLog' | 'seconds'>,
  errors: number,
  requests: number,
): Count {
  return { source, isLog, seconds, errors, requests };
}

export function addCounts(a: Count, b: Count): Count {
  return {
    ...(a.shape !== undefined && { shape: a.shape }),
    ...b,
    errors: a.errors + b.errors,
    requests: a.requests + b.requests,
    seconds: a.seconds + b.seconds,
    ...(b.served !== undefined && { served: (a.served ?? 0) + b.served }),
  };
}

/** A share of the requests, or errors per pod and second. */
export function rateOf({ per }: Signal, count: Count): number {
  return count.errors / count[per];
}
