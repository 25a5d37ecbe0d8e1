import { hash } from 'node:crypto';
import type { Ack, GateAnswer, Epoch, Hello, GateQuestion } from '../../lib/protocol/protocol.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import {
  type Assignment,
  assignPod,
  createFitCheck,
  handleAck,
  handleEnd,
  handleHello,
  type FrameContext,
  newPodState,
  type PodState,
} from './pod-state.ts';
import type { LinkPod } from './authenticate.ts';
import { type Counters, type Ending, NO_COUNTERS } from './counters.ts';
import type { Session } from './pod-stream.ts';
import { isSameTry, type Report } from './report.ts';
import { createSeenEpochs } from './seen-epochs.ts';
import type { BytesOf } from './send-files.ts';

export type RosterOptions = {
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly counters?: Pick<Counters, 'outranked'> | undefined;
  /** Whether the pod has our sidecar. Default: true. */
  readonly isManaged?: ((uid: string) => boolean) | undefined;
  /** Removes text that could contain a Secret from a refusal's message. Default: nothing is removed. */
  readonly redact?: FrameContext['redact'] | undefined;
  readonly onChange: (uid: string) => void;
  readonly onAck?: FrameContext['onAck'];
};

/** The callbacks of one stream. */
export type StreamEvents = { readonly hello: (hello: Hello) => void; readonly ack: (ack: Ack) => void; readonly left: () => void };

/**
 * The state of every sidecar, connected or not: its assignment (the revision that it should run) and its last report.
 * `Link` in link.ts exposes most of these methods, and documents them.
 */
export type Roster = {
  readonly isLeading: () => boolean;
  readonly report: (uid: string) => Report | undefined;
  readonly assign: (uid: string, assignment: Assignment, bytes: BytesOf) => void;
  readonly withdraw: (uid: string) => void;
  readonly forget: (uid: string) => void;
  readonly lead: (transitions: number) => void;
  readonly follow: () => void;
  readonly highestEpoch: () => Epoch | null;
  readonly outrankedBy: () => Epoch | null;
  readonly trust: (pem: string) => void;
  /** Returns false if the pod is not connected. */
  readonly ask: (uid: string, question: GateQuestion) => boolean;
  /** The pod has a new stream, which replaces an older one. */
  readonly welcome: (pod: LinkPod, createSession: (events: StreamEvents) => Session) => void;
};

export function createRoster(options: RosterOptions): Roster {
  const { clock, log, counters = NO_COUNTERS, isManaged = () => true, redact = (_, because) => because, onChange, onAck } = options;
  const pods = new Map<string, PodState>();
  const epochs = createSeenEpochs({ log, counters, isManaged });
  const context: FrameContext = { clock, log, epochs, redact, onChange, onAck };
  const checkFits = createFitCheck();
  let ca: { readonly pem: string; readonly digest: string } | null = null;

  const stateOf = (uid: string): PodState => {
    const pod = pods.get(uid) ?? newPodState();
    pods.set(uid, pod);
    return pod;
  };

  const sendAssignment = (uid: string, pod: PodState) => {
    if (assignPod(pod, epochs, clock.now())) onChange(uid);
  };

  /** Ends the pod's stream. Since we end it, the pod does not count as away. */
  const endStream = (pod: PodState | undefined, ending: Ending) => {
    const session = pod?.session;
    if (pod) pod.session = null;
    session?.end(ending);
  };

  return {
    isLeading: epochs.isLeading,
    report: (uid) => pods.get(uid)?.report,
    assign: (uid, assignment, bytes) => {
      const pod = stateOf(uid);
      const { assigned } = pod;
      const isSame = assigned !== null && isSameTry(assigned.assignment, assignment);
      if (!isSame) checkFits(assignment);
      pod.assigned = { assignment, bytes, since: isSame ? assigned.since : null };
      sendAssignment(uid, pod);
    },
    withdraw: (uid) => {
      const pod = pods.get(uid);
      if (pod) pod.assigned = null;
    },
    forget: (uid) => {
      const pod = pods.get(uid);
      pods.delete(uid);
      endStream(pod, 'forgotten');
    },
    lead: (transitions) => {
      if (!epochs.isLeading()) pods.clear();
      epochs.lead(transitions);
      // Our epoch has risen. An epoch that a pod reported, and that was too far above ours to believe, may count now.
      for (const [uid, { seen }] of pods) epochs.hearAgain(uid, seen);
      for (const [uid, pod] of pods) sendAssignment(uid, pod);
    },
    follow: () => {
      epochs.follow();
      const states = [...pods.values()];
      pods.clear();
      for (const pod of states) endStream(pod, 'not_leader');
    },
    highestEpoch: epochs.highest,
    outrankedBy: () => (epochs.isAboveOurs(epochs.highest()) ? epochs.highest() : null),
    trust: (pem) => {
      ca = { pem, digest: hash('sha256', pem) };
      for (const { session } of pods.values()) if (session?.isGreeted()) session.trust(pem);
    },
    ask: (uid, question) => {
      const session = pods.get(uid)?.session;
      if (!session?.isGreeted()) return false;
      session.ask(question);
      return true;
    },
    welcome: (pod, createSession) => {
      const state = stateOf(pod.uid);
      endStream(state, 'replaced');
      const trust = (digest: Hello['trusts']) => {
        if (ca !== null && digest !== ca.digest) state.session?.trust(ca.pem);
      };
      const session = createSession({
        hello: (hello) => handleHello(pod, state, hello, trust, context),
        ack: (ack) => handleAck(pod, state, ack, context),
        left: () => {
          if (state.session === session) handleEnd(pod, state, context);
        },
      });
      state.session = session;
    },
  };
}

/** Requests of gates that a sidecar sends to its app. `ask` resolves to an error message, or null on success. */
export type Questions = {
  readonly ask: (uid: string, question: Omit<GateQuestion, 'type' | 'id'>) => Promise<string | null>;
  readonly hear: (uid: string, answer: GateAnswer) => void;
};

/** A sidecar answers within the question's timeout. The operator waits this much longer for the answer to arrive. */
const ANSWER_GRACE_MS = 1_000;

export function createQuestions(send: (uid: string, question: GateQuestion) => boolean, clock: Pick<Clock, 'after'>): Questions {
  const pending = new Map<number, { readonly uid: string; readonly end: (errorMessage: string | null) => void }>();
  let lastId = 0;
  return {
    ask: (uid, question) =>
      new Promise((resolve) => {
        const id = ++lastId;
        if (!send(uid, { type: 'question', id, ...question })) return resolve('its sidecar is not connected');
        const onTimeout = () => settle(`its sidecar does not answer within ${question.timeoutMs / 1000}s`);
        const cancel = clock.after(question.timeoutMs + ANSWER_GRACE_MS, onTimeout);
        const settle = (errorMessage: string | null) => {
          cancel();
          pending.delete(id);
          resolve(errorMessage);
        };
        pending.set(id, { uid, end: settle });
      }),
    hear: (uid, { id, wrong: errorMessage }) => {
      const request = pending.get(id);
      // A pod cannot answer for another pod.
      if (request?.uid === uid) request.end(errorMessage);
    },
  };
}
