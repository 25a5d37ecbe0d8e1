/**
 * The sidecar of a generated policy may be cut off from the operator: by a NetworkPolicy, by an
 * uninstall, or because the namespace's label was removed. It then copies each new edit of the live
 * sources (the user's own ConfigMaps and Secrets) to the app, as the kubelet would.
 * An edit that arrived while the operator was reachable is not copied: it may have been refused.
 */

import fs from 'node:fs';
import path from 'node:path';
import { nullIfFails } from '../files/folder.ts';
import type { Folders } from '../files/volume-folders.ts';

/**
 * How long the operator must be unreachable before edits are copied. A leader change takes less
 * time.
 */
export const CUT_OFF_MS = 90_000;

type LiveFollowerOptions = {
  readonly isReachable: () => boolean;
  /**
   * Counts the operator's signs of life, such as pings. `isReachable` is not enough: a stream still
   * looks open for a while after a firewall has cut it.
   */
  readonly countSignsOfLife: () => number;
  /** Changes whenever the kubelet updates a live source. */
  readonly readVersion: () => string;
  /** Puts the live files in place. Returns false if that has to be tried again. */
  readonly copy: () => boolean;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
};

/** Returns the function to call every few seconds. */
export function createLiveFollower(options: LiveFollowerOptions): () => void {
  const { isReachable, countSignsOfLife, readVersion, copy, now } = options;
  let reachedAt = now();
  let handledVersion = readVersion();
  let lastPoll = { version: handledVersion, signsOfLife: countSignsOfLife() };

  return () => {
    const version = readVersion();
    const signsOfLife = countSignsOfLife();
    // The operator was alive after the last poll, so it is responsible for the version seen then.
    if (signsOfLife !== lastPoll.signsOfLife) handledVersion = lastPoll.version;
    lastPoll = { version, signsOfLife };
    if (isReachable()) reachedAt = now();
    const isDue = version !== handledVersion && now() >= reachedAt + CUT_OFF_MS;
    if (isDue && copy()) handledVersion = version;
  };
}

/** The kubelet points the link `..data` of a volume at a new folder for each update. */
export function readLiveVersion(root: string, folders: Folders): string {
  const sources = [...folders.values()].flatMap((volume) => volume.sources);
  return sources
    .map(({ source }) => nullIfFails(() => fs.readlinkSync(path.join(root, source, '..data'))))
    .join();
}
