/** Renders the past rollouts and edits of a policy. */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ObservedEdit } from '../../lib/model/progress.ts';
import { formatTime } from '../../lib/model/words.ts';
import { explain, explainPast, sayExplanation } from '../../lib/policy/explain.ts';
import { describeOrigin } from '../../lib/policy/prose.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { formatDuration, type Row, renderRows, renderTable } from './screen.ts';

/**
 * Renders one line for each rollout, newest first. For an open rollout, `TOOK` is the time so far.
 * `HELM` and `CHANGE` appear only if a rollout has them.
 */
export function renderRollouts(
  reloads: readonly Reload[],
  { wide, now }: { readonly wide: boolean; readonly now: number },
): string {
  const rows = reloads.toReversed().map((reload): Row => {
    const { metadata, spec, status = {} } = reload;
    const { outcome = 'under way', completionTime } = status;
    const startedAt = Date.parse(status.startTime ?? metadata.creationTimestamp ?? '');
    const endMs = completionTime ? Date.parse(completionTime) : now;
    const { helm, summary } = spec;
    const result = { ...explainPast(reload), details: [] };
    // The wide table has the reason for the outcome in MESSAGE.
    const reason = (!wide && hasFailed(status) && result.why) || spec.reason;
    return {
      ROLLOUT: String(spec.rollout),
      STARTED: Number.isNaN(startedAt) ? '' : formatTime(startedAt - (startedAt % 1000)),
      REVISION: spec.revision,
      OUTCOME: status.undoneIn === undefined ? outcome : `Undone in ${status.undoneIn}`,
      TOOK: Number.isNaN(startedAt) ? '' : formatDuration(endMs - startedAt),
      APPLIED: sayApplied(status),
      HELM: helm ? [helm.release, helm.revision].filter(Boolean).join(' ') : '',
      CHANGE: status.change ?? spec.change ?? '',
      MANAGER: spec.changedBy ?? '',
      WHY: summary ? `${summary}: ${reason}` : reason,
      ...(wide && { FROM: spec.from ?? '', MESSAGE: sayExplanation(result, Infinity) }),
    };
  });
  const hidden = ['HELM', 'CHANGE'].filter((head) => rows.every((row) => row[head] === ''));
  return renderRows(rows, hidden);
}

/** An edit that has failed its preflight starts no rollout, so the table has no line for it. */
export function noteHeldEdit(policy: ReloadPolicy): readonly string[] {
  const held = policy.status?.reasons?.filter(({ reason }) => reason === 'PreflightFailed') ?? [];
  if (held.length === 0) return [];
  const { why } = explain({
    ...policy,
    status: { ...policy.status, phase: 'Degraded', reasons: held },
  });
  return [`The latest edit is held, and has no rollout: ${why}`];
}

type ReloadStatus = NonNullable<Reload['status']>;

function hasFailed({ outcome }: ReloadStatus): boolean {
  return outcome === 'RolledBack' || outcome === 'RollbackFailed' || outcome === 'Aborted';
}

/** `podCounts` is from the rollout's end. After a rollback, no pod has the edit any more. */
function sayApplied(status: ReloadStatus): string {
  const { podCounts, pods } = status;
  if (podCounts === undefined) return '';
  if (!hasFailed(status)) return `${podCounts.applied}/${podCounts.assigned}`;
  const named = pods ? pods.applied.length + pods.refused.length + (pods.others ?? 0) : 0;
  return `${Math.max(named, podCounts.assigned)} tried`;
}

/** What a recorded rollout changed, its cause, and its origin. */
export function describeRollout(spec: Reload['spec']): string {
  const cause = withOrigin(spec.reason, spec);
  return spec.summary ? `${oneLine(spec.summary)}: ${cause}` : cause;
}

/** `the sources changed (Helm revision 7 of shop)`. */
export function withOrigin(cause: string, spec: Reload['spec'] | undefined): string {
  const origin = spec && describeOrigin({ spec });
  return origin ? `${cause} (${origin})` : cause;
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
