/**
 * Judges how much an attack on the operator delays the config edits of a neighbour, which is an
 * uninvolved namespace. The control is the same neighbour in a second cluster that is not attacked.
 */

import { median } from '../../../hack/bench/findings.ts';

/**
 * Durations in ms, as `[neighbour, control]`. `edits` is the time until a pod served an edit, and
 * `writes` is the time of plain API writes that do not involve the operator.
 */
export type Round = Record<'edits' | 'writes', readonly [number, number]>;

/** Extra time for the slowest edit, which may hit a garbage collection or a slow etcd write. */
const STALL_MS = 3_000;

/** `broken` has names as in `breaks` of test/known-failures.ts. */
export function judgeDelay(rounds: readonly Round[]) {
  const underAttack = summarize(rounds, 0);
  const control = summarize(rounds, 1);
  // Plain writes show how much the attack slows Kubernetes itself. That delay is not ours.
  const slowdown = Math.max(1, underAttack.writeMs / control.writeMs);
  const broken: string[] = [];
  if (underAttack.medianMs > 2 * control.medianMs * slowdown) broken.push('delay');
  if (underAttack.longestMs > 2 * control.longestMs * slowdown + STALL_MS) broken.push('stall');
  const figures = [
    `a neighbour's ${rounds.length} edits took ${underAttack.medianMs} ms (longest ${underAttack.longestMs} ms)`,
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
