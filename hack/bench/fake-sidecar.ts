// A sidecar for benchmarks. The operator assigns it a revision; it asks for the files, waits a
// moment, and acknowledges.

import { hash } from 'node:crypto';
import {
  type Ack,
  type Assign,
  type Epoch,
  type FromOperator,
  type Hello,
  type Outcome,
  PROTOCOL_VERSION,
  type Proof,
  type Want,
} from '../../lib/protocol/protocol.ts';
import { createStream, type OperatorStream } from '../../sidecar/link/operator-stream.ts';

/**
 * What a sidecar needs to connect: the operator's HOST:PORT, the pod's token, and the CA
 * certificate.
 */
export type Dial = { readonly operator: string; readonly token: string; readonly ca: string };

/** Every fake sidecar refuses a revision that has a file with this name. */
export const REFUSED_KEY = 'refuse-me';

/**
 * The delay from an assignment to its ack. It is random, so that acks arrive one by one, as from
 * real pods.
 */
export const ACK_DELAY_MS: Range = { least: 20, most: 600 };

export type Range = { readonly least: number; readonly most: number };

/** Callbacks with which a benchmark counts events. */
export type Watch = {
  /** If this throws, the dial fails, and the sidecar backs off as usual. */
  readonly dialling?: () => void;
  readonly connected: () => void;
  readonly lost: () => void;
  readonly assigned: () => void;
  /** `fired` is true if a real sidecar would have told its app to reload. */
  readonly acked: (fired: boolean) => void;
};

type Running = {
  readonly content: string;
  readonly revision: string;
  readonly proof: Proof;
  readonly at: number;
};
type Refused = { readonly assign: Assign; readonly message: string; readonly at: number };

/**
 * Starts a fake sidecar. It speaks the real protocol over a real session, but has no files and no
 * app.
 */
export function startFakeSidecar(
  { operator, token, ca }: Dial,
  watch: Watch,
  ackDelayMs: Range,
): OperatorStream {
  let epoch: Epoch | null = null;
  let running: Running | null = null;
  /** The previous revision. A real sidecar still has its files, so a rollback sends no bytes. */
  let previous: Running | null = null;
  let refused: Refused | null = null;
  /** The assignment in progress, with the number of bytes that have not arrived yet. */
  let trying: { readonly assign: Assign; missing: number } | null = null;
  /** The SHA-256 of the last CA bundle that the operator sent. */
  let trusts: string | null = null;

  const stream = createStream({
    operator,
    container: null,
    token: () => token,
    ca: () => {
      watch.dialling?.();
      return [ca];
    },
    hello: () => ({ ...hello(epoch, running, refused), trusts }),
    onFrame: handleFrame,
    onBytes: (piece) => {
      if (trying === null) return;
      trying.missing -= piece.length;
      if (trying.missing <= 0) finishAfterDelay(trying.assign);
    },
    onLost: () => {
      trying = null;
      watch.lost();
    },
    log: (level) => {
      // The session logs only one message at this level: that it has connected.
      if (level === 'info') watch.connected();
    },
    random: Math.random,
  });
  return stream;

  function handleFrame(frame: FromOperator): void {
    if (frame.type === 'ca') trusts = hash('sha256', frame.pem);
    if (frame.type !== 'assign') return;
    watch.assigned();
    epoch = frame.epoch;
    trying = null;
    // `content` is the digest of the files. A repeated assignment gets the same answer again.
    if (frame.content === running?.content) return sendAck(frame, applied(running), null);
    if (frame.content === refused?.assign.content && frame.attempt === refused.assign.attempt)
      return sendAck(frame, refusal(refused), null);
    trying = { assign: frame, missing: frame.files.reduce((sum, { bytes }) => sum + bytes, 0) };
    // No download is needed if the files are still there, are empty, or came with the assignment.
    if (frame.content === previous?.content || trying.missing === 0 || frame.enclosed !== undefined)
      return finishAfterDelay(frame);
    const want: Want = {
      type: 'want',
      epoch: frame.epoch,
      files: frame.files.map(({ source, key }) => ({ source, key })),
    };
    stream.send(want);
  }

  function finishAfterDelay(assign: Assign): void {
    const delayMs = ackDelayMs.least + Math.random() * (ackDelayMs.most - ackDelayMs.least);
    setTimeout(() => {
      // Another assignment may have come meanwhile.
      if (trying?.assign === assign) finishAssignment(assign);
    }, delayMs);
  }

  function finishAssignment(assign: Assign): void {
    trying = null;
    const at = performance.now();
    if (assign.files.some(({ key }) => key === REFUSED_KEY)) {
      refused = { assign, message: 'unknown key "timeot" in line 12', at };
      return sendAck(assign, refusal(refused), Date.now());
    }
    const { content, revision } = assign;
    const proof = running === null ? 'Booted' : 'Delivered';
    previous = running;
    running = { content, revision, proof, at };
    refused = null;
    sendAck(assign, applied(running), proof === 'Booted' ? null : Date.now());
  }

  function sendAck(
    { epoch, revision, content, attempt }: Assign,
    outcome: Outcome,
    firedAt: number | null,
  ): void {
    const fields = {
      epoch,
      revision,
      content,
      attempt,
      outcome,
      running: running?.content ?? null,
    };
    const ack: Ack = { type: 'ack', ...fields, firedAt, tookMs: firedAt === null ? null : 5 };
    stream.send(ack);
    watch.acked(firedAt !== null);
  }
}

function hello(epoch: Epoch | null, running: Running | null, refused: Refused | null): Hello {
  const protocol = { type: 'hello', protocol: PROTOCOL_VERSION, sidecar: 'bench', epoch } as const;
  return {
    ...protocol,
    running: running && {
      content: running.content,
      revision: running.revision,
      proof: running.proof,
      agoMs: ago(running.at),
    },
    refused: refused && {
      content: refused.assign.content,
      revision: refused.assign.revision,
      attempt: refused.assign.attempt,
      message: refused.message,
      agoMs: ago(refused.at),
    },
    trying: null,
    booted: running !== null,
    trusts: null,
  };
}

function applied({ proof, at }: Running): Outcome {
  return { kind: 'applied', proof, agoMs: ago(at) };
}

function refusal({ message, at }: Refused): Outcome {
  return { kind: 'refused', message, agoMs: ago(at) };
}

function ago(at: number): number {
  return performance.now() - at;
}
