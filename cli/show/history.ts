/** Renders the past rollouts and edits of a policy. */

import type { Reload } from '../../crds/reload.ts';
import type { ObservedEdit } from '../../lib/model/progress.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { formatDuration, renderTable } from './screen.ts';

/**
 * Renders one line for each rollout, newest first. For an open rollout, `TOOK` is the time so far.
 */
export function renderRollouts(
  reloads: readonly Reload[],
  { wide, now }: { readonly wide: boolean; readonly now: number },
): string {
  const heads = ['ROLLOUT', 'REVISION', 'OUTCOME', 'TOOK', 'APPLIED', 'AGE', 'WHY'];
  const rows = reloads.toReversed().map(({ metadata, spec, status = {} }) => {
    const { outcome = 'under way', startTime, completionTime, podCounts, message = '' } = status;
    const endMs = completionTime ? Date.parse(completionTime) : now;
    return [
      String(spec.rollout),
      spec.revision,
      status.undoneIn === undefined ? outcome : `Undone in ${status.undoneIn}`,
      startTime ? formatDuration(endMs - Date.parse(startTime)) : '',
      podCounts ? `${podCounts.applied}/${podCounts.assigned}` : '',
      metadata.creationTimestamp
        ? formatDuration(now - Date.parse(metadata.creationTimestamp))
        : '',
      describeRollout(spec),
      ...(wide ? [spec.from ?? '', message] : []),
    ];
  });
  return renderTable(wide ? [...heads, 'FROM', 'MESSAGE'] : heads, rows);
}

/** What a recorded rollout changed, and its cause. */
export function describeRollout({ reason, changedBy, summary }: Reload['spec']): string {
  const cause = withEditor(reason, changedBy);
  return summary ? `${oneLine(summary)}: ${cause}` : cause;
}

/** Adds the editor to the cause of a rollout: `the sources changed (edited by helm)`. */
export function withEditor(message: string, changedBy: string | undefined): string {
  return changedBy ? `${message} (edited by ${changedBy})` : message;
}

/**
 * For a policy with `mode: Observe`: one line for each edit, newest first. `READY` counts the pods
 * that started on that edit.
 */
export function renderObservedEdits(edits: readonly ObservedEdit[], now: number): string {
  const rows = edits.toReversed().map((edit, i) => {
    const stoppedBy = edit.wave === null ? '' : `wave ${edit.wave}`;
    return [
      formatDuration(now - edit.at),
      edit.revision,
      `${edit.ready}/${edit.pods}`,
      stoppedBy,
      describeResult(edit, i === 0),
    ];
  });
  return renderTable(['AGE', 'REVISION', 'READY', 'STOPPED BY', 'WHAT IT DID'], rows);
}

function describeResult(
  { isFirst, pods, ready, message }: ObservedEdit,
  isNewest: boolean,
): string {
  if (message !== null) return shortenDigests(oneLine(message));
  if (pods === 0)
    return isFirst ? 'no edit: observing began' : 'not known: no pod has started on it';
  if (ready > 0) return 'pods that started on it became Ready';
  return isNewest
    ? 'its pods are starting'
    : 'not known: the next edit came before its pods became Ready';
}
