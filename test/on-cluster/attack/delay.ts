/** Judges how much an attack delays the edits of a neighbour. */

import { median } from '../../../hack/bench/findings.ts';

/** Pairs of durations in ms: the neighbour's and the control's. */
export type Round = Record<'edits' | 'writes', readonly [number, number]>;

/** One edit may meet a garbage collection, or a slow write of etcd. */
const STALL_MS = 3_000;

/** `broken` has names as in `breaks` of test/known-failures.ts. */
export function judgeDelay(rounds: readonly Round[]) {
  const here = summarize(rounds, 0);
  const control = summarize(rounds, 1);
  // Plain writes show how much the attack slows Kubernetes itself. That delay is not ours.
  const slowdown = Math.max(1, here.writeMs / control.writeMs);
  const broken: string[] = [];
  if (here.medianMs > 2 * control.medianMs * slowdown) broken.push('delay');
  if (here.longestMs > 2 * control.longestMs * slowdown + STALL_MS) broken.push('stall');
  const figures = [
    `a neighbour's ${rounds.length} edits took ${here.medianMs} ms (longest ${here.longestMs} ms)`,
    `those of the control took ${control.medianMs} ms (longest ${control.longestMs} ms)`,
    `the API server alone was ${slowdown.toFixed(2)} times slower`,
  ].join('; ');
  return { broken, figures };
}

function summarize(rounds: readonly Round[], side: 0 | 1) {
  const editsMs = rounds.map(({ edits }) => edits[side]);
  return {
    medianMs: Math.round(median(editsMs)),
    longestMs: Math.round(Math.max(...editsMs)),
    writeMs: median(rounds.map(({ writes }) => writes[side])),
  };
}
