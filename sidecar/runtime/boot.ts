import { bootstrap } from '../files/bootstrap.ts';
import { findDamage, hasFiles } from '../files/placed-files.ts';
import type { Folders } from '../files/volume-folders.ts';
import { EMPTY_JOURNAL, type Journal } from '../state/journal.ts';
import type { Log } from '../log/json-log.ts';
import type { SidecarEvent } from '../decide/decide.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import { areInPlace, swap } from '../files/swap.ts';
import type { SidecarState } from '../state/work.ts';

/** An assignment is waited for this long, before the bootstrap volume is taken. */
export const TIMEOUT_MS = 3000;
const RETRY_MS = 1000;
const LOG_EVERY_MS = 60_000;

/** What of the journal agrees with the disk. The last good is put in place where nothing was under way; `say` hears why it is none any more. */
export function recover(read: Journal | null, folders: Folders, warn: (because: string) => void): Journal {
  // Files without a journal: something ran here before, so the app may run, too.
  if (read === null) return { ...EMPTY_JOURNAL, booted: hasFiles(folders) };
  // A journal without files: they were in memory, and ended with the pod's sandbox, and so did the app.
  if (!hasFiles(folders)) return { ...EMPTY_JOURNAL, epoch: read.epoch, fired: read.fired };
  if (read.good === null) return read;
  const damage = findDamage(folders, read.good);
  if (damage !== null) {
    warn(`the last good files${read.good.revision === null ? '' : ` (${read.good.revision})`} are not used: ${damage}`);
    return { ...read, good: null };
  }
  if (read.try !== null || areInPlace(folders, read.good)) return read;
  swap(folders, read.good);
  return { ...read, unsure: read.booted };
}

export type Waiting = {
  readonly folders: Folders;
  readonly bootstrapRoot: string;
  readonly pod: () => SidecarState;
  readonly post: (event: SidecarEvent) => void;
  readonly log: Log;
};

/** Without a last good: an assignment within 3 s, else the bootstrap volume, else the pod is held until one of them comes. `because` says what for. */
export function awaitFiles({ folders, bootstrapRoot, pod, post, log }: Waiting): { because(): string } {
  let because = 'waiting for an assignment';
  let loggedAt = Number.NEGATIVE_INFINITY;
  const poll = (): void => {
    const { good, refused, try: t } = pod().journal;
    if (good !== null) return;
    if (t === null) {
      try {
        const placed = bootstrap(folders, bootstrapRoot, new Date());
        log('info', 'took the bootstrap volume: no assignment came', { files: placed.files.length });
        return post({ kind: 'bootstrapped', placed });
      } catch (error) {
        because = `${errorSummary(error)}, and ${refused === null ? 'the operator has assigned none' : `${refused.revision} was refused: ${refused.because}`}`;
      }
    }
    if (performance.now() - loggedAt >= LOG_EVERY_MS) {
      loggedAt = performance.now();
      log('warn', `the pod is held: ${because}`, { event: 'Held' });
    }
    setTimeout(poll, RETRY_MS);
  };
  if (pod().journal.good === null) setTimeout(poll, TIMEOUT_MS);
  return { because: () => because };
}
