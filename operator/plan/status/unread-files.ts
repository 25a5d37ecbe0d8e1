/** An edit that the app has not read goes on to all pods. The status then has to say so. */

import { adviseReload } from '../../../lib/model/delivery.ts';
import { parseFileName, sayKeys } from '../../../lib/model/file-names.ts';
import type { Finding } from '../../../lib/model/public-status.ts';
import type { Situation } from '../../../lib/model/situation.ts';
import { listUnreadFiles } from '../pods/index.ts';
import type { Health } from './reported-health.ts';

export function findUnread({ pods, isGenerated, harm }: Situation, health: Health): Finding | null {
  const unread = pods.filter((pod) => listUnreadFiles(pod).length > 0);
  if (unread.length === 0) return null;
  const keys = sayKeys(unread.flatMap(listUnreadFiles).map(({ file }) => parseFileName(file)));
  const fact = `${unread.length} of ${pods.length} pods have not read the new ${keys}, which the app read at its start`;
  // A pod that has started since is the first to read the edit. A restart would break the others.
  const unreadNames = new Set(unread.map(({ name }) => name));
  const failing = [...health.crashingAtStart, ...health.failing].find(
    ({ name }) => !unreadNames.has(name),
  );
  if (failing !== undefined) {
    const text = `${fact}, and ${failing.name} fails (${failing.message}): that edit is the likely cause, so fix or revert it before you restart more pods`;
    return { reason: 'Unread', text };
  }
  if (harm !== undefined) return { reason: 'Unread', text: `${fact}: ${adviseReload(harm)}` };
  // The operator would overwrite an edit of a generated policy.
  const remedy = isGenerated
    ? 'annotate the workload with fleetreload.dev/delivery=Restart'
    : 'use handle.restartOn';
  const text = `${fact}: restart them, and ${remedy} for such edits`;
  return { reason: 'Unread', text };
}
