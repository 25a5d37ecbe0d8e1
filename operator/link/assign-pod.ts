import { type Assign, type Epoch, MAX_REVISION_FILES, MAX_TEXT_BYTES } from '../../lib/protocol/protocol.ts';
import type { Session } from './pod-stream.ts';
import { isSameTry, type Report, stated, type Try } from './report.ts';
import type { SeenEpochs } from './seen-epochs.ts';
import { type BytesOf, isLong } from './send-files.ts';

export type Assignment = Omit<Assign, 'type' | 'epoch'>;

/** What the leader knows of a pod, connected or not. */
export type TargetPod = {
  report: Report | undefined;
  session: Session | null;
  /** The highest epoch that its sidecar has seen. */
  seen: Epoch | null;
  /** What the pod should run, and the epoch at which that was stated first. */
  assigned: { readonly assignment: Assignment; readonly bytes: BytesOf; since: Epoch | null } | null;
  /** A try that was sent and has no ack yet. A hello may have reported its outcome already. */
  unanswered: Try | null;
};

export function newTargetPod(): TargetPod {
  return { report: undefined, session: null, seen: null, assigned: null, unanswered: null };
}

/**
 * Sends the pod its assignment, once for each stream and try. A repetition gives the sidecar nothing to do, but makes it refuse what an earlier
 * leader says. Answers whether the report has changed.
 */
export function assignPod(pod: TargetPod, epochs: SeenEpochs, now: number): boolean {
  const { session, report, assigned } = pod;
  if (!epochs.isLeading() || !session?.isGreeted() || !report || !assigned) return false;
  const { assignment } = assigned;
  const last = session.stated();
  if (last && epochs.isOfThisLeadership(last.epoch) && (isSameTry(last, assignment) || isAtRest(report, last, assignment))) return false;

  // The sidecar would refuse it: nothing is sent until the Lease is raised.
  if (epochs.isAboveOurs(pod.seen)) return false;
  const epoch = epochs.next();
  if (epoch === null) return false;
  const isThere = report.running?.content === assignment.content;
  const assign: Assign = { type: 'assign', epoch, ...assignment, ...(isThere && { enclosed: undefined }) };
  if (!session.state(assign, assigned.since ?? epoch, assigned.bytes)) return false;
  assigned.since ??= epoch;
  pod.report = stated(report, assign, now);
  if (pod.report.asked) pod.unanswered = pod.report.asked;
  return pod.report !== report;
}

/** The pod runs what it was sent on this stream. The same content under another attempt is not sent again: only canaries hear of a rollout's start. */
function isAtRest({ running, asked, refused }: Report, last: Assign, assignment: Assignment): boolean {
  return asked === null && refused === null && running?.content === assignment.content && last.content === assignment.content;
}

/** Throws RangeError where an assignment does not fit the link. The same files to ten thousand pods are measured once. */
export function createFitCheck(): (assignment: Assignment) => void {
  let last: { readonly files: Assignment['files']; readonly handle: number } | null = null;
  return (assignment) => {
    // Only files and handle can be long. Pods of one policy may be told with different headers of one length.
    const handle = Buffer.byteLength(JSON.stringify(assignment.handle));
    if (assignment.files === last?.files && handle === last.handle) return;
    assertFits({ type: 'assign', epoch: [0, 0], ...assignment });
    last = { files: assignment.files, handle };
  };
}

/** The sidecar would refuse a longer frame. Here the reason can reach the policy's status. */
function assertFits(assign: Assign): void {
  const { revision, files } = assign;
  if (files.length > MAX_REVISION_FILES)
    throw new RangeError(`the assignment of ${revision} has ${files.length} files; the link carries ${MAX_REVISION_FILES}: use fewer keys`);
  const bytes = Buffer.byteLength(JSON.stringify(isLong(files) ? { ...assign, files: [], enclosed: undefined } : assign));
  if (bytes > MAX_TEXT_BYTES) throw new RangeError(`the assignment of ${revision} is ${bytes} bytes; the link carries ${MAX_TEXT_BYTES}`);
}
