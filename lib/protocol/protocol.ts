/**
 * What operator and sidecar say to each other: JSON text frames over one WebSocket, and the bytes of files in binary frames.
 * The sidecar dials, says `hello` (and again when it has booted on files that nobody assigned), and then answers each `assign`
 * with at most one `want`, for files that were not enclosed, and at most one `ack`. (Of very many files it wants their list first.)
 * The only file of the sidecar that the operator imports.
 */

import { createHash } from 'node:crypto';
import type { Access, SourcePath } from '../../crds/access.ts';

export type { Access, MountedKey, SourcePath } from '../../crds/access.ts';

/** Grows when a frame changes its meaning; a peer of another version is refused with a close reason. */
export const PROTOCOL_VERSION = 1;
/** The WebSocket subprotocol, and the path that is dialled: in a pod with several sidecars with `/` and the name of the container. */
export const SUBPROTOCOL = 'fleetreload.v1';
export const LINK_PATH = '/v1/link';
/** The audience of the pod-bound token in `Authorization: Bearer …`. */
export const AUDIENCE = 'fleetreload.dev';
/** Files travel in pieces of at most this many bytes, in the order of `want.files`. */
export const CHUNK_BYTES = 256 * 1024;
/** Of all files of a revision together. */
export const MAX_REVISION_BYTES = 4 * 1024 * 1024;
/** Of a revision, over all its sources. */
export const MAX_REVISION_FILES = 5_000;
/** Of an `Assign.list`: names have up to 253 characters. */
export const MAX_LIST_BYTES = 4 * 1024 * 1024;
/** A text frame is never larger; a larger one closes the stream. */
export const MAX_TEXT_BYTES = 256 * 1024;
/** The reason in the status line of a 503: the dial reached a replica that does not lead, and the Service points at the leader in a moment. */
export const NOT_LEADER = 'not_leader';
/** The operator pings, and the sidecar answers: so each finds out that the other one hangs. */
export const PING_MS = 30_000;

/** (Transitions of the Lease, sequence within that leader): compared left to right; a lower one is refused at the last hop. */
export type Epoch = readonly [transitions: number, sequence: number];

/** Names one try: `<rollout>.<try>`, such as `7.1`. One (pod, revision, attempt) has at most one effect on the app. */
export type Attempt = string;

export type FileEntry = {
  readonly source: SourcePath;
  /** A key of the source; the kubelet's rules hold for it. */
  readonly key: string;
  /** sha256 of the bytes in hex. Never logged: of a Secret it would be a fingerprint. */
  readonly sha256: string;
  readonly bytes: number;
  /** Such as 0o644. */
  readonly mode: number;
};

export type Assign = {
  readonly type: 'assign';
  readonly epoch: Epoch;
  /** The revision's name, for people, and for the file `..revision`. */
  readonly revision: string;
  /** `contentOf(files)`: what is compared. Two revisions of equal content are one. */
  readonly content: string;
  readonly attempt: Attempt;
  /** Every source of the policy, one that is optional and absent too (with no files). */
  readonly sources: readonly SourcePath[];
  readonly files: readonly FileEntry[];
  /**
   * Where a frame has no room for the files, `files` is empty. They are in a JSON list of this size and digest, which the sidecar wants and gets as it gets
   * a file.
   */
  readonly list?: { readonly sha256: string; readonly bytes: number } | undefined;
  /** Bytes of files by their sha256, in base64, where they are few: a pod that has them here does not ask. Never logged, and never on the disk but as files. */
  readonly enclosed?: Readonly<Record<string, string>> | undefined;
  readonly handle: Handle;
  /** For the whole try: fire and verify. */
  readonly timeoutMs: number;
  /** The ID of the container that the signal is for, without its `containerd://`; null where it does not run or none is named. */
  readonly containerId: string | null;
  /** The app's container runs, as far as the operator knows. Where it does not, and nobody is there to be told, it will start on the files in place. */
  readonly appRuns: boolean;
};

/** What a sidecar answers to a handle that it does not know. */
export const TOO_OLD = 'this sidecar is too old for the handle of its policy: restart the pod';

/** How the app is told: `kind` is one of sidecar/handles, and the other fields are what that kind tells. */
export type Handle = { readonly kind: string; readonly verify: Verify | null; readonly [field: string]: unknown };

export type Verify =
  | { readonly kind: 'workers' }
  | {
      readonly kind: 'http';
      readonly port: number;
      readonly path: string;
      /** Such as `$.version`; null compares the whole body, trimmed. */
      readonly jsonPath: string | null;
      /** The trimmed content of that file, or the revision's name. Null: the answer has to be as `access.expect` has it, and no more. */
      readonly equals: { readonly source: SourcePath; readonly key: string } | 'Revision' | null;
      readonly access?: Access;
    };

/**
 * The files that the sidecar does not have. Their bytes come in binary frames, in this order. An assignment with a `list` is answered with two wants: `list`,
 * and then places in `inOrder`. Files that are wanted by their places may share a frame.
 */
export type Want = {
  readonly type: 'want';
  readonly epoch: Epoch;
  readonly files: readonly { readonly source: SourcePath; readonly key: string }[] | readonly number[] | 'list';
};

/** Delivered: files swapped, handle fired without an error. Confirmed: `verify` proved it. Booted: in place before the app started; nothing was fired. Adopted: the files were these already. */
export type Proof = 'Delivered' | 'Confirmed' | 'Booted' | 'Adopted';

/** How the pod stands to one (revision, attempt). `agoMs` is measured by the sidecar's monotonic clock, so that no two wall clocks are compared. */
export type Outcome =
  | { readonly kind: 'applied'; readonly proof: Proof /** When the app took it, or the files were in place. */; readonly agoMs: number }
  | {
      readonly kind: 'refused';
      readonly because: string;
      readonly agoMs: number;
      /** The epoch that this pod has seen, where the assignment's is lower: nothing was tried, and another leader has spoken. */
      readonly seen?: Epoch | undefined;
    };

/** Of a try, in this order. `assign`: the files are fetched and staged, and the app is looked for. `back`: after a refusal, files and app go back to the last good. */
export const STEPS = ['assign', 'swap', 'fire', 'verify', 'back'] as const;
export type Step = (typeof STEPS)[number];
export type StepsMs = Readonly<Partial<Record<Step, number | undefined>>>;

export type Ack = {
  readonly type: 'ack';
  readonly epoch: Epoch;
  readonly revision: string;
  readonly content: string;
  readonly attempt: Attempt;
  readonly outcome: Outcome;
  /** What the app runs: after a refusal, the content of the last good; null where it may not be back on that, or there are no files yet. */
  readonly running: string | null;
  /** Wall clock of this machine in ms since 1970 when the handle was fired, for reports only; null where nothing was fired. */
  readonly firedAt: number | null;
  /** Fire to proof, in ms; null where nothing was fired. */
  readonly tookMs: number | null;
  /** How long each step of the try took, for traces only. Absent where an answer is repeated, and from a sidecar that measures none. */
  readonly stepsMs?: StepsMs | undefined;
};

export type Hello = {
  readonly type: 'hello';
  readonly protocol: number;
  readonly sidecar: string;
  /** Highest epoch ever seen, from the disk. */
  readonly epoch: Epoch | null;
  /**
   * Content and name of the files that the app runs; null when there are none yet (the pod is held), or when the app may not run them, since a
   * way back failed. The name is null for files from the bootstrap volume.
   */
  readonly running: { readonly content: string; readonly revision: string | null; readonly proof: Proof; readonly agoMs: number } | null;
  /** The last try that ended in a refusal and has not been followed by another, from the journal. */
  readonly refused: {
    readonly content: string;
    readonly revision: string;
    readonly attempt: Attempt;
    readonly because: string;
    readonly agoMs: number;
  } | null;
  /** The try that is under way, and of which an ack will come: a new leader must not take the pod for one that was never asked. */
  readonly trying: { readonly content: string; readonly revision: string; readonly attempt: Attempt } | null;
  /** The app's container may run: the startup probe has passed once. */
  readonly booted: boolean;
  /** sha256 in hex of the last `ca` that it was told and keeps: it need not hear that again. */
  readonly trusts: string | null;
};

/** The CA that will sign the operator's next certificate travels over the open stream. PEM, one or more. */
export type TrustCa = { readonly type: 'ca'; readonly pem: string };

/** Asks the app, for a gate whose login only the sidecar has. It is told nothing, and answers from its own loopback. */
export type Question = {
  readonly type: 'question';
  readonly id: number;
  readonly port: number;
  readonly path: string;
  readonly access: Access;
  readonly timeoutMs: number;
};

/** Once for each question. `wrong` is null where the app's answer is as expected. */
export type Answer = { readonly type: 'answer'; readonly id: number; readonly wrong: string | null };

export type FromSidecar = Hello | Want | Ack | Answer;
export type FromOperator = Assign | TrustCa | Question;

/** Both sides count the places of files in this order, wherever they have their list from. */
export function inOrder<F extends Pick<FileEntry, 'source' | 'key'>>(files: readonly F[]): readonly F[] {
  const named = files.map((file) => ({ file, name: `${file.source}/${file.key}` }));
  return named.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map(({ file }) => file);
}

/** sha256 over source, key and bytes of every file, in hex. Modes and the revision's name do not count. */
export function contentOf(files: readonly Pick<FileEntry, 'source' | 'key' | 'sha256'>[]): string {
  const lines = files.map(({ source, key, sha256 }) => `${source}/${key} ${sha256}\n`).toSorted();
  return createHash('sha256').update(lines.join('')).digest('hex');
}
