/**
 * The last step of a message on its way to a person. It names the rollout and what it changes, adds
 * the answer of a failed probe, and shortens digests. No decision depends on the result.
 */

import { MESSAGE_MAX } from '../../crds/kind.ts';
import type { Memory } from '../../crds/memory.ts';
import { isHealthFailure } from '../model/reasons.ts';
import type { Progress } from '../model/situation.ts';
import { findSource, type SourceContent } from '../sources/content.ts';
import { cut, shortenDigests } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';

/** What the status remembers about the last rollout, only for its messages. */
export type RolloutNotes = Pick<Memory, 'summary' | 'failedProbe'>;

const SUMMARY_MAX = 120;
const MAX_LISTED = 2;

/** What a rollout changes: `ConfigMap web-config, default.conf`. Empty if nothing differs. */
export function summarizeChange(
  from: readonly SourceContent[],
  to: readonly SourceContent[],
  releasedWorkloads: readonly string[],
): string {
  const sources = [...to, ...from.filter((it) => !findSource(to, it))].flatMap((source) => {
    const [before, after] = [findSource(from, source), findSource(to, source)];
    if ((before?.digest ?? null) === (after?.digest ?? null)) return [];
    // The reader of a policy may have no right to see even the keys of a Secret.
    const keys = source.kind === 'ConfigMap' && before && after ? changedKeys(before, after) : [];
    return [`${source.kind} ${source.name}`, ...listFirst(keys)].join(', ');
  });
  const templates = releasedWorkloads.map((name) => `the template of ${name}`);
  return cut(listFirst([...sources, ...templates]).join(' and '), SUMMARY_MAX);
}

function changedKeys(before: SourceContent, after: SourceContent): readonly string[] {
  const differing = new Map(before.files.map(({ key, bytes }) => [key, bytes]));
  for (const { key, bytes } of after.files) {
    if (differing.get(key)?.equals(bytes)) differing.delete(key);
    else differing.set(key, bytes);
  }
  return [...differing.keys()];
}

function listFirst(all: readonly string[]): readonly string[] {
  const more = all.length - MAX_LISTED;
  return [...all.toSorted().slice(0, MAX_LISTED), ...(more > 0 ? [`${more} more`] : [])];
}

/** `rollout 3 (ConfigMap web-config, default.conf)`. */
export function nameRollout(rollout: number, summary: string | undefined): string {
  return summary ? `rollout ${rollout} (${oneLine(summary)})` : `rollout ${rollout}`;
}

/** Completes a message. If it begins with `rollout 3`, that gets the summary. */
export function toProse(message: string, progress: Progress, notes: RolloutNotes = {}): string {
  const { rollout, stable, candidate, quarantined, reasons } = progress;
  const failures = reasons.flatMap((it) =>
    isHealthFailure(it.reason) && 'text' in it ? it.text : [],
  );
  const revisions = [stable, candidate, ...quarantined.map(({ revision }) => revision)];
  return shortenDigests(withProbe(shortenDigests(message), failures, notes), revisions).replace(
    new RegExp(`^rollout ${rollout}\\b(?! \\()`),
    () => nameRollout(rollout, notes.summary),
  );
}

/** The policy's message. Additions that do not fit are left out, because its end says what to do. */
export function toStatusProse(message: string, progress: Progress, notes: RolloutNotes): string {
  // The reason `Unclassified` quotes an earlier message, which has its subject already.
  const needsSubject = isAboutRollout(progress) && !/^rollout \d/.test(message);
  const subject = needsSubject ? `rollout ${progress.rollout}: ` : '';
  const fitting = [notes, { ...notes, summary: '' }, {}]
    .map((it) => toProse(subject + message, progress, it))
    .find(({ length }) => length <= MESSAGE_MAX);
  return fitting ?? cut(shortenDigests(message), MESSAGE_MAX);
}

/** The last rollout is under way, or the reasons still report its failure. */
function isAboutRollout({ rollout, candidate, quarantined, reasons }: Progress): boolean {
  if (rollout === 0) return false;
  if (candidate !== null) return true;
  // An undo quarantines the revision of an earlier rollout.
  const failure = quarantined.findLast((it) => it.rollout === rollout && it.reason !== 'Undone');
  if (failure === undefined) return false;
  return reasons.some((it) => it.reason === failure.reason && it.revision === failure.revision);
}

/** The message of a stored failure, with the answer of its probe. */
export function toFailureProse(message: string, notes: RolloutNotes = {}): string {
  return withProbe(shortenDigests(message), [message], notes);
}

/** Adds the probe's answer to the part of a failure that is about its pod. */
function withProbe(
  message: string,
  failures: readonly string[],
  { failedProbe }: RolloutNotes,
): string {
  if (failedProbe === undefined) return message;
  const { pod, kind, answer } = failedProbe;
  const part = failures.flatMap((it) => it.split('; ')).find((it) => it.startsWith(`${pod} `));
  if (part === undefined) return message;
  const probe = `${kind} probe`;
  const detail = part.includes(probe) ? answer : `its ${probe} failed: ${answer}`;
  return message.replace(shortenDigests(part), (it) => `${it} (${detail})`);
}
