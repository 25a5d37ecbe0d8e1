import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Reload } from '../../crds/reload.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { span, table } from './format.ts';

/** A line a rollout, newest first. `TOOK`: from its beginning to its end; so far where it runs. */
export function rollouts(reloads: readonly Reload[], { wide, now }: { readonly wide: boolean; readonly now: number }): string {
  const heads = ['ROLLOUT', 'REVISION', 'OUTCOME', 'TOOK', 'APPLIED', 'AGE', 'WHY'];
  const rows = reloads.toReversed().map(({ metadata, spec, status = {} }) => {
    const { outcome = 'under way', startedAt, finishedAt, podCounts, message = '' } = status;
    return [
      String(spec.rollout),
      spec.revision,
      outcome,
      startedAt ? span((finishedAt ? Date.parse(finishedAt) : now) - Date.parse(startedAt)) : '',
      podCounts ? `${podCounts.applied}/${podCounts.asked}` : '',
      metadata.creationTimestamp ? span(now - Date.parse(metadata.creationTimestamp)) : '',
      why(spec.because, spec.changedBy),
      ...(wide ? [spec.from ?? '', message] : []),
    ];
  });
  return table(wide ? [...heads, 'FROM', 'MESSAGE'] : heads, rows);
}

/** Why a rollout was begun, and who edited what it brings: `the sources changed (edited by helm)`. */
export function why(message: string, changedBy: string | undefined): string {
  return changedBy ? `${message} (edited by ${changedBy})` : message;
}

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
