/**
 * The metrics of the link, which is the leader's WebSocket server for sidecars, and its reasons to
 * refuse or to end a connection.
 */

import { BUSY, NOT_LEADER, type Proof } from '../../lib/protocol/protocol.ts';

/**
 * The link's metrics, one for each method. Labels come from fixed lists, so they do not grow with
 * the number of pods.
 */
export type Counters = {
  /** Streams open now. */
  readonly streams: (open: number) => void;
  readonly accepted: () => void;
  readonly refused: (reason: Refusal) => void;
  /**
   * A stream ended. `closed` and `error` mean that the sidecar or the network ended it. For other
   * reasons, the operator did.
   */
  readonly ended: (reason: Ending | 'closed' | 'error') => void;
  /** A frame answers nothing that is in flight, and has no effect. */
  readonly ignored: (frame: 'want' | 'ack') => void;
  /**
   * A sidecar reported an epoch (the leader's rising number) above ours, in its hello or in a
   * refusal.
   */
  readonly outranked: (by: 'hello' | 'ack') => void;
  /**
   * A sidecar applied or refused a revision. A `Proof` says how the sidecar knows that the app has
   * the revision.
   */
  readonly acked: (outcome: Proof | 'refused') => void;
  /** The API server was asked for a TokenReview. */
  readonly reviewed: () => void;
  readonly sentBytes: (bytes: number) => void;
};

/**
 * The reason why a connection got an HTTP error. The code is a metric's label, and `REFUSALS` has
 * the text.
 */
export type Refusal = keyof typeof REFUSALS;

/** 503 means: nothing is wrong with the sidecar, and it should dial again soon. */
export const REFUSALS = {
  bad_request: { status: 400, says: 'this port speaks the sidecar protocol only' },
  no_token: { status: 401, says: 'no bearer token, or one that is too long' },
  invalid_token: { status: 401, says: 'the token is not valid for the audience fleetreload.dev' },
  not_a_pod: { status: 403, says: 'the token is not bound to a pod' },
  other_pod: { status: 403, says: 'the pod of this uid has another name or namespace' },
  ended_pod: { status: 403, says: 'the pod has ended' },
  replayed: {
    status: 403,
    says: 'the pod is already connected from another address, and this connection does not come from the pod IP',
  },
  unknown_pod: { status: 503, says: 'the pod is not known here yet' },
  review_failed: { status: 503, says: 'the token could not be reviewed' },
  [BUSY]: { status: 503, says: 'too many connections at once' },
  [NOT_LEADER]: { status: 503, says: 'not leader' },
} as const;

/** Why we ended a stream. The code is a metric's label; `ENDINGS` has the words for the sidecar. */
export type Ending = keyof typeof ENDINGS;

/**
 * WebSocket close codes. Those of 4000 and up are ours. A sidecar dials again after each of them.
 */
export const ENDINGS = {
  not_leader: { code: 1012, says: 'not leader' },
  forgotten: { code: 4001, says: 'this pod or its policy is gone' },
  no_hello: { code: 4002, says: 'no hello within 5s' },
  other_version: { code: 4003, says: 'another protocol version' },
  unreadable: { code: 1008, says: 'unreadable frame' },
  not_its_file: { code: 1008, says: 'wanted a file that is not in its assignment' },
  too_many_frames: { code: 1008, says: 'too many frames' },
  too_many_bytes: { code: 1008, says: 'too many bytes' },
  binary: { code: 1003, says: 'a sidecar sends text frames only' },
  no_files: { code: 1011, says: 'the files could not be read' },
  /** These three are cut without a close frame: nobody would read it. */
  replaced: { code: 4000, says: 'another stream of this pod took over' },
  silent: { code: 1011, says: 'did not answer a ping' },
  slow: { code: 1011, says: 'reads too slowly' },
} as const;
