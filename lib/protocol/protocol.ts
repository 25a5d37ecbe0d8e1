/**
 * The protocol between operator and sidecar: JSON text frames over one WebSocket, and file content
 * in binary frames. The sidecar connects and sends `hello`. It sends `hello` again after it has
 * booted on files that were not assigned. It answers each `assign` with at most one `want`, for
 * files that were not enclosed, and at most one `ack`. If the files are very many, one more `want`
 * comes first, for their list.
 */

import { createHash } from 'node:crypto';
import type { Access, LoginFault, SourcePath } from '../../crds/access.ts';
import { type Message } from '../model/clauses.ts';
import type { Reads, ReadsFrame } from './reads.ts';

export type { Access, MountedKey, SourcePath } from '../../crds/access.ts';

/**
 * The version grows when a frame changes its meaning. A peer of another version is refused with a
 * close reason.
 */
export const PROTOCOL_VERSION = 1;
/**
 * The WebSocket subprotocol and path. In a pod with several sidecars, `/<container name>` follows
 * the path.
 */
export const SUBPROTOCOL = 'fleetreload.v1';
export const LINK_PATH = '/v1/link';
/** The audience of the pod-bound token in `Authorization: Bearer …`. */
export const AUDIENCE = 'fleetreload.dev';
/** Files travel in pieces of at most this many bytes, in the order of `want.files`. */
export const CHUNK_BYTES = 256 * 1024;
/** The largest total size of a revision's files. */
export const MAX_REVISION_BYTES = 4 * 1024 * 1024;
/** The most files in a revision, over all its sources. */
export const MAX_REVISION_FILES = 5_000;
/** The largest `Assign.list`. A name in it has up to 253 characters. */
export const MAX_LIST_BYTES = 4 * 1024 * 1024;
/** A text frame is never larger; a larger one closes the stream. */
export const MAX_TEXT_BYTES = 256 * 1024;
/** The most entries of `Assign.probes`, and their greatest length as JSON. */
export const MAX_PROBES = 8;
export const MAX_PROBES_LENGTH = 1024;
export const MAX_PROBE_TIMEOUT_MS = 60_000;
/**
 * The reason phrase of a 503 from a replica that does not lead. The Service will point at the
 * leader in a moment.
 */
export const NOT_LEADER = 'not_leader';
/** The reason phrase of a 503 from a leader that has too many sidecars to admit. */
export const BUSY = 'busy';
/**
 * The operator pings at this interval and the sidecar answers, so each side notices when the other
 * hangs.
 */
export const PING_MS = 30_000;
/** An app may take this long to answer a reload request, if its pod stays Ready. */
export const OPEN_REQUEST_MS = 300_000;

/**
 * Orders messages across leaders: the Lease's transitions, then the leader's own counter.
 * The sidecar refuses a message with a lower epoch than it has seen.
 */
export type Epoch = readonly [transitions: number, sequence: number];

/**
 * Names one try: `<rollout>.<try>`, such as `7.1`. One (pod, revision, attempt) has at most one
 * effect on the app. `7.1-2` repeats `7.1`, for example after a failed login.
 */
export type Attempt = string;

/** One attempt of one pod at one revision. */
export type Try = {
  readonly content: string;
  readonly revision: string;
  readonly attempt: Attempt;
};

export type FileEntry = {
  readonly source: SourcePath;
  /** A key of the source; the kubelet's rules hold for it. */
  readonly key: string;
  /**
   * The sha256 of the bytes, in hex. It is never logged, because it would be a fingerprint of a
   * Secret.
   */
  readonly sha256: string;
  readonly bytes: number;
  /** Such as 0o644. */
  readonly mode: number;
};

type FileName = Pick<FileEntry, 'source' | 'key'>;

/**
 * Tells a sidecar which revision of the config its app should run, and how to make the app reload.
 */
export type Assign = {
  readonly type: 'assign';
  readonly epoch: Epoch;
  /** The revision's name, for people, and for the file `..revision`. */
  readonly revision: string;
  /** `contentOf(files)`. The sidecar compares revisions by this digest, not by name. */
  readonly content: string;
  readonly attempt: Attempt;
  /**
   * Every source of the policy. An optional source that is absent is listed too, and has no files.
   */
  readonly sources: readonly SourcePath[];
  readonly files: readonly FileEntry[];
  /**
   * Set when the file entries do not fit into a frame. `files` is then empty. The entries are a
   * JSON list of this size and digest, which the sidecar fetches like a file.
   */
  readonly list?: { readonly sha256: string; readonly bytes: number } | undefined;
  /**
   * The content of a small revision, in base64, by sha256. It saves the sidecar a `want`. It is
   * never logged or written to the journal.
   */
  readonly enclosed?: Readonly<Record<string, string>> | undefined;
  readonly handle: Handle;
  /** The timeout for firing the handle and verifying, together. */
  readonly timeoutMs: number;
  /**
   * A longer limit for the answer to a reload request, and for an app that has yet to poll its
   * files. The sidecar sends `Reloading` meanwhile.
   */
  readonly openRequestMs?: number | undefined;
  /**
   * The ID of the container to signal, without `containerd://`. Null if it does not run, or the
   * handle names no container.
   */
  readonly containerId: string | null;
  /**
   * Whether the app's container runs, as far as the operator knows. An app that does not run needs
   * no reload: it will start on the new files.
   */
  readonly appRuns: boolean;
  /**
   * The app has not been Ready since it started, and may be stuck on its config. So it gets the
   * files even if an `Obstacle` keeps the sidecar from telling it.
   */
  readonly isYetToBeReady?: true | undefined;
  /**
   * The operator is taking an edit back. The files then stay even if the login of `verify` fails,
   * because the other files are the ones that have failed.
   */
  readonly isGoingBack?: true | undefined;
  /** The pod's readiness probes, if the operator wants a `Serving`. They are not journalled. */
  readonly probes?: readonly ProbeRequest[] | undefined;
  /** How long to wait for the app to read the changed files. It is not journalled. */
  readonly watchReadsMs?: number | undefined;
};

/**
 * The operator says when it takes an edit back: by `isGoingBack`, or by an attempt such as `7.r1`.
 * The content does not show it, because a new edit may bring an old password back.
 */
export function isRollback({
  isGoingBack,
  attempt,
}: Pick<Assign, 'isGoingBack' | 'attempt'>): boolean {
  return isGoingBack === true || attempt.includes('.r');
}

/** A readiness probe that the sidecar can repeat. */
export type ProbeRequest = NetworkProbe | CommandProbe;

/** The probe is in the pod's spec. Only the sidecar with this name can ask for it. */
type CommandProbe = { readonly kind: 'exec'; readonly sidecar: string; readonly timeoutMs: number };

type NetworkProbe = { readonly port: number; readonly timeoutMs: number } & (
  | { readonly kind: 'tcp' }
  | { readonly kind: 'grpc'; readonly service: string }
  | {
      readonly kind: 'http' | 'https';
      readonly path: string;
      readonly headers: readonly { readonly name: string; readonly value: string }[];
    }
);

/** May follow an ack that came before the reload ended: all `Assign.probes` have passed since. */
export type Serving = { readonly type: 'serving'; readonly content: string };

/** Repeated while the app has not answered or read its files. Only with `Assign.openRequestMs`. */
export type Reloading = Try & { readonly type: 'reloading' };

/** A sidecar refuses with this message if it does not know the handle. */
export const TOO_OLD = 'this sidecar is too old for the handle of its policy: restart the pod';

/**
 * How the app is told to reload. `kind` is a key of the table in sidecar/handles/index.ts, and the
 * other fields depend on it.
 */
export type Handle = {
  readonly kind: string;
  readonly verify: Verify | null;
  /** In a frame, `kind` then ends in {@link WITH_CHECK}. */
  readonly check?: PodCommand;
  readonly [field: string]: unknown;
};

/**
 * Sidecars of 0.1.0 would ignore the field `check`, and reload the app without it. They refuse a
 * kind that they do not know, such as `signal+check`.
 */
export const WITH_CHECK = '+check';

/** Names a command that is in the pod's spec. The sidecar can only ask to run it. */
export type PodCommand = { readonly container: string; readonly digest: string };

export type Verify =
  | { readonly kind: 'workers' }
  | {
      readonly kind: 'http';
      readonly port: number;
      readonly path: string;
      /** Such as `$.version`; null compares the whole body, trimmed. */
      readonly jsonPath: string | null;
      /**
       * The expected value: the trimmed content of that file, or the revision's name. With null,
       * only `access.expect` is checked.
       */
      readonly equals: FileName | 'Revision' | null;
      readonly access?: Access;
    };

/**
 * Asks for the files that the sidecar lacks. Their bytes come in binary frames, in this order.
 * An assignment with a `list` gets two wants: `list`, and then indexes into `inOrder(files)`. Files
 * that are wanted by index may share a frame.
 */
export type Want = {
  readonly type: 'want';
  readonly epoch: Epoch;
  readonly files: readonly FileName[] | readonly number[] | 'list';
};

/**
 * How sure it is that the app runs the files. To fire the handle means to tell the app to reload,
 * for example by a signal.
 * - Delivered: the files were swapped, and the handle was fired without an error.
 * - Confirmed: `verify` passed too, or the handle got the app's own answer.
 * - Booted: the files were in place before the app started, so nothing was fired.
 * - Adopted: the pod had these files already.
 */
export const PROOFS = ['Delivered', 'Confirmed', 'Booted', 'Adopted'] as const;
export type Proof = (typeof PROOFS)[number];

/**
 * Why the app could not be told to reload. Each is normal for an app that is starting.
 * - Absent: its process was not found, or its port is closed.
 * - Uncaught: the signal could end the process.
 * - Ignored: the process ignores the signal.
 */
export const OBSTACLES = ['Absent', 'Uncaught', 'Ignored'] as const;
export type Obstacle = (typeof OBSTACLES)[number];

/**
 * The result of one (revision, attempt). `agoMs` comes from the sidecar's monotonic clock, so no
 * two wall clocks are compared.
 */
export type Outcome =
  | {
      readonly kind: 'applied';
      readonly proof: Proof;
      /** How long ago the app reloaded, or the files were put in place. */
      readonly agoMs: number;
    }
  | (Refusal & {
      readonly kind: 'refused';
      readonly agoMs: number;
      /**
       * Set if the pod has seen this epoch from a newer leader. The assignment was then not tried.
       */
      readonly seen?: Epoch | undefined;
    });

export type Refusal = Message & {
  /** A login failed, so the refusal says nothing about the revision. */
  readonly isLoginFailure?: true | undefined;
  /** The app was told to reload, and then its process was gone or its port was closed. */
  readonly isAppDown?: true | undefined;
  readonly obstacle?: Obstacle | undefined;
};

/** Only the fields of a refusal, and only those that are set. */
export function pickRefusal({ message, clauses, isLoginFailure, isAppDown, obstacle }: Refusal) {
  return {
    message,
    ...(clauses && { clauses }),
    ...(isLoginFailure && { isLoginFailure }),
    ...(isAppDown && { isAppDown }),
    ...(obstacle && { obstacle }),
  };
}

/** The sidecar's answer to an `Assign`. */
export type Ack = Try & {
  readonly type: 'ack';
  readonly epoch: Epoch;
  readonly outcome: Outcome;
  /**
   * The content that the app runs. After a refusal it is the last good content. Null if the return
   * to it may have failed, or there are no files yet.
   */
  readonly running: string | null;
  /**
   * When the handle was fired, in ms since 1970 by the sidecar's clock, for reports only. Null if
   * nothing was fired.
   */
  readonly firedAt: number | null;
  /** The time from firing to the proof, in ms. Null if nothing was fired. */
  readonly tookMs: number | null;
};

/** The sidecar's state. Its journal is the file in which it keeps that state across restarts. */
export type Hello = {
  readonly type: 'hello';
  readonly protocol: number;
  readonly sidecar: string;
  /** The highest epoch that the sidecar has seen, from its journal. */
  readonly epoch: Epoch | null;
  /**
   * The files that the app runs. Null if there are none yet, or if a return to the last good files
   * failed. `revision` is null for files from the bootstrap volume.
   */
  readonly running: {
    readonly content: string;
    readonly revision: string | null;
    readonly proof: Proof;
    readonly agoMs: number;
  } | null;
  /** The last attempt, if it was refused. It comes from the journal. */
  readonly refused: (Try & Refusal & { readonly agoMs: number }) | null;
  /**
   * The attempt that is under way. Its ack will follow, so a new leader must not treat the pod as
   * unassigned.
   */
  readonly trying: Try | null;
  /** The app's container may run: the startup probe has passed once. */
  readonly booted: boolean;
  /**
   * The sha256, in hex, of the last `ca` that the sidecar has stored. The operator need not send
   * that one again.
   */
  readonly trusts: string | null;
  /** Absent before the app may have started, and from sidecars of 0.1.0. */
  readonly reads?: Reads | undefined;
};

/**
 * The CA that will sign the operator's next certificate travels over the open stream. PEM, one or
 * more.
 */
type TrustCa = { readonly type: 'ca'; readonly pem: string };

/**
 * Makes the sidecar send a request to its app, for a gate whose login only the sidecar has. The
 * request goes to the pod's loopback.
 */
export type GateQuestion = {
  readonly type: 'question';
  readonly id: number;
  readonly port: number;
  readonly path: string;
  readonly access: Access;
  readonly timeoutMs: number;
};

/** Makes the sidecar run the command of a gate. Sidecars of 0.1.0 ignore this frame. */
export type GateCommand = PodCommand & {
  readonly type: 'run';
  readonly id: number;
  readonly timeoutMs: number;
};

/**
 * The one answer to a `GateQuestion` or `GateCommand`. `wrong` is null if the app answered as
 * expected.
 */
export type GateAnswer = {
  readonly type: 'answer';
  readonly id: number;
  readonly wrong: string | null;
  readonly login?: LoginFault | undefined;
  /** The command could not be run, so `wrong` says nothing about the app. */
  readonly isUnrun?: true | undefined;
};

export type GateResult = Omit<GateAnswer, 'type' | 'id'>;

/** What a `GateAnswer` found: a wrong answer of the app, or a failed login. */
export type GateFault = string | { readonly message: string; readonly login: LoginFault };

/** Asks whether the handle could be fired, without firing it. */
export type Check = Pick<Assign, 'handle' | 'containerId'> & {
  readonly type: 'check';
  /** A digest of `handle`. The answers repeat it. */
  readonly digest: string;
  /** The app may still be starting, so a fault is not reported before this time has passed. */
  readonly graceMs: number;
  /** The time that is left of the app's start. It is negative if the start has ended. */
  readonly startLeftMs?: number | undefined;
};

/** Answers a `Check`. After a fault, another answer follows when the fault changes or ends. */
export type Checked = {
  readonly type: 'checked';
  readonly digest: string;
  readonly fault: string | null;
};

/**
 * Tells the sidecar of a generated policy which contents of the live sources the operator has seen.
 * A sidecar that is cut off later does not pass these on: see sidecar/decide/live-edits.ts.
 */
export type Seen = { readonly type: 'seen'; readonly sources: readonly SeenSource[] };

/** The last of `contents` is the one that the source had when the operator last read it. */
export type SeenSource = { readonly source: SourcePath; readonly contents: readonly SeenContent[] };

export type SeenContent = {
  /**
   * From `digestSource`. It would be a fingerprint of a Secret, so it travels only on the stream,
   * and is in no log or status.
   */
  readonly digest: string;
  /** The content was stable when the operator last saw it. */
  readonly hasPassed: boolean;
};

/** The most contents that are remembered of one source. */
export const MAX_SEEN_CONTENTS = 32;

/** Names the files of one source. */
export function digestSource(files: Parameters<typeof contentOf>[0]): string {
  return contentOf(files).slice(0, 32);
}

/** Appends `newer`, so that each digest appears once, at its latest place. */
export function mergeSeen(
  older: readonly SeenContent[],
  newer: readonly SeenContent[],
): readonly SeenContent[] {
  const kept = older.filter(({ digest }) => !newer.some((it) => it.digest === digest));
  return [...kept, ...newer].slice(-MAX_SEEN_CONTENTS);
}

export type FromSidecar =
  | Hello
  | Want
  | Ack
  | Reloading
  | Serving
  | ReadsFrame
  | GateAnswer
  | Checked;
export type FromOperator = Assign | TrustCa | GateQuestion | GateCommand | Check | Seen;

/** Sorts files by source and key. Both sides use this order for the indexes in a `Want`. */
export function inOrder<F extends FileName>(files: readonly F[]): readonly F[] {
  const named = files.map((file) => ({ file, name: `${file.source}/${file.key}` }));
  return named.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map(({ file }) => file);
}

/**
 * sha256 over source, key and bytes of every file, in hex. Modes and the revision's name do not
 * count.
 */
export function contentOf(files: readonly Pick<FileEntry, 'source' | 'key' | 'sha256'>[]): string {
  const lines = files.map(({ source, key, sha256 }) => `${source}/${key} ${sha256}\n`).toSorted();
  return createHash('sha256').update(lines.join('')).digest('hex');
}

/** A short name for a handle, or for a part of it. */
export function digestHandle(handle: object): string {
  return createHash('sha256').update(JSON.stringify(handle)).digest('hex').slice(0, 16);
}

/** Compares left to right, as versions are compared. */
export function compareEpochs(a: Epoch, b: Epoch): number {
  return a[0] - b[0] || a[1] - b[1];
}

/**
 * The TLS groups of the operator. Node prefers X25519MLKEM768: each stream would keep 7 KB more,
 * and a handshake cost a sixth more.
 */
export const GROUPS = 'X25519:P-256';
