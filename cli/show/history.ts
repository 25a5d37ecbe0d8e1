/** Renders the past rollouts and edits of a policy, and audits their records. */

import type { Reload, ReloadStatus } from '../../crds/reload.ts';
import { sealOf } from '../../lib/policy/policy-reloads.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { formatDuration, renderTable } from './screen.ts';
import type { ObservedEdit } from '../../lib/model/progress.ts';
import { shortenDigests } from '../../lib/text/cut.ts';

/** Renders one line for each rollout, newest first. For an open rollout, `TOOK` is the time so far. */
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

/** For a policy with `mode: Observe`: one line for each edit, newest first. `READY` counts the pods that started on that edit. */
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

// `kubectl reload history --audit`. When a rollout ends, the operator seals its Reload: it stores a digest of the Reload, and the digest
// of the Reload before it (`previous`). This chain shows whether a Reload was later changed or deleted.

/** Sealed: the Reload matches its digest. Changed: the Reload does not match, or its digest was removed. Open: the rollout has not ended. */
type Seal = 'Sealed' | 'Changed' | 'Open';

export type AuditRecord = Pick<Reload['spec'], 'revision' | 'from' | 'changedBy' | 'reason'> &
  Pick<
    ReloadStatus,
    | 'startTime'
    | 'completionTime'
    | 'outcome'
    | 'podCounts'
    | 'pods'
    | 'actions'
    | 'historyLimit'
    | 'digest'
    | 'previous'
  > & {
    readonly rollout: number;
    /** The message with which the rollout ended. */
    readonly ended?: string | undefined;
    readonly approvals: readonly {
      readonly wave: number;
      readonly by: string;
      readonly openTime: string;
    }[];
    readonly seal: Seal;
  };

export type Audit = {
  readonly records: readonly AuditRecord[];
  readonly problems: readonly string[];
};

/** Finds changed and deleted Reloads of one policy. `reloads` is oldest first. `limit` is the policy's revisionHistoryLimit. */
export function auditReloads(
  reloads: readonly Reload[],
  limit: number,
  lastEndedRollout: number,
): Audit {
  const records = reloads.map(toAuditRecord);
  const describeMissing = (numbers: readonly number[]) =>
    numbers
      .filter((number) => !isRemovedByLimit(number, records, limit))
      .map(
        (number) =>
          `rollout ${number}: its record is missing, and revisionHistoryLimit ${limit} would have kept it`,
      );
  const problems = records.flatMap((record, index) => {
    const { rollout, seal, previous } = record;
    const changed =
      seal === 'Changed' ? [`rollout ${rollout}: its record was changed after its end`] : [];
    const before = records[index - 1];
    // With `previous`, the oldest record proves that there was one before it.
    if (before === undefined)
      return [...describeMissing(previous === undefined ? [] : [rollout - 1]), ...changed];
    const missing = describeMissing(numbersBetween(before.rollout, rollout));
    const isDirectSuccessor = before.rollout === rollout - 1 && seal !== 'Open';
    const brokenChain =
      isDirectSuccessor && previous !== before.digest
        ? [
            `rollout ${before.rollout}: its record is not the one that rollout ${rollout} came after`,
          ]
        : [];
    return [...missing, ...brokenChain, ...changed];
  });
  // Only the policy's status reveals that the newest Reloads are missing.
  const newest = records.at(-1)?.rollout ?? Math.max(0, lastEndedRollout - 1);
  return {
    records,
    problems: [...problems, ...describeMissing(numbersBetween(newest, lastEndedRollout + 1))],
  };
}

function toAuditRecord(reload: Reload): AuditRecord {
  const { spec, status = {} } = reload;
  const { revision, from, changedBy, reason, rollout } = spec;
  const {
    startTime,
    completionTime,
    outcome,
    podCounts,
    pods,
    actions,
    historyLimit,
    digest,
    previous,
    waves = [],
  } = status;
  const approvals = waves.flatMap(({ approvedBy, openTime }, index) =>
    approvedBy === undefined ? [] : [{ wave: index + 1, by: approvedBy, openTime }],
  );
  const cause = { rollout, revision, from, changedBy, reason };
  const result = {
    startTime,
    completionTime,
    outcome,
    ended: status.message,
    approvals,
    actions,
    podCounts,
    pods,
  };
  return { ...cause, ...result, historyLimit, digest, previous, seal: checkSeal(reload, status) };
}

function checkSeal(reload: Reload, status: ReloadStatus): Seal {
  if (status.outcome === undefined && status.digest === undefined) return 'Open';
  return sealOf(reload, status) === status.digest ? 'Sealed' : 'Changed';
}

/** The whole numbers between `a` and `b`, without these two, and at most `MAX_MISSING`. */
function numbersBetween(a: number, b: number): readonly number[] {
  return Array.from(
    { length: Math.min(MAX_MISSING, Math.max(0, b - a - 1)) },
    (_, index) => a + 1 + index,
  );
}
const MAX_MISSING = 100;

/**
 * Whether `revisionHistoryLimit` explains a missing Reload. The limit applies to each outcome: with
 * a limit of 3, the operator keeps 3 Succeeded Reloads, 3 RolledBack ones, and so on. The outcome
 * of the missing Reload is unknown, so 3 newer Reloads of any one outcome explain it. If the limit
 * has changed since, the lowest value applies, because raising it restores nothing.
 */
function isRemovedByLimit(number: number, records: readonly AuditRecord[], limit: number): boolean {
  const newer = records.filter(({ rollout, outcome }) => rollout > number && outcome !== undefined);
  const lowest = newer.reduce(
    (least, { historyLimit = limit }) => Math.min(least, historyLimit),
    limit,
  );
  return (
    lowest === 0 ||
    [...Map.groupBy(newer, ({ outcome }) => outcome).values()].some(
      ({ length }) => length >= lowest,
    )
  );
}

/** Renders one line for each rollout, newest first. */
export function auditTable(records: readonly AuditRecord[]): string {
  const heads = [
    'ROLLOUT',
    'REVISION',
    'CHANGED BY',
    'APPROVED BY',
    'PODS',
    'ENDED',
    'OUTCOME',
    'RECORD',
  ];
  return renderTable(heads, records.toReversed().map(toAuditRow));
}

function toAuditRow(record: AuditRecord): string[] {
  const { approvals, pods } = record;
  const approvers = [...new Set(approvals.map(({ by }) => by))].join(', ');
  const podCount =
    pods === undefined
      ? ''
      : String(pods.applied.length + pods.refused.length + (pods.others ?? 0));
  return [
    String(record.rollout),
    record.revision,
    record.changedBy ?? '',
    approvers,
    podCount,
    record.completionTime ?? '',
    record.outcome ?? 'under way',
    record.seal,
  ];
}
