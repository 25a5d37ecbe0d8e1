/**
 * Reads the log of an app whose files were swapped. The sidecar's log says which revision the pod
 * had at each moment, by the same clock as the app's log.
 */

import { text } from 'node:stream/consumers';
import { sidecarOf } from '../../inject/claim.ts';
import type { Millis } from '../../model/situation.ts';
import { isObject, parseJson } from '../../text/json.ts';
import { openLog, readStamp, withoutStamp } from '../../workloads/pod-log.ts';
import type { Bake, GateContext } from '../gate.ts';

const MAX_LOG_BYTES = 256 * 1024;
const MAX_SIDECAR_LINES = 500;

export type LogAccess = Pick<GateContext, 'kube' | 'podOf'> &
  Pick<Bake, 'policy'> & { readonly signal: AbortSignal };

/** `at` is the node's time. `stamped` begins with that time. */
export type LogLine = { readonly at: Millis; readonly stamped: string };

export type PodHistory = {
  readonly name: string;
  readonly readyAt: Millis;
  /** The revisions that the pod was assigned, oldest first. Empty without a sidecar. */
  readonly periods: readonly { readonly revision: unknown; readonly from: Millis }[];
};

/** Rejects if the pod is gone, or its log cannot be read. */
export async function readHistory(access: LogAccess, uid: string): Promise<PodHistory> {
  const pod = access.podOf(uid);
  if (pod === undefined) throw new Error('the pod is gone');
  const { name, readySince = 0, firstReadyAt: readyAt = readySince } = pod;
  const container = sidecarOf(access.policy)({ managed: false, ...pod });
  if (container === null) return { name, readyAt, periods: [] };

  const lines = await readLines(access, name, { container, tailLines: MAX_SIDECAR_LINES });
  const assignments = lines.flatMap((line) => {
    const entry = parseJson(withoutStamp(line));
    if (!isObject(entry) || entry['event'] !== 'Assigned') return [];
    // The kubelet may stamp this line later than the app's answer, so the sidecar's time counts.
    return { revision: entry['revision'], from: Date.parse(String(entry['ts'])) };
  });
  // The operator repeats the assignment on each reconnect.
  const periods = assignments.filter((it, i) => it.revision !== assignments[i - 1]?.revision);
  return { name, readyAt, periods };
}

/** The lines that follow each of these times, oldest first. A read of a busy log covers seconds. */
export async function readLinesSince(
  access: LogAccess,
  pod: string,
  container: string,
  starts: readonly Millis[],
): Promise<readonly LogLine[]> {
  const reads = await Promise.all(
    [...new Set(starts)].map(async (since) => {
      const lines = await readLines(access, pod, { container, sinceTime: toSinceTime(since) });
      return lines.filter((line) => readStamp(line) >= since);
    }),
  );
  return [...new Set(reads.flat())]
    .map((stamped) => ({ at: readStamp(stamped), stamped }))
    .toSorted((a, b) => a.at - b.at);
}

/** Whole lines, each of which begins with the node's time. */
async function readLines({ kube, policy, signal }: LogAccess, name: string, range: object) {
  const pod = { namespace: policy.metadata.namespace, name };
  const query = { ...range, timestamps: true, limitBytes: MAX_LOG_BYTES };
  return (await text(await openLog(kube, pod, query, signal))).split('\n').slice(0, -1);
}

export function toSinceTime(at: Millis): string {
  return `${new Date(at).toISOString().slice(0, 19)}Z`;
}
