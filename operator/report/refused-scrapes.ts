/**
 * Reports scrapes without the metrics token as Events, which `kubectl reload doctor` reads. A
 * counter would not help: whoever lacks the token cannot read it.
 */

import { SCRAPE_REFUSED, SCRAPE_REPORT_MS } from '../../lib/http/metrics-token.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Log } from '../../lib/process/process.ts';
import { emitEvent } from '../../lib/workloads/kube-events.ts';

type Reporter = {
  readonly kube: Pick<Kube, 'create'>;
  readonly namespace: string;
  /** The name of this replica's pod. */
  readonly identity: string;
  readonly log: Pick<Log, 'warn'>;
};

/** Returns a function to call with the address of each refused client. */
export function createScrapeReporter(
  { kube, namespace, identity, log }: Reporter,
  now: () => number,
): (address: string) => void {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name: identity, uid: '' } };
  let reportedAt = -Infinity;
  return (address) => {
    if (now() - reportedAt < SCRAPE_REPORT_MS) return;
    reportedAt = now();
    const message = `${address.replace(/^::ffff:/, '')} asked for the metrics without their token`;
    const event = { type: 'Warning', reason: SCRAPE_REFUSED, message } as const;
    log.warn({ message }, 'a scrape was refused');
    // The log has the same message, so an Event that cannot be written is dropped.
    emitEvent(kube, pod, event, now(), identity).catch(() => {});
  };
}
