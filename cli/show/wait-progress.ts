/** Shows what a command is waiting for. */

import { oneLine } from '../../lib/text/one-line.ts';
import type { WorkloadProgress } from '../cluster/release.ts';
import { createRedrawer, type Piece, progressBar, renderTree, type Screen } from './screen.ts';

export type ProgressView = {
  readonly show: (pending: readonly WorkloadProgress[]) => void;
  /** Makes room for the result. */
  readonly clear: () => void;
};

/** A terminal is redrawn. Any other screen gets a line for each change, such as `[41s] web: …`. */
export function createProgressView(
  screen: Screen | undefined,
  now = () => performance.now(),
): ProgressView {
  if (screen === undefined) return { show: () => {}, clear: () => {} };
  const startedAt = now();
  const sayElapsed = () => `[${Math.floor((now() - startedAt) / 1000)}s]`;

  // A terminal without a size has 0 rows.
  if (!screen.rows) {
    let before: readonly string[] = [];
    const show: ProgressView['show'] = (pending) => {
      const lines = pending.map(({ name, progress }) => `${name}: ${oneLine(progress.message)}`);
      for (const line of lines)
        if (!before.includes(line)) screen.write(`${sayElapsed()} ${line}\n`);
      before = lines;
    };
    return { show, clear: () => {} };
  }

  const draw = createRedrawer(screen.write, screen.rows);
  const render = (it: WorkloadProgress) =>
    renderTree(
      { line: [`${sayElapsed()} ${it.name}`, ...renderPods(it)], message: it.progress.message },
      screen,
    );
  return { show: (pending) => draw(pending.map(render).join('')), clear: () => draw('') };
}

/** Outside of a rollout, the counts are about stable, and not about the edit. */
function renderPods({ policy, progress }: WorkloadProgress): readonly Piece[] {
  const { pods, candidateRevision, sourceRevision } = policy?.status ?? {};
  const isRollingOut = candidateRevision !== undefined && candidateRevision === sourceRevision;
  if (pods === undefined || progress.kind === 'unseen' || !isRollingOut) return [];
  return ['  ', ...progressBar(pods.applied, pods.managed), ' pods have the edit'];
}

/** A shorter wait is not worth a line. */
const SLOW_MS = 3000;
const REPEAT_MS = 15_000;

/** Call a method at each poll. An unchanged line is repeated, so a long bake is not silent. */
export type WaitLog = {
  readonly say: (line: string) => void;
  /** For a wait that usually ends at once. */
  readonly sayIfSlow: (line: string) => void;
};

export function createWaitLog(screen: Screen | undefined, now = () => performance.now()): WaitLog {
  let current = { line: '', since: 0, dueAt: 0 };
  const sayAfter = (delayMs: number) => (line: string) => {
    const time = now();
    if (line !== current.line) current = { line, since: time, dueAt: time + delayMs };
    if (time < current.dueAt) return;
    const seconds = Math.floor((time - current.since) / 1000);
    screen?.write(seconds === 0 ? `${line}\n` : `${line} (for ${seconds}s)\n`);
    current.dueAt = time + REPEAT_MS;
  };
  return { say: sayAfter(0), sayIfSlow: sayAfter(SLOW_MS) };
}
