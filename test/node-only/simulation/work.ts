import type { DiskRevision } from '../../../sidecar/state/journal.ts';
import type { Assign } from '../../../lib/protocol/protocol.ts';
import type { WorkResult, Work } from '../../../sidecar/state/work.ts';
import { type Pod, tell } from './pod.ts';
import type { Sidecar } from './sidecar.ts';
import type { Context } from './world.ts';

const SILENCE_MS = 30_000;
const POISON_MS = 4_000;

/** When the work in flight can go on at the earliest; null where only somebody else can end it. */
export function workDue(context: Context, { sidecar, app }: Pod): number | null {
  const flight = sidecar?.inFlight;
  if (!flight) return null;
  const { work: each, since, answer } = flight;
  switch (each.kind) {
    case 'stage':
    case 'precheck':
    case 'swap':
      return since;
    case 'receive':
      return since + SILENCE_MS;
    case 'fire':
      return answer === 'hangs' ? since + Math.max(0, each.timeoutMs) : since;
    case 'verify':
      return isProved(context, app, each) ? since : since + Math.max(0, each.timeoutMs);
  }
}

/** Null: not yet. */
export function resultOf(context: Context, pod: Pod): WorkResult | null {
  const flight = pod.sidecar?.inFlight;
  const due = workDue(context, pod);
  if (!flight || due === null || context.time.now() < due) return null;
  const { disk, app } = pod;
  const each = flight.work;
  if ('assign' in each) disk.assign = each.assign;
  switch (each.kind) {
    case 'stage': {
      const { content, revision, files } = each.assign;
      const isHere = each.reuse.some((onDisk) => onDisk.content === content);
      const onDisk: DiskRevision = {
        content,
        revision,
        files,
        folders: [{ volume: 'configmaps/web', name: `..${disk.staged++}` }],
      };
      return { kind: 'staged', onDisk, missingFiles: isHere ? [] : files };
    }
    case 'receive':
      return { kind: 'failed', message: 'its files did not arrive within 30s', appReached: false };
    case 'precheck':
      if (!app.alive && !isWatching(pod)) return NOBODY;
      return { kind: 'seen', before: null };
    case 'swap':
      move(context, pod, each.to);
      return { kind: 'swapped' };
    case 'fire':
      if (isWatching(pod)) return { kind: 'fired', at: context.time.now() };
      return fire(context, pod, flight);
    case 'verify': {
      if (each.resumed && disk.inPlace !== each.onDisk.content)
        return { kind: 'failed', message: 'its files are not in place', appReached: false };
      if (isProved(context, app, each)) return { kind: 'proved' };
      if (!app.alive && isWatching(pod))
        return { kind: 'failed', message: 'nobody listens', appReached: true, absent: true };
      return { kind: 'failed', message: 'nginx kept its workers', appReached: true };
    }
  }
}

function fire(
  context: Context,
  pod: Pod,
  flight: NonNullable<Sidecar['inFlight']>,
): WorkResult | null {
  const { app } = pod;
  if (flight.work.kind !== 'fire') return null;
  const { assign } = flight.work;
  const isChecked = assign.handle.verify !== null;
  if (flight.answer === null) {
    if (!app.alive) return NOBODY;
    flight.answer = told(context, pod, assign);
  }
  if (isChecked || flight.answer === 'takes') return { kind: 'fired', at: context.time.now() };
  if (
    flight.answer === 'hangs' &&
    app.alive &&
    context.time.now() < flight.since + flight.work.timeoutMs
  )
    return null;
  return { kind: 'failed', message: 'HTTP 500', appReached: true };
}

/** The app gets to know what is in place. */
function told(context: Context, pod: Pod, assign: Assign): ReturnType<typeof tell> {
  const { disk, app, uid } = pod;
  const text = context.textOf(disk.inPlace);
  context.promises.told(pod, assign, disk.inPlace ?? '');
  const answer = tell(app, text, `${uid} ${text} ${assign.attempt}`);
  if (text.startsWith('poison'))
    context.time.after(POISON_MS, () => {
      if (app.runs === text) app.poisoned = true;
    });
  return answer;
}

/** An app that watches its files is told by what moves them, if it runs. */
export function move(context: Context, pod: Pod, { content, folders }: DiskRevision): void {
  const { disk, app } = pod;
  const folder = folders[0]?.name ?? '';
  const isMoved = disk.folder !== folder;
  disk.inPlace = content;
  disk.folder = folder;
  if (isMoved && app.alive && disk.assign?.handle.kind === 'fileWatch')
    told(context, pod, disk.assign);
}

function isWatching({ disk }: Pod): boolean {
  return disk.assign?.handle.kind === 'fileWatch';
}

function isProved(
  context: Context,
  app: Pod['app'],
  { onDisk }: Extract<Work, { kind: 'verify' }>,
): boolean {
  return app.alive && app.runs === context.textOf(onDisk.content);
}

const NOBODY: WorkResult = {
  kind: 'failed',
  message: 'no process nginx',
  appReached: false,
  absent: true,
};
