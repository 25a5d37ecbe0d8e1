/**
 * A release is a new pod template of a workload. The new template takes the present content, and pods of the old template keep theirs.
 * This file finds the releases, and says which of them need a rollout. drivers/scale.ts and drivers/replace.ts hold the controllers to the waves.
 */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { byOwner, isFailing } from './pods/state.ts';
import { type EarlierTarget, isQuarantined, type ReleaseRecord } from '../../lib/model/progress.ts';
import type { SourceFault } from '../../lib/model/reasons.ts';
import type {
  Millis,
  Owner,
  Progress,
  Release,
  Revision,
  Situation,
  Snapshot,
  TargetPod,
  Template,
} from '../../lib/model/situation.ts';

export type { Release };

type Input = Omit<Snapshot, 'releases' | 'owners'>;

/** Helm, Flux and Argo CD apply a template and its config a moment apart, in any order. Each waits this long for the other. */
const PAIR_MS: Millis = 2_000;
/** The API server reports times in whole seconds. This is also the poll interval while a controller has not observed a change. */
const SECOND_MS: Millis = 1_000;
/** The longest wait for a controller to observe a change of its workload. */
const CONTROLLER_TIMEOUT_MS: Millis = 30_000;
const DAY_MS: Millis = 24 * 3_600_000;
const MAX_EARLIER = 10;
/** Further workloads wait until the rollout has ended. A Reload has room for as many templates. */
export const MAX_RELEASES = 50;

/** With these faults we cannot know what the pods should get, so no workload waits for us. */
const OUR_FAULTS: readonly SourceFault[] = [
  'PolicyConflict',
  'RightMissing',
  'PolicyTooLarge',
  'RevisionGone',
];

export function findReleases(input: Input): readonly Release[] {
  const changed =
    input.progress.stable === null
      ? []
      : input.workloads.filter(({ templates }) => templates.length > 1);
  if (changed.length === 0) return [];
  const podsOf = byOwner(input.pods);
  const wayBack = findWayBack(input);
  const records = new Map(input.progress.releases.map((it) => [it.owner, it]));
  return changed.flatMap(
    (owner) => findRelease(input, owner, podsOf(owner), records.get(owner.name), wayBack) ?? [],
  );
}

function findRelease(
  input: Input,
  owner: Owner,
  pods: readonly TargetPod[],
  record: ReleaseRecord | undefined,
  wayBack: EarlierTarget | null,
): Release | null {
  const { progress, source } = input;
  const [template, ...older] = owner.templates;
  if (template === undefined) return null;
  const hasOlderPods = older.some(({ hasPods }) => hasPods);
  // An edit belongs to a template until one of its pods is Ready.
  const isNew = isHeld(template) || (hasOlderPods && countReady(pods, template) === 0);
  if (record === undefined && !isNew) return null;

  const unfinished = record?.isPassed === false ? record : undefined;
  const release = describeRelease(input, owner, template, pods, unfinished);
  if (unfinished && isOpen(unfinished, template, progress)) {
    return { ...release, state: 'open', noWaves: unfinished.noWaves };
  }
  // False if the workload went back to the template that serves, or if that template is gone.
  const hasTwoTemplates = release.from !== template;
  const isUndecided = isNew ? !hasPassedWith(source, template, record) : unfinished !== undefined;
  if (hasTwoTemplates && isUndecided && needsRollout(input, release, pods, wayBack, unfinished)) {
    return { ...release, state: 'waiting' };
  }
  return isNew || hasOlderPods ? { ...release, state: 'passed' } : null;
}

/** `unfinished`: the workload's last release, if that has not passed. */
function describeRelease(
  input: Input,
  owner: Owner,
  template: Template,
  pods: readonly TargetPod[],
  unfinished: ReleaseRecord | undefined,
): Omit<Release, 'state'> {
  const from = unfinished
    ? findTemplate(owner, unfinished.from)
    : busiestOlderTemplate(owner, pods);
  return {
    owner,
    template,
    from: from ?? template,
    isSameSpec: from?.spec === template.spec,
    noWaves: owner.ownPace ?? whyNothingToProtect(input, owner, pods),
    triedWith: unfinished?.template === template.name ? unfinished.revision : null,
  };
}

/** Waves protect pods that serve. Null if the workload has such pods. */
function whyNothingToProtect(
  input: Input,
  owner: Owner,
  pods: readonly TargetPod[],
): Release['noWaves'] {
  // A release without waves has no way back, which must not affect a neighbour that has pods.
  if (input.pods.length === 0 && isEmptyDeployment(owner)) return 'NoPods';
  // Our own canary is no evidence that stable fails. The detached pod that it replaces counts instead.
  const { candidate, stable } = input.progress;
  const isCanary = ({ pin }: TargetPod) =>
    pin?.on?.includes(candidate ?? '') === true && !pin.on.includes(stable ?? '');
  const others = pods.filter((pod) => !isCanary(pod));
  const failingDetached = owner.detached.length - owner.detachedReady;
  const failing = others.filter((pod) => isFailing(pod, input)).length + failingDetached;
  return failing > (others.length + owner.detached.length) / 2 ? 'Unhealthy' : null;
}

/** No ReplicaSet wants a pod, as at zero replicas, or just after a scale from zero. */
export function isEmptyDeployment({ kind, templates, detached }: Owner): boolean {
  return kind === 'Deployment' && detached.length === 0 && templates.every(({ size }) => !size);
}

function findTemplate({ templates }: Owner, name: string | undefined): Template | undefined {
  return templates.find((template) => template.name === name);
}

function busiestOlderTemplate(
  { templates }: Owner,
  pods: readonly TargetPod[],
): Template | undefined {
  const busiestFirst = (a: Template, b: Template) =>
    countReady(pods, b) - countReady(pods, a) || Number(isHeld(a)) - Number(isHeld(b));
  return templates.slice(1).toSorted(busiestFirst)[0];
}

function countReady(pods: readonly TargetPod[], { name }: Template): number {
  return pods.filter((pod) => pod.ready && pod.template === name).length;
}

function isHeld({ bound }: Template): boolean {
  return bound?.role === 'candidate' || bound?.role === 'refused';
}

function isOpen(
  record: ReleaseRecord,
  { name }: Template,
  { candidate, rollout }: Progress,
): boolean {
  return candidate !== null && record.rollout === rollout && record.template === name;
}

/** The template has passed, and the sources were not edited since. */
function hasPassedWith(
  source: Input['source'],
  { name }: Template,
  record: ReleaseRecord | undefined,
): boolean {
  if (record?.template !== name || !record.isPassed) return false;
  return source.kind !== 'present' || source.revision === record.revision;
}

function needsRollout(
  input: Input,
  release: Omit<Release, 'state'>,
  pods: readonly TargetPod[],
  wayBack: EarlierTarget | null,
  unfinished: ReleaseRecord | undefined,
): boolean {
  const { source, progress, policy, edited, now, isLeaving } = input;
  const { owner, template, triedWith, isSameSpec } = release;
  if (isLeaving) return false;
  if (template.isBack && wayBack !== null) return wayBack.revision !== progress.stable;
  if (source.kind === 'unknown') return true;
  if (source.kind === 'held') return !OUR_FAULTS.includes(source.reason);

  const awaitsEdit = now < awaitsEditUntil(release);
  // A person may need a restart while the sources have a failed edit. New pods start on stable.
  if (isLaterRestart(release) && isQuarantined(progress, source.revision)) return awaitsEdit;
  if (triedWith !== null) {
    // A template that failed is tried again after any edit, unless it then changes nothing.
    const changesNothing = isSameSpec && source.revision === progress.stable;
    const awaitsTemplate = edited !== null && now < edited.last + PAIR_MS;
    return !changesNothing || awaitsTemplate;
  }
  if (hasPendingEdit(source, progress, pods)) return true;
  if (hasUnprovedSpec(release, unfinished)) return true;
  const stagesAllTemplates = policy.releases === 'All' && owner.ownPace === undefined;
  return stagesAllTemplates || awaitsEdit;
}

/** A restart that brought an edit is not a later one. It stays held, or its pipeline would be green. */
function isLaterRestart({
  template,
  from,
  isSameSpec,
  triedWith,
}: Omit<Release, 'state'>): boolean {
  return isSameSpec && template.restartedAt !== from.restartedAt && triedWith === null;
}

/** The pod spec has not passed its rollout. Another checksum or a restart does not change that. */
function hasUnprovedSpec(
  { owner, template, isSameSpec }: Omit<Release, 'state'>,
  unfinished: ReleaseRecord | undefined,
): boolean {
  return !isSameSpec && findTemplate(owner, unfinished?.template)?.spec === template.spec;
}

function hasPendingEdit(
  source: Input['source'] & { readonly kind: 'present' },
  { stable }: Progress,
  pods: readonly TargetPod[],
): boolean {
  // A renewal goes before an edit, and hides it meanwhile.
  if (source.isRenewal) return source.hidesEdit === true;
  if (source.revision === stable) return false;
  // The edit may be of a source that only other workloads read.
  const isUnaffected = ({ pin }: TargetPod) =>
    pin?.on?.includes(source.revision) && pin.on.includes(stable ?? '');
  return pods.length === 0 || !pods.every(isUnaffected);
}

/** Until when a new template waits for an edit. The creation time is rounded down by half a second, on average. */
export function awaitsEditUntil({ owner, template }: Pick<Release, 'owner' | 'template'>): Millis {
  return template.isBack || owner.ownPace !== undefined
    ? 0
    : template.since + PAIR_MS + SECOND_MS / 2;
}

/** Until when an edit waits for a template, or null. Without the wait, pods of the old template would get the edit. */
export function awaitsTemplateUntil(snapshot: Snapshot): Millis | null {
  const { edited, releases, now, isChanging, source } = snapshot;
  if (edited === null || (source.kind === 'present' && source.isRenewal === true)) return null;
  const hasCome = releases.some(
    ({ state, template }) => state !== 'passed' && cameWithEdit(template, edited),
  );
  if (hasCome) return null;
  if (isChanging) return now < edited.last + CONTROLLER_TIMEOUT_MS ? now + SECOND_MS : null;
  const until = pairingEndsAt(snapshot, edited);
  return now < until ? until : null;
}

function pairingEndsAt(snapshot: Snapshot, edited: NonNullable<Situation['edited']>): Millis {
  const { releases, driver, isReplacingNext, workloads, progress } = snapshot;
  const { earlier, stable } = progress;
  const hasHadPair =
    releases.length > 0 ||
    earlier.some(
      (it, i) => it.templates !== null && it.revision !== (earlier[i - 1]?.revision ?? stable),
    );
  if (driver === 'replace' || isReplacingNext || hasHadPair) return edited.last + PAIR_MS;
  // This may be the first release of an app that reloads. A busy writer must not prolong that wait.
  const mayRelease = workloads.some(
    ({ templates, ownPace }) => templates.length > 0 && ownPace === undefined,
  );
  return mayRelease ? edited.first + PAIR_MS : 0;
}

function cameWithEdit({ since }: Template, edited: Situation['edited']): boolean {
  return edited !== null && edited.first < since + PAIR_MS + SECOND_MS;
}

// ── Earlier targets

/**
 * The earlier target whose templates the workloads have again, as after `kubectl rollout undo`. Its content returns with it. An edit that came
 * alone since then stays, because no template depends on it.
 */
export function findWayBack(input: Input): EarlierTarget | null {
  const { progress, workloads, kept, source, edited } = input;
  const found = earlierOfTemplates(progress, workloads);
  if (found === null || !isRecent(input, found) || !kept.includes(found.revision)) return null;
  const returned = workloads.flatMap(({ templates: [newest] }) => (newest?.isBack ? [newest] : []));
  const hasOtherContent = source.kind === 'present' && source.revision !== found.revision;
  // An old template may also come with new content, as a release like any other.
  const isPaired =
    edited !== null &&
    returned.some(({ since }) => Math.abs(since - edited.last) < PAIR_MS + SECOND_MS);
  return hasOtherContent && isPaired ? null : found;
}

export function earlierOfTemplates(
  { earlier }: Progress,
  workloads: readonly Owner[],
): EarlierTarget | null {
  if (!workloads.some(({ templates }) => templates[0]?.isBack)) return null;
  const { templates } = digestTemplates(workloads, []);
  const found = earlier.find((it) => it.templates === null || it.templates === templates);
  return found?.templates === templates ? found : null;
}

/** Whether the revision was stable before, in the pod specs that the workloads have now. `without`: releases that do not get the revision. */
export function wasStable(
  snapshot: Snapshot,
  revision: Revision,
  without: readonly Release[] = [],
): boolean {
  const { progress, workloads, releases } = snapshot;
  const { specs } = digestTemplates(workloads, without);
  if (revision === progress.stable && releases.every(({ isSameSpec }) => isSameSpec)) return false;
  return progress.earlier.some(
    (it) => it.revision === revision && it.specs === specs && isRecent(snapshot, it),
  );
}

/** Whether the sources go back without waves. A bare edit may do so only within a day. */
export function isRevert(snapshot: Snapshot, revision: Revision): boolean {
  const { progress, releases, now } = snapshot;
  const bringsTemplate = releases.some(({ state }) => state !== 'passed');
  const isOfToday = progress.earlier.some(
    (it) => it.revision === revision && now < it.leftAt + DAY_MS,
  );
  return wasStable(snapshot, revision) && (bringsTemplate || isOfToday);
}

/** The target before the present one counts for ever. Older ones count for a day. */
function isRecent({ progress, now }: Input, { leftAt }: EarlierTarget): boolean {
  return leftAt >= (progress.stableSince ?? 0) || now < leftAt + DAY_MS;
}

/**
 * Returns the earlier targets after the pods have moved to `revision` and the templates of `releases`. A target that they go back from is not
 * remembered, so it needs its waves again.
 */
export function rememberStable(
  input: Input,
  revision: Revision,
  releases: readonly Release[],
  isBack: boolean,
): readonly EarlierTarget[] {
  const { progress, workloads, now } = input;
  const { earlier, stable } = progress;
  const next = digestTemplates(workloads, []);
  if (isBack)
    return earlier.filter(
      (it) =>
        it.revision !== revision ||
        it.specs !== next.specs ||
        ![null, next.templates].includes(it.templates),
    );
  if (stable === null || (revision === stable && releases.length === 0)) return earlier;
  const { specs, templates } = digestTemplates(workloads, releases);
  return [
    { revision: stable, specs, templates: releases.length === 0 ? null : templates, leftAt: now },
    ...earlier,
  ].slice(0, MAX_EARLIER);
}

/** One digest for the names, and one for the specs, of the workloads' newest templates. For `without`, the older template counts. */
export function digestTemplates(
  workloads: readonly Owner[],
  without: readonly Release[],
): { readonly specs: string; readonly templates: string } {
  const all = workloads.flatMap(
    ({ name, templates }) =>
      without.find(({ owner }) => owner.name === name)?.from ?? templates.slice(0, 1),
  );
  const digest = (parts: readonly string[]) => hash('sha256', parts.toSorted().join()).slice(0, 12);
  return {
    specs: digest(all.map(({ spec }) => spec)),
    templates: digest(all.map(({ name }) => name)),
  };
}

/** The digest of the pod specs in which the rollout has tried its candidate. A workload may have a newer template by now. */
export function triedSpecs({ workloads, releases, progress }: Snapshot): string {
  const others = releases.flatMap((release) => {
    const record = progress.releases.find(
      (it) => it.owner === release.owner.name && it.rollout === progress.rollout,
    );
    const tried = release.owner.templates.find(({ name }) => name === record?.template);
    return tried === undefined && release.state === 'passed'
      ? []
      : { ...release, from: tried ?? release.from };
  });
  return digestTemplates(workloads, others).specs;
}

// ── Records

/** Records templates that need no rollout, and forgets releases that are over. Returns the same progress if nothing changes. */
export function recordPassed(snapshot: Snapshot): Progress {
  const { progress, releases, source } = snapshot;
  const recordOf = ({ owner }: Release) => progress.releases.find((it) => it.owner === owner.name);
  const followed = releases.slice(0, MAX_RELEASES);
  const passing = followed.filter(
    (it) =>
      it.state === 'passed' &&
      (recordOf(it)?.isPassed !== true || recordOf(it)?.template !== it.template.name),
  );
  const revision = source.kind === 'present' ? source.revision : (progress.stable ?? '');
  const records = followed.flatMap((it) =>
    passing.includes(it) ? { ...toRecord(it, revision, 0), isPassed: true } : (recordOf(it) ?? []),
  );
  if (isDeepStrictEqual(new Set(records), new Set(progress.releases))) return progress;
  const moved = passing.filter(({ from, template }) => from !== template);
  const earlier =
    moved.length === 0
      ? progress.earlier
      : rememberStable(snapshot, progress.stable ?? '', moved, findWayBack(snapshot) !== null);
  return { ...progress, releases: records, earlier };
}

/** Adds the releases to the rollout that `progress` describes. */
export function openReleases(progress: Progress, releases: readonly Release[]): Progress {
  const opened = releases.map((it) => toRecord(it, progress.candidate ?? '', progress.rollout));
  const others = progress.releases.filter(
    ({ owner, isPassed }) => !isPassed && !opened.some((it) => it.owner === owner),
  );
  return { ...progress, releases: [...others, ...opened].slice(0, MAX_RELEASES) };
}

function toRecord(
  { owner, template, from, noWaves }: Release,
  revision: Revision,
  rollout: number,
): ReleaseRecord {
  return {
    owner: owner.name,
    template: template.name,
    from: from.name,
    revision,
    rollout,
    noWaves,
    isPassed: false,
  };
}

/** Whether the rollout that runs brings that template. */
export function isReleased(progress: Progress | null, template: string | undefined): boolean {
  return (
    progress?.candidate != null &&
    progress.releases.some((it) => it.template === template && it.rollout === progress.rollout)
  );
}

/** The release's controller moves the pods at its own pace. */
export function isUnbounded({ state, noWaves, owner }: Release, progress: Progress): boolean {
  if (state === 'passed' || owner.ownPace === 'Driven' || owner.ownPace === 'Unbounded')
    return true;
  return state === 'open' && progress.waves.length > 0 && (noWaves ?? progress.noWaves) !== null;
}
