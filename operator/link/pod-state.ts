/**
 * Updates the state of one sidecar when it gets an assignment (the revision to run), says hello, answers with an ack, or disconnects.
 * Each assignment carries an epoch, a rising number of the leader. A sidecar refuses an epoch below the highest that it has seen.
 */

import { type Ack, type Assign, type Epoch, type Hello, MAX_REVISION_FILES, MAX_TEXT_BYTES } from '../../lib/protocol/protocol.ts';
import type { Session } from './pod-stream.ts';
import { afterAck, afterHello, isNews, isSameTry, afterDisconnect, type Report, afterAssign, type Try } from './report.ts';
import type { SeenEpochs } from './seen-epochs.ts';
import { type BytesOf, isLong } from './send-files.ts';
import type { LinkPod } from './authenticate.ts';
import type { Clock, Log } from '../../lib/process/process.ts';

export type Assignment = Omit<Assign, 'type' | 'epoch'>;

/** The link's state of one sidecar, connected or not. */
export type PodState = {
  /** What the sidecar runs, and what it refused. Undefined before its first hello. */
  report: Report | undefined;
  session: Session | null;
  /** The highest epoch that its sidecar has seen. */
  seen: Epoch | null;
  /** The pod's assignment, and the epoch at which it was first sent. */
  assigned: { readonly assignment: Assignment; readonly bytes: BytesOf; since: Epoch | null } | null;
  /** An attempt that was sent and has no ack yet. A hello may have reported its outcome already. */
  unanswered: Try | null;
};

export function newPodState(): PodState {
  return { report: undefined, session: null, seen: null, assigned: null, unanswered: null };
}

/**
 * Sends the pod its assignment, once for each stream and attempt. Returns true if the report has changed.
 * A repeated assignment causes no reload, but its epoch makes the sidecar refuse earlier leaders.
 */
export function assignPod(pod: PodState, epochs: SeenEpochs, now: number): boolean {
  const { session, report, assigned } = pod;
  if (!epochs.isLeading() || !session?.isGreeted() || !report || !assigned) return false;
  const { assignment } = assigned;
  const lastSent = session.stated();
  // Nothing is sent if this leader has sent the same attempt on this stream, or if the pod already runs that content.
  if (
    lastSent &&
    epochs.isOfThisLeadership(lastSent.epoch) &&
    (isSameTry(lastSent, assignment) || alreadyRunsContent(report, lastSent, assignment))
  )
    return false;

  // The sidecar would refuse it: nothing is sent until the Lease is raised.
  if (epochs.isAboveOurs(pod.seen)) return false;
  const epoch = epochs.next();
  if (epoch === null) return false;
  // `enclosed` has the bytes of files. A pod that already has the content does not need them.
  const hasContent = report.running?.content === assignment.content;
  const assign: Assign = { type: 'assign', epoch, ...assignment, ...(hasContent && { enclosed: undefined }) };
  if (!session.state(assign, assigned.since ?? epoch, assigned.bytes)) return false;
  assigned.since ??= epoch;
  pod.report = afterAssign(report, assign, now);
  if (pod.report.asked) pod.unanswered = pod.report.asked;
  return pod.report !== report;
}

/**
 * The pod already runs the content that this stream sent.
 * A new attempt with that content is not sent, so only canaries notice a rollout's start.
 */
function alreadyRunsContent({ running, asked, refused }: Report, lastSent: Assign, assignment: Assignment): boolean {
  return asked === null && refused === null && running?.content === assignment.content && lastSent.content === assignment.content;
}

/** Returns a check that throws RangeError if an assignment is too large for the link. It measures the same files once for all pods. */
export function createFitCheck(): (assignment: Assignment) => void {
  let lastChecked: { readonly files: Assignment['files']; readonly handle: number } | null = null;
  return (assignment) => {
    // Only the files and the handle can be long. The handles of one policy's pods may differ in headers of equal length.
    const handleBytes = Buffer.byteLength(JSON.stringify(assignment.handle));
    if (assignment.files === lastChecked?.files && handleBytes === lastChecked.handle) return;
    assertFits({ type: 'assign', epoch: [0, 0], ...assignment });
    lastChecked = { files: assignment.files, handle: handleBytes };
  };
}

/** The sidecar would refuse a longer frame. An error that is thrown here can reach the policy's status. */
function assertFits(assign: Assign): void {
  const { revision, files } = assign;
  if (files.length > MAX_REVISION_FILES)
    throw new RangeError(`the assignment of ${revision} has ${files.length} files; the link carries ${MAX_REVISION_FILES}: use fewer keys`);
  const bytes = Buffer.byteLength(JSON.stringify(isLong(files) ? { ...assign, files: [], enclosed: undefined } : assign));
  if (bytes > MAX_TEXT_BYTES) throw new RangeError(`the assignment of ${revision} is ${bytes} bytes; the link carries ${MAX_TEXT_BYTES}`);
}

export type FrameContext = {
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly epochs: SeenEpochs;
  /** Removes text that could contain a Secret from a refusal's message. */
  readonly redact: (uid: string, because: string) => string;
  readonly onChange: (uid: string) => void;
  /** `askedAt`: when this leader sent the assignment that the ack answers. */
  readonly onAck?: ((pod: LinkPod, ack: Ack, askedAt: number | undefined) => void) | undefined;
};

/** Handles a sidecar's hello. `trust` sends the CA if the sidecar trusts another one. */
export function handleHello(
  pod: LinkPod,
  state: PodState,
  frame: Hello,
  trust: (digest: Hello['trusts']) => void,
  context: FrameContext,
): void {
  const { clock, log, epochs, onChange } = context;
  const hello = { ...frame, refused: frame.refused && redacted(pod, frame.refused, context) };
  const before = state.report;
  state.report = afterHello(before, hello, clock.now());
  state.seen = hello.epoch;
  const isChanged = isNews(before, state.report);
  if (isChanged)
    log.info(
      { namespace: pod.namespace, pod: pod.name, revision: hello.running?.revision ?? null, sidecar: hello.sidecar },
      'pod connected',
    );
  const hasSeenHigherEpoch = epochs.hear(pod, hello.epoch, 'hello');
  trust(hello.trusts);
  if (assignPod(state, epochs, clock.now()) || isChanged || hasSeenHigherEpoch) onChange(pod.uid);
}

/** Handles a sidecar's answer to its assignment. */
export function handleAck(pod: LinkPod, state: PodState, frame: Ack, context: FrameContext): void {
  const { clock, log, epochs, onChange, onAck } = context;
  const ack = frame.outcome.kind === 'refused' ? { ...frame, outcome: redacted(pod, frame.outcome, context) } : frame;
  const before = state.report;
  if (!before) return;
  const higherEpochSeen = ack.outcome.kind === 'refused' ? ack.outcome.seen : undefined;
  // The sidecar refused our epoch, and not the revision. It gets the assignment again when the Lease is raised.
  if (higherEpochSeen) {
    state.seen = higherEpochSeen;
    epochs.hear(pod, higherEpochSeen, 'ack');
    return onChange(pod.uid);
  }
  state.report = afterAck(before, ack, clock.now());
  const wasAwaited = state.unanswered !== null && isSameTry(state.unanswered, ack);
  const isChanged = state.report !== before;
  if (wasAwaited) state.unanswered = null;
  if (wasAwaited || isChanged) {
    logAck(log, pod, ack);
    onAck?.(pod, ack, before.asked !== null && isSameTry(before.asked, ack) ? before.asked.at : undefined);
  }
  if (isChanged) onChange(pod.uid);
}

/** Marks the pod as away when its stream ends. It is not called for a stream that was replaced, or whose pod was forgotten. */
export function handleEnd(pod: LinkPod, state: PodState, { clock, log, onChange }: FrameContext): void {
  state.session = null;
  if (!state.report) return;
  state.report = afterDisconnect(state.report, clock.now());
  log.info({ namespace: pod.namespace, pod: pod.name }, 'pod away');
  onChange(pod.uid);
}

/** Every refusal must pass through here before it is stored, logged or reported. */
function redacted<T extends { readonly because: string }>({ uid }: LinkPod, refusal: T, { redact }: FrameContext): T {
  return { ...refusal, because: redact(uid, refusal.because) };
}

/** `firedAt` is the pod's clock, for reports only. */
function logAck(log: Log, { namespace, name }: LinkPod, { revision, attempt, outcome, firedAt, tookMs }: Ack): void {
  const fields = { namespace, pod: name, revision, attempt, firedAt, tookMs };
  switch (outcome.kind) {
    case 'applied':
      return log.info({ ...fields, proof: outcome.proof }, 'pod applied');
    case 'refused':
      return log.warn({ ...fields, message: outcome.because }, 'pod refused');
  }
}
