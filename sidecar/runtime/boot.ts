/**
 * The start of the sidecar: it checks its journal (the persistent state) against the disk, and
 * waits for the pod's first files. They come from an assignment of the operator, or from the
 * bootstrap volume, where the kubelet mounts the stable revision.
 */

import path from 'node:path';
import { digestSource, type SourcePath } from '../../lib/protocol/protocol.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import { withoutQuotes } from '../../lib/text/quote.ts';
import type { SidecarEvent } from '../decide/decide.ts';
import { describeMissingSource, isByHand, isRequired } from '../files/layout.ts';
import { type Mount, readMount, swapToMounts } from '../files/mounted-sources.ts';
import { listMountedSources } from '../files/read-volumes.ts';
import { areInPlace, swap } from '../files/swap.ts';
import { type Folders, findDamage, hasFiles, listSources } from '../files/volume-folders.ts';
import type { Log } from '../log/json-log.ts';
import { type DiskRevision, EMPTY_JOURNAL, filesInPlace, type Journal } from '../state/journal.ts';
import type { SidecarState } from '../state/work.ts';
import type { LiveFollower } from './follow-live.ts';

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
  const journal = withoutDamagedFiles(saved, folders, warn);
  const wanted = filesInPlace(journal);
  if (wanted === null || journal.try !== null || areInPlace(folders, wanted)) return journal;
  swap(folders, wanted);
  // An app that has already started may have read the wrong files. `unsure` makes the next
  // assignment reload it.
  return { ...journal, unsure: journal.booted };
}

function withoutDamagedFiles(
  journal: Journal,
  folders: Folders,
  warn: (message: string) => void,
): Journal {
  const ifIntact = <T extends DiskRevision>(onDisk: T | null, what: string): T | null => {
    const damage = onDisk && findDamage(folders, onDisk);
    if (onDisk === null || damage === null) return onDisk;
    warn(
      `${what}${onDisk.revision === null ? '' : ` (${onDisk.revision})`} are not used: ${damage}`,
    );
    return null;
  };
  const good = ifIntact(journal.good, 'the last good files');
  return { ...journal, good, untold: good && ifIntact(journal.untold, 'the newest files') };
}

/** The kubelet mounts the live sources below `root`. A pod prefers them to the stable copies. */
type LiveSources = Pick<LiveFollower, 'mayStartOn'> & {
  readonly root: string;
  /** If set, no other source is read live. */
  readonly only?: readonly string[];
};

type AwaitFilesOptions = {
  readonly folders: Folders;
  readonly bootstrapRoot: string;
  readonly live: LiveSources | null;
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
  const { folders, bootstrapRoot, live, state: getState, post, log } = options;
  let message = 'waiting for an assignment';
  let loggedAt = Number.NEGATIVE_INFINITY;
  const poll = (): void => {
    const { good: lastGood, refused, try: currentTry } = getState().journal;
    if (lastGood !== null) return;
    if (currentTry === null) {
      try {
        const onDisk = bootstrap(folders, bootstrapRoot, new Date(), live);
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
  live: LiveSources | null = null,
): DiskRevision {
  const volumes = [...folders.values()];
  // The digest covers all of the policy's sources, even those that the app does not mount. The
  // webhook mounts them all below `root`.
  const isInjected = !volumes.every(isByHand);
  const policySources = isInjected ? listMountedSources(root) : [];
  const sources = [...new Set([...listSources(folders), ...policySources])];
  const mounts = sources.flatMap((source) => {
    const mount = chooseMount(source, root, live);
    if (mount !== null || !isRequired(volumes, source)) return mount ?? [];
    // A missing copy looks the same as an empty one. The pod must wait for the operator in both
    // cases.
    throw new Error(`${describeMissingSource(source)}: ${path.join(root, source)} has no files`);
  });
  return swapToMounts(folders, sources, mounts, null, now);
}

/** A pod gets a refused edit only if no stable copy is left, as after an uninstall. */
function chooseMount(source: SourcePath, root: string, live: LiveSources | null): Mount | null {
  const isReadable = live !== null && (live.only?.includes(source) ?? true);
  const mount = isReadable ? readMount(live.root, source) : null;
  if (mount !== null && live?.mayStartOn(source, digestSource(mount.files))) return mount;
  return readMount(root, source) ?? mount;
}
