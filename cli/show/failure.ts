/** Renders a failure for the terminal: the app's log, and what to do next. */

import { oneLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import type { Failure } from '../cluster/failure.ts';

/**
 * The lines that follow the state of a policy. They are not cut, so that a command can be copied.
 */
export function renderFailure(failure: Failure | null): readonly string[] {
  if (failure === null) return [];
  const mount = failure.mountError === null ? [] : ['', oneLine(failure.mountError)];
  return [...mount, ...renderLog(failure.log), '', `Next step: ${oneLine(failure.nextStep)}`];
}

function renderLog(log: Failure['log']): readonly string[] {
  if (log instanceof Problem) return ['', `The app's log is not shown: ${oneLine(log.message)}`];
  if (log === null || log.lines.length === 0) return [];
  return [
    '',
    oneLine(`Log of ${log.pod}, container ${log.container}:`),
    ...log.lines.map((line) => `  ${oneLine(line)}`),
  ];
}
