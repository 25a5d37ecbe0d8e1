/**
 * Fakes the I/O of a sidecar in the simulation (see sidecar.ts): staging, receiving and swapping
 * files, telling the app to reload (`fire`), and verifying the reload. The sidecar's real decision
 * logic requests each piece of work, and gets its result.
 */

import type { Assign } from '../../../lib/protocol/protocol.ts';
import type { DiskRevision } from '../../../sidecar/state/journal.ts';
import type { Work, WorkResult } from '../../../sidecar/state/work.ts';
import { beginLoading } from './kubelet.ts';
import { isAnswering, type Pod, tell } from './pod.ts';
import type { Sidecar } from './sidecar.ts';
import type { Context } from './world.ts';

const RECEIVE_TIMEOUT_MS = 30_000;
/** An app accepts a `poison` config, and stops being Ready this much later. */
const POISON_MS = 4_000;

/** The earliest time at which the work in progress can continue. Null if there is no work. */
export function workDue(context: Context, { sidecar, app }: Pod): number | null {
  const pending = sidecar?.inFlight;
  if (!pending) return null;
  const { work, since, answer } = pending;
  switch (work.kind) {
    case 'stage':
    case 'precheck':
    case 'swap':
      return since;
    case 'receive':
      return since + RECEIVE_TIMEOUT_MS;
    case 'fire':
      return answer === 'hangs' ? since + Math.max(0, work.timeoutMs) : since;
    case 'verify':
      return isProved(context, app, work) ? since : since + Math.max(0, work.timeoutMs);
  }
}

/** Performs the work in progress, and returns its result. Null if it has not finished yet. */
export function resultOf(context: Context, pod: Pod): WorkResult | null {
  const pending = pod.sidecar?.inFlight;
  const due = workDue(context, pod);
  if (!pending || due === null || context.time.now() < due) return null;
  const { disk, app } = pod;
  const work = pending.work;
  if ('assign' in work) disk.assign = work.assign;
  switch (work.kind) {
    case 'stage': {
      const { content, revision, files } = work.assign;
      const isOnDisk = work.reuse.some((onDisk) => onDisk.content === content);
      const onDisk: DiskRevision = {
        content,
        revision,
        files,
        folders: [{ volume: 'configmaps/web', name: `..${disk.staged++}` }],
      };
      return { kind: 'staged', onDisk, missingFiles: isOnDisk ? [] : files };
    }
    case 'receive':
      return { kind: 'failed', message: 'its files did not arrive within 30s', appReached: false };
    case 'precheck':
      if (!app.alive && !isWatching(pod)) return NO_PROCESS;
      if (!app.hasHandler && !isWatching(pod)) return NO_HANDLER;
      return { kind: 'seen', before: null };
    case 'swap':
      move(context, pod, work.to);
      return { kind: 'swapped' };
    case 'fire':
      if (isWatching(pod)) return { kind: 'fired', at: context.time.now() };
      return fire(context, pod, pending);
    case 'verify': {
      if (work.resumed && disk.inPlace !== work.onDisk.content)
        return { kind: 'failed', message: 'its files are not in place', appReached: false };
      if (isProved(context, app, work)) return { kind: 'proved' };
      if (!app.alive && isWatching(pod))
        return { kind: 'failed', message: 'nobody listens', appReached: true, absent: true };
      return { kind: 'failed', message: 'nginx kept its workers', appReached: true };
    }
  }
}

function fire(
  context: Context,
  pod: Pod,
  pending: NonNullable<Sidecar['inFlight']>,
): WorkResult | null {
  const { app } = pod;
  if (pending.work.kind !== 'fire') return null;
  const { assign } = pending.work;
  const hasVerify = assign.handle.verify !== null;
  if (pending.answer === null) {
    if (!app.alive) return NO_PROCESS;
    pending.answer = reloadApp(context, pod, assign);
  }
  if (hasVerify || pending.answer === 'takes') return { kind: 'fired', at: context.time.now() };
  if (
    pending.answer === 'hangs' &&
    app.alive &&
    context.time.now() < pending.since + pending.work.timeoutMs
  )
    return null;
  return { kind: 'failed', message: 'HTTP 500', appReached: true };
}

/** Makes the app read the files that are in place, and returns its response. */
function reloadApp(context: Context, pod: Pod, assign: Assign): ReturnType<typeof tell> {
  const { disk, app, uid } = pod;
  const text = context.textOf(disk.inPlace);
  context.promises.onAppReload(pod, assign, disk.inPlace ?? '');
  const wasAnswering = isAnswering(app);
  const answer = tell(app, text, `${uid} ${text} ${assign.attempt}`);
  if (answer === 'takes') beginLoading(context, pod, wasAnswering);
  if (text.startsWith('poison'))
    context.time.after(POISON_MS, () => {
      if (app.runs === text) app.poisoned = true;
    });
  return answer;
}

/** Puts a revision in place. A running app that watches its files reloads at once. */
export function move(context: Context, pod: Pod, { content, folders }: DiskRevision): void {
  const { disk, app } = pod;
  const folder = folders[0]?.name ?? '';
  const isMoved = disk.folder !== folder;
  disk.inPlace = content;
  disk.folder = folder;
  if (isMoved && app.alive && disk.assign?.handle.kind === 'fileWatch')
    reloadApp(context, pod, disk.assign);
}

function isWatching({ disk }: Pod): boolean {
  return disk.assign?.handle.kind === 'fileWatch';
}

function isProved(
  context: Context,
  app: Pod['app'],
  { onDisk }: Extract<Work, { kind: 'verify' }>,
): boolean {
  return app.alive && app.loading === null && app.runs === context.textOf(onDisk.content);
}

const NO_PROCESS: WorkResult = {
  kind: 'failed',
  message: 'no process nginx',
  appReached: false,
  absent: true,
};

const NO_HANDLER: WorkResult = {
  kind: 'failed',
  message: 'nginx has no handler for SIGHUP',
  appReached: false,
  obstacle: 'Uncaught',
};
