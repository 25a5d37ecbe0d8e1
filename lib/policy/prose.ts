/**
 * The last step of a message on its way to a person. It names the rollout and what it changes, adds
 * the answer of a failed probe, and shortens digests. No decision depends on the result.
 */

import { LISTED_MESSAGE_MAX } from '../../crds/kind.ts';
import type { Memory } from '../../crds/memory.ts';
import type { Reload } from '../../crds/reload.ts';
import { isHealthFailure } from '../model/reasons.ts';
import type { Progress } from '../model/situation.ts';
import { findSource, type SourceContent } from '../sources/content.ts';
import { cut, shortenDigests } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';

/** What the status remembers about the last rollout, only for its messages. */
type RolloutNotes = Pick<Memory, 'failedProbe'>;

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

/**
 * Where a change comes from, as far as its objects tell: `Helm revision 7 of shop`, or
 * `change 3f2a9c1, by argocd-controller`. A field manager is a tool, and never a person.
 */
export function describeOrigin({ spec, status }: Pick<Reload, 'spec' | 'status'>): string {
  const { helm, changedBy } = spec;
  const change = status?.change ?? spec.change;
  const parts = [
    helm && `Helm ${helm.revision ? `revision ${helm.revision} of` : 'release'} ${helm.release}`,
    change && `change ${change}`,
    changedBy && !(helm && changedBy === 'helm') && `by ${changedBy}`,
  ];
  return oneLine(parts.filter(Boolean).join(', '));
}

/** Shortens digests. While the reasons report unhealthy pods, it adds the probe's answer. */
export function toProse(message: string, progress: Progress, notes: RolloutNotes = {}): string {
  const { stable, candidate, quarantined, reasons, podFailures } = progress;
  const reportsPods = reasons.some(({ reason }) => isHealthFailure(reason));
  const prose = reportsPods ? toFailureProse(message, podFailures, notes) : message;
  return shortenDigests(prose, [stable, candidate, ...quarantined.map(({ revision }) => revision)]);
}

/**
 * Adds the probe's answer where the message quotes the failure of that pod. The planner cannot do
 * this, because the answer is looked up after the failure. For example:
 * `web-1 is not Ready (its startup probe failed: GET / answered 503); web-2 is not Ready`.
 */
export function toFailureProse(
  message: string,
  podFailures: Progress['podFailures'],
  { failedProbe }: RolloutNotes = {},
): string {
  const prose = shortenDigests(message);
  const failure = podFailures.find(({ pod }) => pod === failedProbe?.pod);
  if (failedProbe === undefined || failure === undefined) return prose;
  const { kind, answer } = failedProbe;
  const detail = failure.probe === kind ? answer : `its ${kind} probe failed: ${answer}`;
  const whole = shortenDigests(failure.message);
  // The quarantine keeps only the beginning of a long message.
  const quoted = prose.includes(whole) ? whole : cut(whole, LISTED_MESSAGE_MAX);
  return prose.replace(quoted, () => `${quoted} (${detail})`);
}
