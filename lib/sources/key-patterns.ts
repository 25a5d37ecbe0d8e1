/** Matches keys against `handle.restartOn`. */

import type { RestartOn } from '../../crds/handles/handle.ts';
import type { SourceKey } from '../model/file-names.ts';

/** Compiles a pattern with at most one `*`, such as `listen.*`. */
export function compilePattern(pattern: string): (key: string) => boolean {
  const [before = '', after] = pattern.split('*');
  if (after === undefined) return (key) => key === pattern;
  return (key) =>
    key.length >= before.length + after.length && key.startsWith(before) && key.endsWith(after);
}

/** Whether an edit of this file replaces the pods. */
export function matchesRestartOn(
  restartOn: RestartOn | undefined,
  { kind, name, key }: SourceKey,
): boolean {
  const { keys = [], sources = [] } = restartOn ?? {};
  return sources.includes(`${kind}/${name}`) || keys.some((it) => compilePattern(it)(key));
}
