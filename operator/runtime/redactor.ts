/**
 * When a sidecar refuses a revision, its message may quote the app's error, and that error may
 * quote a Secret. The link passes each such message through this filter before it is stored, logged
 * or reported.
 */

import { createBuckets } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { mayQuote } from '../../lib/text/one-line.ts';
import { withoutMarks, withoutQuotes } from '../../lib/text/quote.ts';
import { hasSecret } from '../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Watches } from './watches/watches.ts';

/**
 * Each refusal requires matching its pod against all policies of the namespace. This limits those
 * comparisons for each namespace, because 100,000 of them take up to 0.3 s.
 */
const COMPARISON_RATE = { perSecond: 20_000, burst: 100_000 };

/**
 * Returns a function that removes the app's own words from a refusal's message, if they could
 * contain a Secret. It also removes them if no policy is known for the pod, and during a flood of
 * refusals.
 */
export function createRedactor(
  { podAt, policiesOf, policies }: Pick<Watches, 'podAt' | 'policiesOf' | 'policies'>,
  clock: Pick<Clock, 'now'>,
): (address: string, message: string) => string {
  const mayCompare = createBuckets(COMPARISON_RATE, clock);
  const mayQuoteApp = (pod: Pod) => {
    if (hasSecret(pod) || !mayCompare(pod.namespace, policies.list(pod.namespace).length))
      return false;
    const selecting = policiesOf(pod).map((key) => policies.get(key));
    return (
      selecting.length > 0 &&
      selecting.every((entry) => entry?.kind === 'policy' && mayQuote(entry.policy))
    );
  };
  return (address, message) => {
    const pod = podAt(address);
    return pod !== undefined && mayQuoteApp(pod) ? withoutMarks(message) : withoutQuotes(message);
  };
}
