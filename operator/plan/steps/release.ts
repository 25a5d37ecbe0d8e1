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

function followTemplate(snapshot: Snapshot, newest: NewestTemplate, stable: Revision): Progress {
  const { progress, now } = snapshot;
  const { candidate, failed } = progress;
  const ranOn = newest.isBack ? newest.ranOn : null;
  if (candidate === null) return followFromRest(snapshot, newest, stable);
  const last = lastTemplate(progress, newest.owner);
  if (last?.revision === candidate && ranOn === stable) {
    const undone: Failure = { reason: 'ReleaseUndone', message: sayStart(rollbackCause(newest)) };
    return withTemplate(failCandidate(progress, candidate, undone, now), newest, stable, stable);
  }
  if (last?.revision === candidate && ranOn !== null && ranOn !== candidate) {
    const undone = snapshot.source.kind === 'present' && snapshot.source.revision !== ranOn ? snapshot.source.revision : null;
    const begun = startRollout(snapshot, ranOn, rollbackCause(newest));
    return withTemplate({ ...begun, templates: progress.templates, undone }, newest, ranOn, stable);
  }
  if (last?.revision !== candidate && !cameTogether(snapshot, newest)) return withTemplate(progress, newest, stable, stable);
  // If the release failed, the next one may be its fix.
  const begun = failed === null ? { ...progress, bakeStartedAt: null } : startRollout(snapshot, candidate, { kind: 'Edit' });
  return withTemplate({ ...begun, templates: progress.templates }, newest, candidate, stable);
}

function followFromRest(snapshot: Snapshot, newest: NewestTemplate, stable: Revision): Progress {
  const { source, progress } = snapshot;
  const { templates, quarantined } = progress;
  const ranOn = newest.isBack ? newest.ranOn : null;
  if (source.kind !== 'present' || isReturning(progress) || currentStop(snapshot) !== null)
    return withTemplate(progress, newest, stable, stable);
  const { revision } = source;
  const start = (next: Revision, startedBy: StartCause): Progress => {
    const lifted = { ...progress, quarantined: quarantined.filter((entry) => entry.revision !== next) };
    return { ...startRollout({ ...snapshot, progress: lifted }, next, startedBy), templates };
  };
  if (ranOn !== null && ranOn !== stable && [stable, ranOn].includes(revision)) {
    const undone = revision === ranOn ? null : revision;
    return withTemplate({ ...start(ranOn, rollbackCause(newest)), undone }, newest, ranOn, stable);
  }
  // If a release was undone, its revision comes again with the next release. A revision that failed by itself does not.
  const last = quarantined.find((entry) => entry.revision === revision);
  if (ranOn === null && revision !== stable && (last === undefined || last.reason === 'ReleaseUndone'))
    return withTemplate(start(revision, { kind: 'Edit' }), newest, revision, stable);
  return withTemplate(progress, newest, stable, stable);
}

/** The template and the candidate came together: the first wave is still open, and the template is new and rolling out, or has no Ready pod. */
function cameTogether({ pods, now, progress }: Snapshot, { owner, spec, changedAt, before }: NewestTemplate): boolean {
  if (openedWaves(progress) > 1) return false;
  const isServing = pods.some(({ template, ready }) => ready && template?.owner === owner && template.spec === spec);
  return (before.length > 0 && now < changedAt + TOGETHER_MS) || !isServing;
}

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
