/**
 * Runs the sidecar's real state machine in one simulated pod, with a fake disk and a fake app.
 * Work stays pending until the test calls `finish`, so a test can put an event or a crash between
 * any two steps. A `content` identifies a set of files. Here it is a name such as `r1`.
 */

import type { Ack, Assign } from '../../lib/protocol/protocol.ts';
import { mayStart, resume, type SidecarEvent, step } from '../decide/decide.ts';
import {
  type DiskRevision,
  EMPTY_JOURNAL,
  filesInPlace,
  type Journal,
  toDurable,
} from '../state/journal.ts';
import type { Decision, Effect, SidecarState, Work, WorkResult } from '../state/work.ts';

/** How the app reacts to a reload: it takes the new config, keeps the old one, or exits. */
export type Behaviour = 'takes' | 'keeps' | 'gone';

/** Creates a pod without files. With `watches`, the app reloads whenever its files are swapped. */
export function fakePod(
  behaviour: (content: string) => Behaviour = () => 'takes',
  watches = false,
) {
  let state: SidecarState = { journal: EMPTY_JOURNAL, next: null, ticket: 0 };
  let savedJournal: Journal = EMPTY_JOURNAL;
  /** The content that the app sees on the disk. Like `savedJournal`, it survives a crash. */
  let inPlace: string | null = null;
  let folderInPlace = '';
  /** The content that the app has loaded. Null while the app is down. */
  let running: string | null = null;
  let pending: { readonly ticket: number; readonly work: Work } | null = null;
  let now = 1000;
  let folderCount = 0;
  let stuck = false;
  /** `runningThen` is the content that the app was really running when the ack was sent. */
  const acks: (Ack & { readonly runningThen: string | null })[] = [];
  /** Each reload: `r2 2.1` for attempt 2.1 of r2, and `r1 after r2 2.1` for its rollback. */
  const fires: string[] = [];
  const done: string[] = [];

  const run = (effect: Effect): void => {
    switch (effect.do) {
      case 'work':
        pending = effect;
        return;
      case 'abandon':
        done.push('abandon');
        pending = null;
        return;
      case 'ack':
        acks.push({ ...effect.ack, runningThen: running });
        return;
      case 'hurry':
      case 'collect':
        return;
    }
  };
  const applyDecision = (next: Decision): void => {
    state = next.state;
    savedJournal = structuredClone(toDurable(state.journal));
    for (const effect of next.effects) run(effect);
  };
  /** Like boot.ts, restores the last good files unless a try was in progress. */
  const recoverJournal = (): Journal => {
    const { booted, try: currentTry } = savedJournal;
    const wanted = filesInPlace(savedJournal);
    if (wanted === null || currentTry !== null || inPlace === wanted.content) return savedJournal;
    swapFiles(wanted);
    stuck = false;
    return { ...savedJournal, unsure: booted };
  };
  const swapFiles = ({ content, folders }: DiskRevision, name: string | null = null): void => {
    const to = folders[0]?.name ?? '..boot';
    const isMoved = to !== folderInPlace;
    [inPlace, folderInPlace] = [content, to];
    if (watches && isMoved && running !== null) reloadApp(name);
  };
  /** Makes the app react to the files in place. `name` is the entry for `fires`. */
  const reloadApp = (name: string | null): void => {
    if (name !== null) fires.push(name);
    const reaction = behaviour(inPlace ?? '');
    if (reaction === 'takes') running = inPlace;
    if (reaction === 'gone') running = null;
  };
  const describeFire = ({ content, attempt }: Assign): string =>
    inPlace === content ? `${content} ${attempt}` : `${inPlace} after ${content} ${attempt}`;
  const post = (event: SidecarEvent): void => applyDecision(step(state, event, now++));
  const describeSwap = ({ content }: DiskRevision): string | null => {
    const { try: currentTry } = state.journal;
    if (currentTry === null) return null;
    const { assign } = currentTry;
    return currentTry.step === 'swap'
      ? `${content} ${assign.attempt}`
      : `${content} after ${assign.content} ${assign.attempt}`;
  };
  /** Performs the work on the fake disk and app. */
  const carryOut = (work: Work): WorkResult => {
    done.push(work.kind);
    switch (work.kind) {
      case 'stage': {
        const { assign, reuse } = work;
        const onDisk: DiskRevision = {
          content: assign.content,
          revision: assign.revision,
          files: assign.files,
          folders: [{ volume: 'configmaps/web', name: `..${folderCount++}` }],
        };
        return {
          kind: 'staged',
          onDisk,
          missingFiles: reuse.some(({ content }) => content === assign.content) ? [] : assign.files,
        };
      }
      case 'receive':
        return { kind: 'received' };
      case 'precheck':
        if (watches) return { kind: 'seen', before: null };
        if (running === null) return { kind: 'failed', message: 'no process', appReached: false };
        return {
          kind: 'seen',
          before: {
            pid: 7,
            startTime: '1',
            name: 'app',
            workers: [],
            draining: [],
            sameName: false,
          },
        };
      case 'swap':
        swapFiles(work.to, describeSwap(work.to));
        return { kind: 'swapped' };
      case 'fire':
        if (!watches) reloadApp(describeFire(work.assign));
        return { kind: 'fired', at: now };
      case 'verify':
        if (running === work.onDisk.content && inPlace === work.onDisk.content)
          return { kind: 'proved' };
        if (watches && running === null)
          return { kind: 'failed', message: 'nobody listens', appReached: true, absent: true };
        return {
          kind: 'failed',
          message: running === null ? 'it was gone' : 'it kept its workers',
          appReached: true,
        };
    }
  };

  return {
    post,
    /** Overrides for `assigned`, which select the right handle for this app. */
    handle: watches ? { handle: WATCH } : {},
    acks,
    fires,
    /** Kinds of work that were carried out. */
    done,
    state: () => state,
    journal: () => state.journal,
    inPlace: () => inPlace,
    /** The last swap failed, so the files may differ from what the journal says. */
    isStuck: () => stuck,
    running: () => running,
    pending: () => pending?.work.kind ?? null,
    /** Performs the pending work. With `forcedResult`, skips the work and reports that result. */
    finish(forcedResult?: WorkResult): void {
      if (pending === null) return;
      const { ticket, work } = pending;
      pending = null;
      if (work.kind === 'swap') stuck = forcedResult !== undefined;
      const result = forcedResult ?? carryOut(work);
      post({ kind: 'done', ticket, result });
    },
    /** Performs the pending work, and then simulates a failed write of the journal. */
    finishUnwritten(): void {
      if (pending === null) return;
      const { ticket, work } = pending;
      pending = null;
      post({
        kind: 'unwritable',
        message: 'ENOSPC: no space left on device',
        lost: { kind: 'done', ticket, result: carryOut(work) },
      });
    },
    /** Finishes work until none is pending. */
    settle(): void {
      for (let i = 0; pending !== null && i < 100; i++) this.finish();
    },
    /** Kills the sidecar before or after it performs the pending work, and restarts it. */
    crash(when: 'before' | 'after' = 'before'): void {
      if (pending !== null && when === 'after') carryOut(pending.work);
      pending = null;
      applyDecision(resume(recoverJournal(), now++));
    },
    /** Runs the startup probe, and starts the app if the probe passes. */
    start(): void {
      if (!mayStart(state.journal)) return;
      post({ kind: 'started' });
      running ??= inPlace;
    },
    /**
     * Restarts the app on the files in place. The few milliseconds between a swap and the next step
     * are not simulated, so it does nothing then.
     */
    restartApp(): void {
      const step = state.journal.try?.step;
      if (state.journal.booted && step !== 'fire' && step !== 'back' && step !== 'leave')
        running = inPlace;
    },
    /** Puts an edit of the live sources in place, as a sidecar does that is cut off. */
    copyLive(content: string): void {
      const onDisk = { content, revision: null, files: [], folders: [] };
      swapFiles(onDisk);
      post({ kind: 'copiedLive', onDisk });
    },
    bootstrap(content: string): void {
      if (state.journal.good !== null || state.journal.try !== null) return;
      [inPlace, folderInPlace] = [content, '..boot'];
      post({ kind: 'bootstrapped', onDisk: { content, revision: null, files: [], folders: [] } });
    },
  };
}

export type FakePod = ReturnType<typeof fakePod>;

let sequence = 0;

const WATCH: Assign['handle'] = {
  kind: 'fileWatch',
  verify: { kind: 'http', port: 8080, path: '/version', jsonPath: null, equals: 'Revision' },
};

/** An assignment event with the next epoch. `content` is also the revision's name. */
export function assigned(
  content: string,
  attempt: string,
  overrides: Partial<Assign> = {},
): SidecarEvent {
  const file = {
    source: 'configmaps/web',
    key: 'app.conf',
    sha256: content,
    bytes: 3,
    mode: 0o644,
  } as const;
  const handle = {
    kind: 'signal',
    signal: 'SIGHUP',
    process: 'app',
    container: null,
    verify: { kind: 'workers' },
  } as const;
  const assign: Assign = {
    type: 'assign',
    epoch: [1, ++sequence],
    revision: content,
    content,
    attempt,
    sources: ['configmaps/web'],
    files: [file],
    handle,
    timeoutMs: 3000,
    containerId: null,
    appRuns: true,
    ...overrides,
  };
  return { kind: 'assign', assign };
}

/** A pod whose app has started on `r1`. Its `acks` and `done` are empty. */
export function aRunningPod(behaviour?: (content: string) => Behaviour, watches = false): FakePod {
  const pod = fakePod(behaviour, watches);
  pod.post(assigned('r1', '1.1', pod.handle));
  pod.settle();
  pod.start();
  pod.acks.length = 0;
  pod.done.length = 0;
  return pod;
}
