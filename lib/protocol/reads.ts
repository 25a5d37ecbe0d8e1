/** What a sidecar reports about the files that its app has read. sidecar/reads/ finds that out. */

/** The most entries of `Reads.files` and of `Reads.startOnly`. */
export const MAX_REPORTED_FILES = 20;

/** The most entries of `FileRead.sameAgoMs`. */
export const MAX_SAME_PERIODS = 4;

/** After a swap, a sidecar waits at least this long for the app to read the changed files. */
export const MIN_READ_WATCH_MS = 120_000;
/** A node has few inotify instances, so no sidecar keeps one for longer than this. */
export const MAX_READ_WATCH_MS = 3_600_000;

/**
 * What is known about a file that has changed.
 * - Unread: the app read it at its start, and has not read it since the change.
 * - Restored: like Unread, but the file is back at the content that the app has read.
 * - Unknown: the app may read it only on request, or a command may have been the reader.
 * - Read: the app has read it since the change.
 *
 * A report that is too long keeps the files in this order.
 */
export const READ_STATES = ['Unread', 'Restored', 'Unknown', 'Read'] as const;

/** `from` is the earlier end. In a frame both are ages, so `from` is the larger number. */
export type Period = { readonly from: number; readonly to: number };

export type FileRead = {
  /** The source and the key, such as `configmaps/web/app.conf`. */
  readonly file: string;
  readonly state: (typeof READ_STATES)[number];
  /** How long ago the file last changed. */
  readonly agoMs: number;
  /** How long ago it first differed from the content that the app has read. */
  readonly firstAgoMs: number;
  /** When it had its present content since then, as between the rollbacks of two edits. */
  readonly sameAgoMs?: readonly Period[] | undefined;
  /** The file did not change in the last swap, but in an earlier one. */
  readonly isEarlier?: true | undefined;
};

export type Reads = {
  /** The files that are in place. */
  readonly content: string;
  readonly files: readonly FileRead[];
  /** Present if the app has read each file that the last swap changed: when it read the last. */
  readonly readAgoMs?: number | undefined;
  /** The files that the app read at its start, and not after a reload. */
  readonly startOnly: readonly string[];
  /** The last swap has changed, added and removed no file. */
  readonly isSame?: true | undefined;
  /** The sidecar could not get inotify when it last needed it. */
  readonly isBlind?: true | undefined;
};

/**
 * Sent before an ack, and whenever the report changes. The first operators close the stream on an
 * unknown frame, so it is sent only after an assignment with `watchReadsMs` on the same stream.
 */
export type ReadsFrame = Reads & { readonly type: 'reads' };
