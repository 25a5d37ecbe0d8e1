/**
 * The start of the sidecar: it checks its journal (the persistent state) against the disk, and
 * waits for the pod's first files. They come from an assignment of the operator, or from the
 * bootstrap volume, where the kubelet mounts the stable revision.
 */

import fs from 'node:fs';
import path from 'node:path';
import { contentOf, type FileEntry, type SourcePath } from '../../lib/protocol/protocol.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import { withoutQuotes } from '../../lib/text/quote.ts';
import type { SidecarEvent } from '../decide/decide.ts';
import { digestOf, eachPiece, type Folder, openFolder, sizeOf } from '../files/folder.ts';
import { describeMissingSource, findKeyError, isByHand, isRequired } from '../files/layout.ts';
import { listMountedSources } from '../files/read-volumes.ts';
import { discard, receive, stage } from '../files/staging.ts';
import { areInPlace, swap } from '../files/swap.ts';
import { type Folders, findDamage, hasFiles } from '../files/volume-folders.ts';
import type { Log } from '../log/json-log.ts';
import { type DiskRevision, EMPTY_JOURNAL, type Journal } from '../state/journal.ts';
import type { SidecarState } from '../state/work.ts';

/** The sidecar waits this long for an assignment. Then it uses the bootstrap volume. */
export const TIMEOUT_MS = 3000;
const POLL_INTERVAL_MS = 1000;
const LOG_EVERY_MS = 60_000;

/**
 * Compares the journal with the disk at the start, and returns the corrected journal.
 * It puts the last good files in place if no assignment was being applied. If they are damaged, it
 * calls `warn` and forgets them.
 */
export function recoverJournal(
  saved: Journal | null,
  folders: Folders,
  warn: (message: string) => void,
): Journal {
  // Files without a journal mean that a sidecar ran here before. So the app may be running.
  if (saved === null) return { ...EMPTY_JOURNAL, booted: hasFiles(folders) };
  // A journal without files means that the pod's sandbox was recreated. That emptied the in-memory
  // volumes, and stopped the app.
  if (!hasFiles(folders)) return { ...EMPTY_JOURNAL, epoch: saved.epoch, fired: saved.fired };
  if (saved.good === null) return saved;
  const damage = findDamage(folders, saved.good);
  if (damage !== null) {
    warn(
      `the last good files${saved.good.revision === null ? '' : ` (${saved.good.revision})`} are not used: ${damage}`,
    );
    return { ...saved, good: null };
  }
  if (saved.try !== null || areInPlace(folders, saved.good)) return saved;
  swap(folders, saved.good);
  // An app that has already started may have read the wrong files. `unsure` makes the next
  // assignment reload it.
  return { ...saved, unsure: saved.booted };
}

type AwaitFilesOptions = {
  readonly folders: Folders;
  readonly bootstrapRoot: string;
  /**
   * The folder where the kubelet mounts the live sources. A source that has files there is used
   * instead of its stable copy.
   */
  readonly liveRoot: string | null;
  readonly state: () => SidecarState;
  readonly post: (event: SidecarEvent) => void;
  readonly log: Log;
};

/**
 * Waits for the pod's first files: an assignment, or after TIMEOUT_MS the bootstrap volume.
 * The pod cannot start until one of them provides files. Returns a function that gives the reason
 * for the wait. The kubelet puts that reason into an Event, so it never quotes the app.
 */
export function awaitFiles(options: AwaitFilesOptions): () => string {
  const { folders, bootstrapRoot, liveRoot, state: getState, post, log } = options;
  let message = 'waiting for an assignment';
  let loggedAt = Number.NEGATIVE_INFINITY;
  const poll = (): void => {
    const { good: lastGood, refused, try: currentTry } = getState().journal;
    if (lastGood !== null) return;
    if (currentTry === null) {
      try {
        const onDisk = bootstrap(folders, bootstrapRoot, new Date(), liveRoot);
        log('info', 'using the bootstrap volume: no assignment arrived', {
          files: onDisk.files.length,
        });
        return post({ kind: 'bootstrapped', onDisk });
      } catch (error) {
        const whyNoAssignment = refused
          ? `${refused.revision} was refused: ${withoutQuotes(refused.message)}`
          : 'the operator has assigned none';
        message = `${errorSummary(error)}, and ${whyNoAssignment}`;
      }
    }
    if (performance.now() - loggedAt >= LOG_EVERY_MS) {
      loggedAt = performance.now();
      log('warn', `the pod is held: ${message}`, { event: 'Held' });
    }
    setTimeout(poll, POLL_INTERVAL_MS);
  };
  if (getState().journal.good === null) setTimeout(poll, TIMEOUT_MS);
  return () => message;
}

/**
 * Puts the files of the bootstrap volume in place. A pod starts with them if the operator does not
 * answer. The kubelet mounts the stable copy of each source (a ConfigMap or Secret) below `root`.
 * Throws in the kubelet's words if a required source is missing.
 */
export function bootstrap(
  folders: Folders,
  root: string,
  now: Date,
  liveRoot: string | null = null,
): DiskRevision {
  const volumes = [...folders.values()];
  const appSources = volumes.flatMap((volume) => volume.sources.map(({ source }) => source));
  // The digest covers all of the policy's sources, even those that the app does not mount. The
  // webhook mounts them all below `root`.
  const isInjected = !volumes.every(isByHand);
  const policySources = isInjected ? listMountedSources(root) : [];
  const sources = [...new Set([...appSources, ...policySources])];
  const mounts = sources.flatMap((source) => {
    const live = liveRoot === null ? [] : findMount(source, liveRoot, false);
    return live.length > 0 ? live : findMount(source, root, isRequired(volumes, source));
  });
  using openFolders = new DisposableStack();
  const folderByFile = new Map<FileEntry, Folder>();
  for (const { source, at, keys } of mounts) {
    const folder = openFolders.use(openFolder(at));
    for (const key of keys) folderByFile.set(readEntry(source, folder, key), folder);
  }
  const files = [...folderByFile.keys()];
  const wanted = { content: contentOf(files), revision: null, files, sources };
  const { onDisk, missingFiles } = stage(folders, wanted, [], now);
  using receiver = receive(folders, onDisk, missingFiles);
  try {
    for (const file of missingFiles)
      eachPiece(folderByFile.get(file) as Folder, file.key, (piece) => void receiver.write(piece));
    swap(folders, onDisk);
    return onDisk;
  } catch (error) {
    discard(folders, onDisk);
    throw error;
  }
}

type Mount = { readonly source: SourcePath; readonly at: string; readonly keys: readonly string[] };

/**
 * Finds a source's files below `root`. Returns one mount, or none if an optional source is empty.
 */
function findMount(source: SourcePath, root: string, required: boolean): Mount[] {
  const mounted = path.join(root, source);
  const data = path.join(mounted, '..data');
  // The kubelet may swap `..data` during the read, so the symlink is resolved only once.
  const resolvedPath = fs.existsSync(data) ? fs.realpathSync(data) : mounted;
  const keys = fs.existsSync(resolvedPath)
    ? fs.readdirSync(resolvedPath).filter((key) => findKeyError(key) === null)
    : [];
  if (keys.length > 0) return [{ source, at: resolvedPath, keys }];
  if (!required) return [];
  // The mount is optional, so a missing copy looks the same as an empty one. The pod must wait for
  // the operator in both cases.
  throw new Error(`${describeMissingSource(source)}: ${mounted} has no files`);
}

function readEntry(source: SourcePath, folder: Folder, key: string): FileEntry {
  return { source, key, sha256: digestOf(folder, key), bytes: sizeOf(folder, key), mode: 0o644 };
}
