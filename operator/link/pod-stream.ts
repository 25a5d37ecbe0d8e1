/**
 * The protocol on one sidecar's WebSocket:
 * 1. The sidecar sends `hello`, with the revision that it runs.
 * 2. The operator sends `assign`, with the revision that it should run.
 * 3. The sidecar sends `want` for the files that it lacks, and gets them as binary frames.
 * 4. The sidecar sends `ack`: it has applied or refused the revision.
 * 5. After a reload without `verify`, the sidecar sends `serving` when the pod's probes pass.
 * An epoch is a rising number on each assignment. `want` and `ack` repeat it, so late frames can be
 * recognized.
 */

import type { WebSocket } from 'ws';
import type { Cancel, Clock, Log } from '../../lib/process/process.ts';
import {
  type Ack,
  type Assign,
  type Check,
  type Checked,
  compareEpochs,
  type Epoch,
  type FromOperator,
  type FromSidecar,
  type GateAnswer,
  type GateCommand,
  type GateQuestion,
  type Hello,
  type Reloading,
  type Seen,
  type Serving,
  type Try,
  type Want,
} from '../../lib/protocol/protocol.ts';
import type { Reads } from '../../lib/protocol/reads.ts';
import { type Counters, ENDINGS, type Ending } from './counters.ts';
import type { EncodeAssignment } from './encode-assignments.ts';
import { isSameTry } from './report.ts';
import {
  type BytesOf,
  type FileList,
  findWanted,
  frameOf,
  framesOf,
  type ListOf,
  type Pieces,
  piecesOf,
  type TransferTurn,
  transfer,
} from './send-files.ts';
import { parseFrame } from './sidecar-frames.ts';
import type { LinkPod } from './token-review.ts';

export type Session = ReturnType<typeof createSession>;

/** The roster's callbacks for one stream. */
export type StreamEvents = {
  readonly hello: (hello: Hello) => void;
  /**
   * Called with the ack of the assignment in flight. Before the first assignment, it is called for
   * the attempt that the hello named. It also gets a refusal that has crossed the next assignment.
   */
  readonly ack: (ack: Ack) => void;
  readonly reloading: (reloading: Reloading) => void;
  readonly serving: (serving: Serving) => void;
  readonly reads: (reads: Reads) => void;
  readonly checked: (checked: Checked) => void;
  /** Called once, when the stream has ended. */
  readonly left: () => void;
};

/** There are thousands of streams, so functions that they can share are passed in. */
type SessionOptions = StreamEvents & {
  readonly pod: LinkPod;
  readonly stream: WebSocket;
  readonly clock: Clock;
  readonly log: Log;
  readonly counters: Counters;
  /** Counts a frame against the rate limits. Returns the limit that is reached, or null. */
  readonly countFrame: (pod: LinkPod, bytes: number) => Ending | null;
  /** Waits for a turn to send files: few pods are sent files at once. */
  readonly turn: TransferTurn;
  readonly listOf: ListOf;
  readonly encode: EncodeAssignment;
  readonly answer: (answer: GateAnswer) => void;
};

/** The pod must say hello within this time. */
const HELLO_MS = 5_000;
/**
 * A stream that we end is cut after this time, also if the sidecar does not answer the close frame.
 */
export const GOODBYE_MS = 1_000;
/**
 * The most bytes that may wait for a slow sidecar. Above that its stream is cut, and it gets its
 * assignment when it reconnects.
 */
export const MAX_WAITING_BYTES = 1024 * 1024;
/** A sidecar says hello after it has dialled, and again when its app has booted. */
const MAX_HELLOS = 5;
/**
 * An ended stream is still read, to get the sidecar's close frame. Reading stops after this many
 * other frames.
 */
const MAX_LATE_FRAMES = 1_000;

/**
 * The last assignment that was sent. The flags say which frames the sidecar has sent for it: a
 * `want` for the list, a `want` for files, an `ack`. Each is accepted once.
 */
type SentAssignment = {
  readonly assign: Pick<Assign, keyof Try | 'epoch' | 'files'>;
  /** The epoch at which this attempt was first sent. */
  readonly since: Epoch;
  readonly bytesOf: BytesOf;
  /** The list of files, if their names do not fit into the assignment. */
  readonly list: FileList | null;
  isListRequested: boolean;
  areFilesRequested: boolean;
  isAcked: boolean;
};

/** One stream's conversation with the pod that its token is bound to. */
export function createSession(options: SessionOptions) {
  const { clock, counters } = options;
  const { send, end, hasEnded } = createChannel(options, handleFrame, handleEnd);
  let hellos = 0;
  /** An unanswered attempt: the one before `inFlight`, or the one that the last hello named. */
  let earlierAttempt: Hello['trying'] = null;
  let inFlight: SentAssignment | null = null;
  let cancelHello: Cancel | null = clock.after(HELLO_MS, () => end('no_hello'));

  function handleFrame(frame: FromSidecar): void {
    if (hellos === 0 && frame.type !== 'hello')
      return end('unreadable', `${frame.type} before hello`);
    switch (frame.type) {
      case 'hello':
        cancelHelloTimeout();
        hellos += 1;
        earlierAttempt = frame.trying;
        if (hellos > MAX_HELLOS) return end('too_many_frames', `more than ${MAX_HELLOS} hellos`);
        return options.hello(frame);
      case 'want':
        return handleWant(frame);
      case 'ack':
        return handleAck(frame);
      case 'reloading':
        return options.reloading(frame);
      case 'serving':
        return options.serving(frame);
      case 'reads':
        return options.reads(frame);
      case 'checked':
        return options.checked(frame);
      case 'answer':
        return options.answer(frame);
    }
  }

  function handleEnd(): void {
    cancelHelloTimeout();
    inFlight = null;
    options.left();
  }

  /** Drops the timer for the hello, which would otherwise stay in memory as long as the stream. */
  function cancelHelloTimeout(): void {
    cancelHello?.();
    cancelHello = null;
  }

  function handleAck(frame: Ack): void {
    const sent = inFlight;
    // The policy needs the result of an earlier attempt if nothing was assigned since. It always
    // needs a refusal: the app is then reloading its old files, which no later ack says.
    const isForEarlierAttempt = earlierAttempt && isSameTry(earlierAttempt, frame);
    const isNeeded = !sent || (frame.outcome.kind === 'refused' && !isSameTry(sent.assign, frame));
    if (isNeeded && isForEarlierAttempt && !isEpochRefusal(frame)) {
      earlierAttempt = null;
      return options.ack(frame);
    }
    // Only the first ack of the current assignment counts.
    if (!sent || sent.isAcked || !isAckOf(sent, frame)) return counters.ignored('ack');
    sent.isAcked = true;
    // All reports share the assignment's strings, so that reconciles compare them by pointer.
    options.ack({ ...frame, revision: sent.assign.revision, content: sent.assign.content });
  }

  function handleWant(frame: Want): void {
    const sent = inFlight;
    if (!sent || sent.isAcked || !isEpochOfAttempt(frame.epoch, sent))
      return counters.ignored('want');
    const { assign, list, bytesOf } = sent;
    if (frame.files === 'list') {
      if (list === null || sent.isListRequested) return counters.ignored('want');
      sent.isListRequested = true;
      return void sendFiles(sent, framesOf(list.bytes));
    }
    if (sent.areFilesRequested) return counters.ignored('want');
    const files = findWanted(frame.files, assign.files, list);
    if (!files) return end('not_its_file');
    sent.areFilesRequested = true;
    const mayCombineFiles = list !== null;
    void sendFiles(sent, piecesOf(files, bytesOf, mayCombineFiles));
  }

  async function sendFiles(sent: SentAssignment, pieces: Pieces): Promise<void> {
    const { pod, stream, log } = options;
    // A newer assignment stops the files of the old one: after its `assign`, all binary frames are
    // its own.
    const isCurrent = () => sent === inFlight && stream.readyState === stream.OPEN;
    const releaseTurn = await options.turn(pod);
    try {
      if (isCurrent())
        counters.sentBytes(await transfer(stream, pieces, clock, isCurrent, () => end('slow')));
    } catch (error) {
      if (!isCurrent()) return;
      const { namespace, name: podName } = pod;
      log.error(
        { namespace, pod: podName, error: String(error), revision: sent.assign.revision },
        'files could not be sent',
      );
      end('no_files');
    } finally {
      releaseTurn();
    }
  }

  return {
    /** The pod has sent its hello. Nothing is sent before. */
    isGreeted: () => hellos > 0 && !hasEnded(),
    /**
     * Returns false if the stream has ended. `since` is the epoch at which this attempt was first
     * sent: older acks are ignored.
     */
    sendAssign: (assign: Assign, since: Epoch, bytesOf: BytesOf): boolean => {
      if (hasEnded()) return false;
      const { revision, content, attempt, epoch, files } = assign;
      const list = options.listOf(files);
      if (inFlight?.isAcked === false && !isSameTry(inFlight.assign, assign))
        earlierAttempt = inFlight.assign;
      // The assignment is kept until the next one, without the bytes that it encloses.
      inFlight = {
        assign: { revision, content, attempt, epoch, files },
        since,
        bytesOf,
        list,
        isListRequested: false,
        areFilesRequested: false,
        isAcked: false,
      };
      send(frameOf(assign, list));
      return !hasEnded();
    },
    lastAssign: () => inFlight?.assign ?? null,
    trust: (pem: string) => send({ type: 'ca', pem }),
    ask: (question: GateQuestion | GateCommand | Check) => send(question),
    tell: (seen: Seen) => send(seen),
    end,
  };
}

/**
 * Reads and writes the text frames of one stream, and ends the stream if it breaks a limit. It does
 * not know what the frames mean. `onEnd` is called once, and no frame is passed on after it.
 */
function createChannel(
  { pod, stream, clock, log, counters, countFrame, encode }: SessionOptions,
  onFrame: (frame: FromSidecar) => void,
  onEnd: () => void,
) {
  let hasEnded = false;
  let lateFrames = 0;

  stream.on('error', (error) => {
    if (hasEnded) return;
    // ws reports a broken or too long frame, and closes the stream itself.
    log.warn({ namespace: pod.namespace, pod: pod.name, error: error.message }, 'stream broke');
    reportEnd('error');
  });
  stream.on('close', () => {
    if (!hasEnded) reportEnd('closed');
  });
  stream.on('ping', admitFrame).on('pong', admitFrame);
  stream.on('message', (data: Buffer, isBinary: boolean) => {
    if (!admitFrame(data)) return;
    if (isBinary) return end('binary');
    const parsed = parseFrame(data);
    switch (parsed.kind) {
      case 'unreadable':
        return end('unreadable', parsed.message);
      case 'other version':
        return end('other_version', `protocol ${parsed.theirs} is not ours`.slice(0, 100));
      case 'frame':
        return onFrame(parsed.frame);
    }
  });
  return { send, end, hasEnded: () => hasEnded };

  /** Counts a frame of any kind against the limits. False if the stream has ended. */
  function admitFrame(data: Buffer): boolean {
    if (hasEnded) {
      if (++lateFrames > MAX_LATE_FRAMES) stream.pause();
      return false;
    }
    const exceededLimit = countFrame(pod, data.length);
    if (exceededLimit !== null) end(exceededLimit);
    return exceededLimit === null;
  }

  function send(frame: FromOperator): void {
    if (hasEnded) return;
    if (stream.bufferedAmount > MAX_WAITING_BYTES) return end('slow');
    const json = frame.type === 'assign' ? encode(frame) : JSON.stringify(frame);
    stream.send(json, { binary: false });
  }

  function end(ending: Ending, closeText: string = ENDINGS[ending].says): void {
    if (hasEnded) return;
    hasEnded = true;
    // In these three cases nobody would read a close frame.
    if (ending === 'silent' || ending === 'slow' || ending === 'replaced') stream.terminate();
    else {
      stream.close(ENDINGS[ending].code, closeText);
      // ws would wait for 30 s. A sidecar that reads nothing would keep its turn to be sent files
      // for so long.
      const cancelCut = clock.after(GOODBYE_MS, () => stream.terminate());
      stream.once('close', cancelCut);
    }
    reportEnd(ending);
  }

  /** Counts the stream as ended at once, and not when the sidecar has answered. */
  function reportEnd(reason: Ending | 'closed' | 'error'): void {
    hasEnded = true;
    counters.ended(reason);
    onEnd();
  }
}

function isAckOf(sent: SentAssignment, ack: Ack): boolean {
  if (!isSameTry(sent.assign, ack) || !isEpochOfAttempt(ack.epoch, sent)) return false;
  // A refusal of an epoch applies to one frame only. The assignment may have been sent again since.
  return !isEpochRefusal(ack) || compareEpochs(ack.epoch, sent.assign.epoch) === 0;
}

/** Whether the sidecar refused the assignment's epoch as too old, and not its revision. */
function isEpochRefusal({ outcome }: Ack): boolean {
  return outcome.kind === 'refused' && outcome.seen !== undefined;
}

/** Whether the epoch lies between the first and the last sending of this attempt. */
function isEpochOfAttempt(epoch: Epoch, { since, assign }: SentAssignment): boolean {
  return compareEpochs(epoch, since) >= 0 && compareEpochs(epoch, assign.epoch) <= 0;
}
