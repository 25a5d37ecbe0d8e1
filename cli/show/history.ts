import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Reload } from '../../crds/reload.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { formatDuration, renderTable } from './format.ts';

/** Renders one line for each rollout, newest first. For an open rollout, `TOOK` is the time so far. */
export function renderRollouts(reloads: readonly Reload[], { wide, now }: { readonly wide: boolean; readonly now: number }): string {
  const heads = ['ROLLOUT', 'REVISION', 'OUTCOME', 'TOOK', 'APPLIED', 'AGE', 'WHY'];
  const rows = reloads.toReversed().map(({ metadata, spec, status = {} }) => {
    const { outcome = 'under way', startedAt, finishedAt, podCounts, message = '' } = status;
    return [
      String(spec.rollout),
      spec.revision,
      outcome,
      startedAt ? formatDuration((finishedAt ? Date.parse(finishedAt) : now) - Date.parse(startedAt)) : '',
      podCounts ? `${podCounts.applied}/${podCounts.asked}` : '',
      metadata.creationTimestamp ? formatDuration(now - Date.parse(metadata.creationTimestamp)) : '',
      withEditor(spec.because, spec.changedBy),
      ...(wide ? [spec.from ?? '', message] : []),
    ];
  });
  return renderTable(wide ? [...heads, 'FROM', 'MESSAGE'] : heads, rows);
}

/** Adds the editor to the cause of a rollout: `the sources changed (edited by helm)`. */
export function withEditor(message: string, changedBy: string | undefined): string {
  return changedBy ? `${message} (edited by ${changedBy})` : message;
}

type Edit = NonNullable<ReloadPolicyStatus['edits']>[number];

/** Renders one line for each edit, newest first. `READY` counts the pods that started on that edit. */
export function renderObservedEdits(edits: readonly Edit[], now: number): string {
  const rows = edits
    .toReversed()
    .map((edit, i) => [
      formatDuration(now - Date.parse(edit.at)),
      edit.revision,
      `${edit.ready}/${edit.pods}`,
      edit.wave === undefined ? '' : `wave ${edit.wave}`,
      describeResult(edit, i === 0),
    ]);
  return renderTable(['AGE', 'REVISION', 'READY', 'STOPPED BY', 'WHAT IT DID'], rows);
}

function describeResult({ first, pods, ready, message }: Edit, isNewest: boolean): string {
  if (message !== undefined) return oneLine(message);
  if (pods === 0) return first ? 'no edit: observing began' : 'not known: no pod has started on it';
  if (ready > 0) return 'pods that started on it got Ready';
  return isNewest ? 'its pods are starting' : 'not known: the next edit came before its pods got Ready';
}
