/** The check of `kubectl reload doctor` for scrapes that lack the metrics token. */

import type { CoreV1Event } from '@kubernetes/client-node';
import { SCRAPE_REFUSED, SCRAPE_REPORT_MS } from '../../lib/http/metrics-token.ts';
import type { ApiJson } from '../../lib/kube/api-types.ts';
import { EVENTS, type Kube, pathIn } from '../../lib/kube/client.ts';
import { escaped } from '../../lib/text/one-line.ts';
import { listAll } from '../cluster/cluster.ts';
import type { Operator } from '../cluster/operators.ts';
import { type Finding, undecided } from './checks.ts';

/**
 * Any pod can send such a request, so the finding is no failure. A user who may not read the
 * operator's Events gets no finding.
 */
export async function checkScrapes(
  kube: Pick<Kube, 'list'>,
  { namespace, name }: Pick<Operator, 'namespace' | 'name'>,
  now: number,
): Promise<readonly Finding[]> {
  const path = pathIn(EVENTS, namespace);
  const query = { fieldSelector: `reason=${SCRAPE_REFUSED}` };
  const readIfRecent = ({ lastTimestamp = '', message = '' }: ApiJson<CoreV1Event>) =>
    now - Date.parse(lastTimestamp) < 2 * SCRAPE_REPORT_MS ? [escaped(message)] : [];
  const recent = (await listAll(kube, path, readIfRecent, { query }).catch(() => [])).flat();
  if (recent.length === 0) return [];
  const clients = [...new Set(recent)].join('; ');
  const remedy = `if that is your Prometheus, let it send the key token of the Secret ${name}-metrics-token in ${namespace}, or of your metrics.tokenSecret`;
  return [undecided('no scrape of the metrics is refused', `${clients}: ${remedy}`)];
}
