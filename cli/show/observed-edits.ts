import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { span } from './age.ts';
import { table } from './table.ts';

type Edit = NonNullable<ReloadPolicyStatus['edits']>[number];

/** A line an edit, newest first. `READY`: of the pods that started on it. */
export function observedEdits(edits: readonly Edit[], now: number): string {
  const rows = edits
    .toReversed()
    .map((edit, i) => [
      span(now - Date.parse(edit.at)),
      edit.revision,
      `${edit.ready}/${edit.pods}`,
      edit.wave === undefined ? '' : `wave ${edit.wave}`,
      resultOf(edit, i === 0),
    ]);
  return table(['AGE', 'REVISION', 'READY', 'STOPPED BY', 'WHAT IT DID'], rows);
}

function resultOf({ first, pods, ready, message }: Edit, isPresent: boolean): string {
  if (message !== undefined) return oneLine(message);
  if (pods === 0) return first ? 'no edit: observing began' : 'not known: no pod has started on it';
  if (ready > 0) return 'pods that started on it got Ready';
  return isPresent ? 'its pods are starting' : 'not known: the next edit came before its pods got Ready';
}
