/**
 * Keeps a workload's pod template and its config together. A "release" changes both, as `helm upgrade` does. When the workload goes back to an older
 * template, as with `kubectl rollout undo`, its config goes back too.
 */

import { lastTemplate, MAX_TEMPLATES, TOGETHER_MS, unknownTemplates } from '../new-templates.ts';
import { isReturning, openedWaves } from '../progress.ts';
import type { TemplateRevision, Failure, NewestTemplate, Progress, Revision, Snapshot, StartCause } from '../situation.ts';
import { sayStart } from '../words.ts';
import { currentStop } from './holds.ts';
import { failCandidate } from './roll-back.ts';
import { startRollout } from './start.ts';

/**
 * Records a revision for each new template. A template that came together with the candidate gets the candidate. A template that a workload went back to gets its
 * earlier revision. Any other template gets stable. Returns the same progress if no template is new.
 */
export function followTemplates(snapshot: Snapshot): Progress {
  const { progress: before } = snapshot;
  const { stable } = before;
  if (stable === null) return before;
  return unknownTemplates(snapshot).reduce((progress, template) => followTemplate({ ...snapshot, progress }, template, stable), before);
}

/** Records one new template. `ranOn`: the revision that the template had earlier, if the workload went back to it. */
function followTemplate(snapshot: Snapshot, newest: NewestTemplate, stable: Revision): Progress {
  const { progress, now } = snapshot;
  const { candidate, failed } = progress;
  const ranOn = newest.isBack ? newest.ranOn : null;
  if (candidate === null) return followTemplateBetweenRollouts(snapshot, newest, stable);
  const previous = lastTemplate(progress, newest.owner);
  // The release that brought the candidate was undone, so the candidate fails.
  if (previous?.revision === candidate && ranOn === stable) {
    const undone: Failure = { reason: 'ReleaseUndone', message: sayStart(rollbackCause(newest)) };
    return withTemplate(failCandidate(progress, candidate, undone, now), newest, stable, stable);
  }
  // The workload went back to a template with a third revision. That revision rolls out, and the sources' revision is skipped.
  if (previous?.revision === candidate && ranOn !== null && ranOn !== candidate) {
    const undone = snapshot.source.kind === 'present' && snapshot.source.revision !== ranOn ? snapshot.source.revision : null;
    const next = startRollout(snapshot, ranOn, rollbackCause(newest));
    return withTemplate({ ...next, templates: progress.templates, undone }, newest, ranOn, stable);
  }
  // The template has nothing to do with the candidate.
  if (previous?.revision !== candidate && !cameTogether(snapshot, newest)) return withTemplate(progress, newest, stable, stable);
  // If the release failed, the next one may be its fix.
  const next = failed === null ? { ...progress, bakeStartedAt: null } : startRollout(snapshot, candidate, { kind: 'Edit' });
  return withTemplate({ ...next, templates: progress.templates }, newest, candidate, stable);
}

/** Records a new template while no rollout runs. A rollout begins if the template needs its earlier revision, or came with an edit. */
function followTemplateBetweenRollouts(snapshot: Snapshot, newest: NewestTemplate, stable: Revision): Progress {
  const { source, progress } = snapshot;
  const { templates, quarantined } = progress;
  const ranOn = newest.isBack ? newest.ranOn : null;
  if (source.kind !== 'present' || isReturning(progress) || currentStop(snapshot) !== null)
    return withTemplate(progress, newest, stable, stable);
  const { revision } = source;
  const start = (next: Revision, startedBy: StartCause): Progress => {
    const unquarantined = { ...progress, quarantined: quarantined.filter((entry) => entry.revision !== next) };
    return { ...startRollout({ ...snapshot, progress: unquarantined }, next, startedBy), templates };
  };
  // The workload went back, and the sources have no newer edit.
  if (ranOn !== null && ranOn !== stable && [stable, ranOn].includes(revision)) {
    const undone = revision === ranOn ? null : revision;
    return withTemplate({ ...start(ranOn, rollbackCause(newest)), undone }, newest, ranOn, stable);
  }
  // If a release was undone, its revision comes again with the next release. A revision that failed by itself does not.
  const quarantineEntry = quarantined.find((entry) => entry.revision === revision);
  if (ranOn === null && revision !== stable && (quarantineEntry === undefined || quarantineEntry.reason === 'ReleaseUndone'))
    return withTemplate(start(revision, { kind: 'Edit' }), newest, revision, stable);
  return withTemplate(progress, newest, stable, stable);
}

/** The template and the candidate came together: the first wave is still open, and the template is new and rolling out, or has no Ready pod. */
function cameTogether({ pods, now, progress }: Snapshot, { owner, spec, changedAt, before }: NewestTemplate): boolean {
  if (openedWaves(progress) > 1) return false;
  const isServing = pods.some(({ template, ready }) => ready && template?.owner === owner && template.spec === spec);
  return (before.length > 0 && now < changedAt + TOGETHER_MS) || !isServing;
}

/** Records the template with `revision`. Older templates that still have pods and no record are recorded with stable. */
function withTemplate(
  progress: Progress,
  { owner, template, spec, before }: NewestTemplate,
  revision: Revision,
  stable: Revision,
): Progress {
  const { templates } = progress;
  const isKnown = (other: string) => templates.some((entry) => entry.owner === owner && entry.spec === other);
  const added: readonly TemplateRevision[] = [
    { owner, template, spec, revision },
    ...before.filter((older) => !isKnown(older.spec)).map((older) => ({ owner, ...older, revision: stable })),
  ];
  const others = templates.filter((entry) => entry.owner !== owner || entry.spec !== spec);
  return { ...progress, templates: keepNewest([...added, ...others]) };
}

/** Where there are too many, a workload's older templates are forgotten first, and its newest one last. */
function keepNewest(templates: readonly TemplateRevision[]): readonly TemplateRevision[] {
  const newest = new Set([...Map.groupBy(templates, ({ owner }) => owner).values()].map(([first]) => first));
  const olderLast = [...templates.filter((entry) => newest.has(entry)), ...templates.filter((entry) => !newest.has(entry))];
  const kept = new Set(olderLast.slice(0, MAX_TEMPLATES));
  return templates.filter((entry) => kept.has(entry));
}

function rollbackCause({ owner, template }: NewestTemplate): StartCause {
  return { kind: 'Rollback', by: owner, reason: template };
}
