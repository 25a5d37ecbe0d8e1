/**
 * A sidecar of a generated policy may be cut off: by a NetworkPolicy, by an uninstall, or because
 * the label was removed. It then copies each new edit of the live sources, as the kubelet would.
 * An edit that was there while the operator answered is never copied: it may have been refused.
 */

import fs from 'node:fs';
import path from 'node:path';
import { nullIfFails } from '../files/folder.ts';
import type { Folders } from '../files/volume-folders.ts';

/** Longer than a change of the leader takes. */
export const CUT_OFF_MS = 90_000;

export type LiveFollowerOptions = {
  readonly isConnected: () => boolean;
  /** Rises with each sign of the operator. A stream still looks open for a while after a firewall has cut it. */
  readonly countHeard: () => number;
  /** Changes whenever the kubelet updates a live source. */
  readonly readVersion: () => string;
  /** Puts the live files in place. Returns false if that has to be tried again. */
  readonly copy: () => boolean;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
};

/** Returns the function to call every few seconds. */
export function createLiveFollower({
  isConnected,
  countHeard,
  readVersion,
  copy,
  now,
}: LiveFollowerOptions): () => void {
  let connectedAt = now();
  let handled = readVersion();
  let lastPoll = { version: handled, heard: countHeard() };

  return () => {
    const version = readVersion();
    const heard = countHeard();
    if (heard !== lastPoll.heard) handled = lastPoll.version;
    lastPoll = { version, heard };
    if (isConnected()) connectedAt = now();
    const isDue = version !== handled && now() >= connectedAt + CUT_OFF_MS;
    if (isDue && copy()) handled = version;
  };
}

/** The kubelet points the link `..data` of a volume at a new folder for each update. */
export function readLiveVersion(root: string, folders: Folders): string {
  const sources = [...folders.values()].flatMap((volume) => volume.sources);
  return sources
    .map(({ source }) => nullIfFails(() => fs.readlinkSync(path.join(root, source, '..data'))))
    .join();
}
