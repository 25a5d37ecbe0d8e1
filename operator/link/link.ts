import { once } from 'node:events';
import type { WebSocket } from 'ws';
import type { Ack, Epoch } from '../../lib/protocol/protocol.ts';
import { accept } from './accept.ts';
import { createAllowance } from '../../lib/limits/limiters.ts';
import { createAuthenticator, type LinkPod, type Review } from './authenticate.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import { type Clock, type Log, machineClock } from '../../lib/process/process.ts';
import { type Counters, NO_COUNTERS, type Refusal } from './counters.ts';
import type { Limits } from '../../lib/http/listener.ts';
import { type BytesOf, createFileLists, createTransferTurns } from './send-files.ts';
import { createHeartbeat } from './heartbeat.ts';
import { createQuestions, createRoster, type Questions } from './roster.ts';
import type { Report } from './report.ts';
import type { Assignment } from './pod-state.ts';
import { createSession, GOODBYE_MS } from './pod-stream.ts';

export type { LinkPod } from './authenticate.ts';
export type { Counters } from './counters.ts';
export type { Report } from './report.ts';
export { tokenReview } from './authenticate.ts';
export type { Assignment } from './pod-state.ts';
export type { BytesOf } from './send-files.ts';

/**
 * The link is the leader's server for sidecars. Each sidecar keeps one WebSocket open: its stream.
 * `assign` sets the revision that a pod should run, and `report` returns the result.
 * Each assignment carries an epoch: (the Lease's transitions, a sequence number). A sidecar refuses one below the highest it has seen.
 * `uid` is the pod's uid, followed by `/container` if the pod has several sidecars.
 */
export type Link = {
  /** The pod's last report; undefined before its first hello. */
  readonly report: (uid: string) => Report | undefined;
  /**
   * Sets the pod's assignment. It is sent once on each stream: now, or after the next hello. Repeating the call costs nothing.
   * `bytes` reads the files that the pod lacks. Throws RangeError if the assignment is too large for the link.
   */
  readonly assign: (uid: string, assignment: Assignment, bytes: BytesOf) => void;
  /** Withdraws the assignment, so that a later stream does not get it. */
  readonly withdraw: (uid: string) => void;
  /** The pod is gone: ends its stream, and forgets its report. */
  readonly forget: (uid: string) => void;
  /** Accepts streams from now on. Epochs begin at (transitions, 1). A leader that raised its Lease calls this again, and streams stay open. */
  readonly lead: (transitions: number) => void;
  /** Ends all streams with `not leader`, refuses new ones, and forgets all reports. Pods report again to the next leader. */
  readonly follow: () => void;
  /** The highest epoch that any pod has reported since the start, from any leader. It ignores the same claims as `outrankedBy`. */
  readonly highestEpoch: () => Epoch | null;
  /**
   * The highest epoch if it is above ours, which means that the Lease was deleted or restored.
   * Pods that saw it get no assignment until the Lease is raised above it and `lead` is called again.
   * Claims of pods without our sidecar are ignored, and so are epochs more than 100 above ours.
   */
  readonly outrankedBy: () => Epoch | null;
  /** Sends CAs to all pods, now and in future, so that sidecars trust the next CA before it signs. One PEM or more. */
  readonly trust: (pem: string) => void;
  /** Makes the pod's sidecar send a gate's request to its app. Resolves to an error message, or null on success. */
  readonly ask: Questions['ask'];
  /** Uses another certificate for new connections. */
  readonly serve: (serving: Serving) => void;
  readonly port: number;
  /** Calls `follow`, and waits up to a second for streams to end. */
  readonly close: () => Promise<void>;
};

export type LinkOptions = {
  /** Default: all addresses. */
  readonly host?: string | undefined;
  /** Port 0 picks a free port. */
  readonly port: number;
  readonly serving: Serving;
  /** TLS groups for the key exchange, such as `X25519MLKEM768:X25519`. Default: `GROUPS`. */
  readonly groups?: string | undefined;
  readonly review: Review;
  /** Looks for a sidecar's pod in our own cache. `managed`: the pod has a sidecar of ours. */
  readonly podOf: (uid: string) => SeenPod | undefined;
  /** Removes text that could contain a Secret from a refusal's message. Default: nothing is removed. */
  readonly redact?: ((podUid: string, because: string) => string) | undefined;
  /** A pod's report has changed, also by an assignment that was sent. Must not throw. */
  readonly onChange: (uid: string) => void;
  /** Called once for each attempt that ended, for metrics. If `firedAt` is null, the app was not told to reload. */
  readonly onAck?: ((pod: LinkPod, ack: Ack, askedAt: number | undefined) => void) | undefined;
  readonly log: Log;
  readonly counters?: Counters | undefined;
  readonly clock?: Clock | undefined;
  readonly limits?: Limits | undefined;
};

export type SeenPod = Omit<LinkPod, 'uid'> & { readonly managed: boolean; readonly phase?: string; readonly ip?: string | null };

/** The most pods that receive files at once. For each, one frame of 256 KiB waits in memory. */
const MAX_CONCURRENT_TRANSFERS = { total: 256, perNamespace: 64 };

/** Listens at once, and accepts no stream until `lead`. */
export async function createLink(options: LinkOptions): Promise<Link> {
  const { log, podOf, clock = machineClock, counters = NO_COUNTERS } = options;
  const roster = createRoster({
    clock,
    log,
    counters,
    isManaged: (uid) => podOf(uid)?.managed ?? false,
    redact: options.redact,
    onChange: options.onChange,
    onAck: (pod, ack, askedAt) => {
      counters.acked(ack.outcome.kind === 'applied' ? ack.outcome.proof : 'refused');
      options.onAck?.(pod, ack, askedAt);
    },
  });
  const questions = createQuestions(roster.ask, clock);
  const heartbeat = createHeartbeat(clock);
  const turn = createTransferTurns(MAX_CONCURRENT_TRANSFERS);
  const listOf = createFileLists();
  const rateLimits = createAllowance(clock);
  const openStreams = new Set<WebSocket>();
  /** The IP address of each sidecar's stream, by uid. */
  const addresses = new Map<string, { readonly stream: WebSocket; readonly from: string }>();

  /**
   * The reason to refuse an authenticated connection, or null.
   * A second stream replaces the first only if it comes from the same IP address, or from the pod's. Otherwise the token was stolen.
   */
  const findRefusal = (pod: LinkPod, remoteIp: string): Refusal | null => {
    // The sidecar named a container that its pod does not have.
    if (podOf(pod.uid) === undefined) return 'unknown_pod';
    const existing = addresses.get(pod.uid);
    if (existing && existing.from !== remoteIp && podOf(pod.uid)?.ip !== remoteIp) return 'replayed';
    return rateLimits.mayDial(pod) ? null : 'busy';
  };

  const handleStream = (stream: WebSocket, pod: LinkPod, remoteIp: string) => {
    openStreams.add(stream);
    counters.accepted();
    addresses.set(pod.uid, { stream, from: remoteIp });
    counters.streams(openStreams.size);
    stream.once('close', () => {
      openStreams.delete(stream);
      if (addresses.get(pod.uid)?.stream === stream) addresses.delete(pod.uid);
      counters.streams(openStreams.size);
    });
    roster.welcome(pod, (events) => {
      const session = createSession({
        pod,
        stream,
        clock,
        counters,
        turn,
        listOf,
        hear: rateLimits.hear,
        log,
        ...events,
        answer: (answer) => questions.hear(pod.uid, answer),
      });
      heartbeat.watch(stream, session.end);
      return session;
    });
    // While the token was reviewed, we may have lost the Lease, or the pod may have gone.
    if (!roster.isLeading()) roster.follow();
    else if (!podOf(pod.uid)) roster.forget(pod.uid);
  };

  const acceptor = await accept({
    host: options.host,
    port: options.port,
    serving: options.serving,
    groups: options.groups,
    limits: options.limits,
    clock,
    counters,
    isLeading: roster.isLeading,
    log,
    objection: findRefusal,
    authenticate: createAuthenticator({ review: options.review, podOf, clock, counters }),
    onStream: handleStream,
  });

  return {
    port: acceptor.port,
    report: roster.report,
    assign: roster.assign,
    withdraw: roster.withdraw,
    forget: roster.forget,
    lead: roster.lead,
    follow: roster.follow,
    highestEpoch: roster.highestEpoch,
    outrankedBy: roster.outrankedBy,
    trust: roster.trust,
    ask: questions.ask,
    serve: acceptor.serve,
    close: async () => {
      // The port closes first, because a sidecar that connects now would only be refused.
      acceptor.shut();
      roster.follow();
      heartbeat.stop();
      const allClosed = Promise.all([...openStreams].map((stream) => once(stream, 'close')));
      await Promise.race([allClosed, new Promise<void>((resolve) => clock.after(GOODBYE_MS, resolve))]);
      await acceptor.close();
    },
  };
}
