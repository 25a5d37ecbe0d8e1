/** Prints the results of the acts, for this demo and for that of hack/local. */

import { styleText } from 'node:util';
import type { Act, Facts, Promises } from './acts.ts';
import type { LoadReport } from './load.ts';
import { describeAct, say, seconds } from './screen.ts';

/** Prints the closing lines. Returns true if every promise was kept. */
export function reportTotals(
  { requests, failed, lastFailure }: LoadReport,
  broken: readonly string[],
): boolean {
  say(`In all, ${failed} of ${requests} requests failed.`);
  if (failed > 0) say(`The last failure: ${lastFailure}`);
  const allKept = broken.length === 0 && failed === 0;
  say(
    allKept
      ? styleText('green', 'Every promise was kept.')
      : styleText('red', `Broken: ${broken.join('; ') || 'no request fails'}.`),
  );
  return allKept;
}

export function reportEdit(act: Act, facts: Facts): readonly string[] {
  const texts = { story: act.story, result: describeResult(facts), message: facts.message };
  return reportAct(texts, act.promises(facts));
}

/** Prints how an act went, and returns its broken promises. */
export function reportAct(
  texts: Parameters<typeof describeAct>[0],
  promises: Promises,
): readonly string[] {
  const broken = Object.keys(promises).filter((claim) => !promises[claim]);
  for (const text of describeAct(texts, broken)) say(text);
  return broken;
}

/** Such as `10 pods serve v2 after 14.1 s. 0 of 1786 requests failed.` */
function describeResult(facts: Facts): string {
  const serving = [...facts.serving].map(([version, pods]) => `${pods} pods serve ${version}`);
  const hasSucceeded = facts.reload?.status?.outcome === 'Succeeded';
  const time = hasSucceeded ? ` after ${seconds(msUntilLastReload(facts))}` : '';
  return `${serving.join(', ')}${time}. ${facts.failed} of ${facts.requests} requests failed.`;
}

/** Returns the time until the last pod confirmed its reload. */
function msUntilLastReload({ answers, applied }: Facts): number {
  const last = Math.max(...answers.map(({ firedAt, tookMs }) => (firedAt ?? 0) + (tookMs ?? 0)));
  return last - applied.answeredAt;
}
