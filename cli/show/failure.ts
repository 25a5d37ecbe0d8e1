/** Renders the log of a failed app for the terminal. */

import { oneLine } from '../../lib/text/one-line.ts';
import type { ReadExplanation } from '../cluster/failure.ts';

/** Empty if the explanation has quoted the whole log already. */
export function renderLog({ log, why }: ReadExplanation): readonly string[] {
  if (log === null || log.lines.every((line) => why?.includes(oneLine(line)))) return [];
  return [
    '',
    oneLine(`Log of ${log.pod}, container ${log.container}:`),
    ...log.lines.map((line) => `  ${oneLine(line)}`),
  ];
}
