/**
 * The state of every sidecar, connected or not: its assignment (the revision that it should run)
 * and its last report. Each assignment carries an epoch: (the Lease's transitions, a sequence
 * number). A sidecar refuses one below the highest it has seen. `uid` is the pod's uid, followed by
 * `/container` if the pod has several sidecars.
 */

import { hash } from 'node:crypto';
import { type Message, readClauses, writeClauses } from '../../lib/model/clauses.ts';
import { readOldMessage } from '../../lib/policy/migrate-memory.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import {
  type Ack,
  type Assign,
  type Check,
  type Checked,
  type Epoch,
  type GateCommand,
  type GateQuestion,
  type Hello,
  MAX_REVISION_FILES,
  MAX_TEXT_BYTES,
  type Seen,
  type Try,
} from '../../lib/protocol/protocol.ts';
import type { Reads } from '../../lib/protocol/reads.ts';
import type { Counters, Ending } from './counters.ts';
import { createSeenEpochs, type SeenEpochs } from './epochs.ts';
import {
  type CheckedPod,
  readFault,
  recordAnswer,
  requestCheck,
  sendCheck,
} from './handle-check.ts';
import type { Session, StreamEvents } from './pod-stream.ts';
import {
  afterAck,
  afterAssign,
  afterDisconnect,
  afterHello,
  afterReads,
  afterReloading,
  afterServing,
  isNews,
  isSameTry,
  type Report,
} from './report.ts';
import { createRoutineLog, type LogRoutine } from './routine-log.ts';
import { type BytesOf, isLong } from './send-files.ts';
import type { LinkPod } from './token-review.ts';

export type RosterOptions = {
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly counters: Pick<Counters, 'outranked' | 'acked'>;
  /** Whether the pod has our sidecar. Default: true. */
  readonly isManaged?: ((uid: string) => boolean) | undefined;
  /**
   * Removes text that could contain a Secret from a refusal's message. Default: nothing is removed.
   */
  readonly redact?: ((uid: string, message: string) => string) | undefined;
  /** A pod's report has changed, also by an assignment that was sent. Must not throw. */
  readonly onChange: (uid: string) => void;
  /**
   * Called once for each attempt that ended. If `firedAt` is null, the app was not told to reload.
   */
  readonly onAck?: ((pod: LinkPod, ack: Ack) => void) | undefined;
};

export type Roster = ReturnType<typeof createRoster>;

type FrameContext = RosterOptions & {
  readonly epochs: SeenEpochs;
  readonly logRoutine: LogRoutine;
};

/** The CAs that sidecars should trust. A hello names them by their digest. */
type TrustedCa = { readonly pem: string; readonly digest: string };

export function createRoster(options: RosterOptions) {
  const { clock, log, counters, isManaged = () => true, onChange } = options;
  const pods = new Map<string, PodState>();
  const epochs = createSeenEpochs({ log, counters, isManaged });
  const context: FrameContext = { ...options, epochs, logRoutine: createRoutineLog(log, clock) };
  const checkFits = createFitCheck();
  let ca: TrustedCa | null = null;

  const stateOf = (uid: string): PodState => {
    const known = pods.get(uid);
    if (known) return known;
    const pod = { report: undefined, session: null, seen: null, assigned: null, unanswered: null };
    pods.set(uid, pod);
    return pod;
  };

  const sendAssignment = (uid: string, pod: PodState) => {
    if (assignPod(pod, epochs, clock.now())) onChange(uid);
  };

  return {
    isLeading: epochs.isLeading,
    /** The pod's last report; undefined before its first hello. */
    report: (uid: string): Report | undefined => pods.get(uid)?.report,
    /**
     * Sets the pod's assignment. It is sent once on each stream: now, or after the next hello.
     * Repeating the call costs nothing. `bytes` reads the files that the pod lacks. Throws
     * RangeError if the assignment is too large for the link.
     */
    assign: (uid: string, assignment: Assignment, bytes: BytesOf): void => {
      const pod = stateOf(uid);
      const { assigned } = pod;
      if (assigned !== null && isSameTry(assigned.assignment, assignment)) {
        assigned.assignment = assignment;
        assigned.bytes = bytes;
      } else {
        checkFits(assignment);
        pod.assigned = { assignment, bytes, since: null };
      }
      sendAssignment(uid, pod);
    },
    /**
     * Tells the sidecar which contents the operator has seen: now, and after each hello. Returns
     * false if it was given this object before.
     */
    tellSeen: (uid: string, frame: Seen): boolean => {
      const pod = stateOf(uid);
      if (pod.seenContents === frame) return false;
      pod.seenContents = frame;
      if (pod.session?.isGreeted()) pod.session.tell(frame);
      return true;
    },
    /** Lets the sidecar check its handle: see handle-check.ts. Repeating the call costs nothing. */
    check: (uid: string, frame: Check): void => requestCheck(pods.get(uid), frame),
    /** Why the handle with this digest cannot be fired in the pod. Null if no fault is known. */
    handleFault: (uid: string, digest: string): string | null => readFault(pods.get(uid), digest),
    /** Withdraws the assignment, so that a later stream does not get it. */
    withdraw: (uid: string): void => {
      const pod = pods.get(uid);
      if (pod) pod.assigned = null;
    },
    /** The pod is gone: ends its stream, and forgets its report. */
    forget: (uid: string): void => {
      const pod = pods.get(uid);
      pods.delete(uid);
      if (pod) endStream(pod, 'forgotten');
    },
    /**
     * Accepts streams from now on. Epochs begin at (transitions, 1). A leader that raised its Lease
     * calls this again, and streams stay open.
     */
    lead: (transitions: number): void => {
      if (!epochs.isLeading()) pods.clear();
      epochs.lead(transitions);
      // Our epoch has risen. An epoch that a pod reported, and that was too far above ours to
      // believe, may count now.
      for (const [uid, { seen }] of pods) epochs.recordIfBelievable(uid, seen);
      for (const [uid, pod] of pods) sendAssignment(uid, pod);
    },
    /**
     * Ends all streams with `not leader`, refuses new ones, and forgets all reports. Pods report
     * again to the next leader.
     */
    follow: (): void => {
      epochs.follow();
      const states = [...pods.values()];
      pods.clear();
      for (const pod of states) endStream(pod, 'not_leader');
    },
    /**
     * The highest epoch that any pod has reported, if it is above ours, which means that the Lease
     * was deleted or restored. Pods that saw it get no assignment until the Lease is raised above
     * it and `lead` is called again. Claims of pods without our sidecar are ignored, and so are
     * epochs more than 100 above ours.
     */
    outrankedBy: epochs.highestAboveOurs,
    /**
     * Sends CAs to all pods, now and in future, so that sidecars trust the next CA before it signs.
     * One PEM or more.
     */
    trust: (pem: string): void => {
      ca = { pem, digest: hash('sha256', pem) };
      for (const { session } of pods.values()) if (session?.isGreeted()) session.trust(pem);
    },
    /** Sends a gate's request to the pod's sidecar. Returns false if the pod is not connected. */
    ask: (uid: string, question: GateQuestion | GateCommand): boolean => {
      const session = pods.get(uid)?.session;
      if (!session?.isGreeted()) return false;
      session.ask(question);
      return true;
    },
    /** The pod has a new stream, which replaces an older one. */
    welcome: (pod: LinkPod, createSession: (events: StreamEvents) => Session): void => {
      const state = stateOf(pod.uid);
      endStream(state, 'replaced');
      const session = createSession({
        hello: (hello) => handleHello(pod, state, hello, ca, context),
        ack: (ack) => handleAck(pod, state, ack, context),
        reloading: (frame) =>
          updateReport(pod, state, context, (it) => afterReloading(it, frame, context.clock.now())),
        serving: (frame) => updateReport(pod, state, context, (it) => afterServing(it, frame)),
        reads: (reads) => handleReads(pod, state, reads, context),
        checked: (checked) => handleChecked(pod, state, checked, context),
        left: () => {
          if (state.session === session) handleLeft(pod, state, context);
        },
      });
      state.session = session;
    },
  };
}

export type Assignment = Omit<Assign, 'type' | 'epoch'>;

/** The link's state of one sidecar, connected or not. */
type PodState = CheckedPod & {
  /** What the sidecar runs, and what it refused. Undefined before its first hello. */
  report: Report | undefined;
  /** The highest epoch that its sidecar has seen. */
  seen: Epoch | null;
  /** The pod's assignment, and the epoch at which it was first sent. */
  assigned: { assignment: Assignment; bytes: BytesOf; since: Epoch | null } | null;
  /** An attempt that was sent and has no ack yet. A hello may have reported its outcome already. */
  unanswered: Try | null;
  /** Set only for the sidecar of a generated policy. */
  seenContents?: Seen;
};

/** Ends the pod's stream. Since we end it, the pod does not count as disconnected. */
function endStream(state: PodState, ending: Ending): void {
  const { session } = state;
  state.session = null;
  session?.end(ending);
}

/**
 * Sends the pod its assignment, once for each stream and attempt. Returns true if the report has
 * changed. A repeated assignment causes no reload, but its epoch makes the sidecar refuse earlier
 * leaders.
 */
function assignPod(pod: PodState, epochs: SeenEpochs, now: number): boolean {
  const { session, report, assigned } = pod;
  if (!epochs.isLeading() || !session?.isGreeted() || !report || !assigned) return false;
  const { assignment } = assigned;
  const lastSent = session.lastAssign();
  // Nothing is sent if this leader has sent the same attempt on this stream, or if the pod already
  // runs that content.
  const isSentByUs = lastSent !== null && epochs.isOfThisLeadership(lastSent.epoch);
  if (isSentByUs && isSameTry(lastSent, assignment)) return false;
  if (isSentByUs && alreadyRunsContent(report, lastSent, assignment)) return false;

  // The sidecar would refuse it: nothing is sent until the Lease is raised.
  if (epochs.isAboveOurs(pod.seen)) return false;
  const epoch = epochs.next();
  if (epoch === null) return false;
  // `enclosed` has the bytes of files. A pod that already has the content does not need them.
  const hasContent = report.running?.content === assignment.content;
  const enclosed = hasContent ? undefined : assignment.enclosed;
  const assign: Assign = { ...assignment, enclosed, type: 'assign', epoch };
  if (!session.sendAssign(assign, assigned.since ?? epoch, assigned.bytes)) return false;
  assigned.since ??= epoch;
  pod.report = afterAssign(report, assign, now);
  if (pod.report.asked) pod.unanswered = pod.report.asked;
  return pod.report !== report;
}

/**
 * Whether the pod already runs the assignment's content, and got it on this stream. A new attempt
 * with the same content is not sent, so the start of a rollout sends frames only to the canaries.
 */
function alreadyRunsContent(
  { running, asked, refused }: Report,
  lastSent: Try,
  assignment: Assignment,
): boolean {
  return (
    asked === null &&
    refused === null &&
    running?.content === assignment.content &&
    lastSent.content === assignment.content
  );
}

/**
 * Returns a check that throws RangeError if an assignment is too large for the link. It measures
 * the same files once for all pods.
 */
function createFitCheck(): (assignment: Assignment) => void {
  let lastChecked: Pick<Assignment, 'files' | 'handle'> | null = null;
  return (assignment) => {
    // Only the files and the handle can be long, and the pods of a policy share both.
    const { files, handle } = assignment;
    if (files === lastChecked?.files && handle === lastChecked.handle) return;
    assertFits({ type: 'assign', epoch: [0, 0], ...assignment });
    lastChecked = { files, handle };
  };
}

/**
 * The sidecar would refuse a longer frame. An error that is thrown here can reach the policy's
 * status.
 */
function assertFits(assign: Assign): void {
  const { revision, files } = assign;
  if (files.length > MAX_REVISION_FILES)
    throw new RangeError(
      `the assignment of ${revision} has ${files.length} files; the link carries ${MAX_REVISION_FILES}: use fewer keys`,
    );
  const bytes = Buffer.byteLength(
    JSON.stringify(isLong(files) ? { ...assign, files: [], enclosed: undefined } : assign),
  );
  if (bytes > MAX_TEXT_BYTES)
    throw new RangeError(
      `the assignment of ${revision} is ${bytes} bytes; the link carries ${MAX_TEXT_BYTES}`,
    );
}

/** `ca` is sent if the sidecar trusts another one. */
function handleHello(
  pod: LinkPod,
  state: PodState,
  frame: Hello,
  ca: TrustedCa | null,
  context: FrameContext,
): void {
  const { clock, log, epochs, onChange } = context;
  const hello = { ...frame, refused: frame.refused && redacted(pod, frame.refused, context) };
  const before = state.report;
  state.report = afterHello(before, hello, clock.now());
  state.seen = hello.epoch;
  const isChanged = isNews(before, state.report);
  const revision = hello.running?.revision ?? null;
  if (isChanged)
    log.info(
      { namespace: pod.namespace, pod: pod.name, revision, sidecar: hello.sidecar },
      'pod connected',
    );
  const hasSeenHigherEpoch = epochs.record(pod, hello.epoch, 'hello');
  if (ca !== null && hello.trusts !== ca.digest) state.session?.trust(ca.pem);
  if (state.seenContents !== undefined) state.session?.tell(state.seenContents);
  sendCheck(state);
  const isChangedByAssignment = assignPod(state, epochs, clock.now());
  if (isChangedByAssignment || isChanged || hasSeenHigherEpoch) onChange(pod.uid);
}

/** Handles a sidecar's answer to its assignment. */
function handleAck(pod: LinkPod, state: PodState, frame: Ack, context: FrameContext): void {
  const { clock, counters, epochs, onChange, onAck } = context;
  const ack =
    frame.outcome.kind === 'refused'
      ? { ...frame, outcome: redacted(pod, frame.outcome, context) }
      : frame;
  const before = state.report;
  if (!before) return;
  const higherEpochSeen = ack.outcome.kind === 'refused' ? ack.outcome.seen : undefined;
  // The sidecar refused our epoch, and not the revision. It gets the assignment again when the
  // Lease is raised.
  if (higherEpochSeen) {
    state.seen = higherEpochSeen;
    epochs.record(pod, higherEpochSeen, 'ack');
    return onChange(pod.uid);
  }
  state.report = afterAck(before, ack, clock.now());
  const wasAwaited = state.unanswered !== null && isSameTry(state.unanswered, ack);
  const isChanged = state.report !== before;
  if (wasAwaited) state.unanswered = null;
  if (wasAwaited || isChanged) {
    logAck(context, pod, ack);
    counters.acked(ack.outcome.kind === 'applied' ? ack.outcome.proof : 'refused');
    onAck?.(pod, ack);
  }
  if (isChanged) onChange(pod.uid);
}

function updateReport(
  pod: LinkPod,
  state: PodState,
  context: FrameContext,
  update: (report: Report) => Report,
): void {
  const before = state.report;
  state.report = before && update(before);
  if (state.report !== before) context.onChange(pod.uid);
}

function handleReads(pod: LinkPod, state: PodState, reads: Reads, context: FrameContext): void {
  const before = state.report;
  if (!before) return;
  state.report = afterReads(before, reads, context.clock.now());
  // The ack that follows starts a reconcile.
  if (before.asked === null && isNews(before, state.report)) context.onChange(pod.uid);
}

function handleChecked(pod: LinkPod, state: PodState, frame: Checked, context: FrameContext): void {
  const redact = (message: string) => redacted(pod, { message }, context).message;
  if (recordAnswer(state, frame, redact)) context.onChange(pod.uid);
}

function handleLeft(pod: LinkPod, state: PodState, { clock, log, onChange }: FrameContext): void {
  state.session = null;
  if (!state.report) return;
  state.report = afterDisconnect(state.report, clock.now());
  log.info({ namespace: pod.namespace, pod: pod.name }, 'pod away');
  onChange(pod.uid);
}

/** Every refusal must pass through here before it is stored, logged or reported. */
function redacted<T extends Message>({ uid }: LinkPod, refusal: T, { redact }: FrameContext): T {
  const hide = (text: string) => redact?.(uid, text) ?? text;
  // The message is redacted whole, because wrong clauses could split a quote.
  const message = hide(refusal.message);
  const { clauses } = refusal.clauses
    ? writeClauses(readClauses(refusal).map((it) => ({ ...it, text: hide(it.text) })))
    : readOldMessage('PodRefused', message);
  return { ...refusal, message, ...(clauses && { clauses }) };
}

/** `firedAt` is the pod's clock, for reports only. */
function logAck(
  { log, logRoutine }: FrameContext,
  { namespace, name }: LinkPod,
  { revision, attempt, outcome, firedAt, tookMs }: Ack,
): void {
  const fields = { namespace, pod: name, revision, attempt, firedAt, tookMs };
  switch (outcome.kind) {
    case 'applied':
      return logRoutine({ ...fields, proof: outcome.proof }, 'pod applied');
    case 'refused':
      return log.warn({ ...fields, message: outcome.message }, 'pod refused');
  }
}
