/** An edit that the app has not read goes on to all pods. The status then has to say so. */

import { parseFileName, sayKeys } from '../../../lib/model/file-names.ts';
import type { Finding } from '../../../lib/model/public-status.ts';
import type { Situation } from '../../../lib/model/situation.ts';
import { listUnreadFiles } from '../pods/index.ts';

export function findUnread({ pods, isGenerated }: Situation): Finding | null {
  const unread = pods.map((pod) => listUnreadFiles(pod)).filter((files) => files.length > 0);
  if (unread.length === 0) return null;
  const keys = sayKeys(unread.flat().map(({ file }) => parseFileName(file)));
  // The operator would overwrite an edit of a generated policy.
  const remedy = isGenerated
    ? 'annotate the workload with fleetreload.dev/delivery=Restart'
    : 'use handle.restartOn';
  const text = `${unread.length} of ${pods.length} pods have not read the new ${keys}, which the app read at its start: restart them, and ${remedy} for such edits`;
  return { reason: 'Unread', text };
}
