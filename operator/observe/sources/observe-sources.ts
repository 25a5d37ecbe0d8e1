/**
 * The first two steps of observe.ts: finding a policy's workloads and sources, and reading the
 * sources. `names` maps a source to the objects that stand for it, because a tool such as kustomize
 * renames the object with each edit: see lib/sources/names.ts.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOf } from '../../../crds/source.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { readNames } from '../../../lib/model/source-table.ts';
import {
  findSplits,
  followNames,
  namesOfSources,
  objectFor,
  withTakenOverNames,
} from '../../../lib/sources/names.ts';
import { isOnlyRestarted } from '../../plan/holds/index.ts';
import { missingRight } from '../installation/rights.ts';
import type { ObserveContext } from '../observe-context.ts';
import { withOwnDigests } from '../revisions/derived-revisions.ts';
import {
  isChangingTemplate,
  newestTemplates,
  observeWorkloads,
  templateOfPod,
} from '../workloads/observe-workloads.ts';
import { blockedBy, isNewChange } from './edits.ts';
import { withSourceNames, withSources } from './list-sources.ts';

/** A template counts as just applied for this long. */
const FRESH_MS = 3_000;

export type Listed = Awaited<ReturnType<typeof listWorkloadsAndSources>>;
export type LiveContent = Awaited<ReturnType<typeof readLiveContent>>;

/** The returned `policy` names its sources, also if they were discovered. */
export async function listWorkloadsAndSources(cached: ReloadPolicy, context: ObserveContext) {
  const { policy: ownPolicy, ...seen } = await observeWorkloads(cached, context);
  const followed = followNames(ownPolicy, seen.templates);
  const pods = await withOwnDigests(ownPolicy.metadata.namespace, seen.selected, context);
  const withPods = new Set(pods.filter(({ phase }) => phase !== 'ended').map(templateOfPod));
  const splits = findSplits(followed, seen.templates, ({ name }) => withPods.has(name));
  // A source that a pod already reads starts with its live content, as any added source does.
  const unread = splits.filter(({ template }) => !withPods.has(template.name));
  const origins = new Map(unread.map(({ source, origin }) => [source, origin]));
  const { policy, found, tooManyMessage } = await withSources(
    ownPolicy,
    { ...seen, splitOff: [...origins.keys()] },
    followed,
    context,
  );
  const listed = sourcesOf(policy.spec.sources);
  const newest = [...newestTemplates(seen.templates).values()];
  const allNames = withTakenOverNames(followed, listed, newest);
  const splitting = new Set(splits.map(({ template }) => template.name));
  const owners = seen.owners.map((owner) => ({
    ...owner,
    templates: owner.templates.map((it) =>
      splitting.has(it.name) ? { ...it, splitsSource: true as const } : it,
    ),
  }));
  const workloads = { ...seen, owners, selected: withSourceNames(pods, allNames) };
  const sources = listed.map((source) => ({
    ...source,
    object: objectFor(allNames, source),
  }));
  const names = namesOfSources(allNames, sources);
  return { policy, workloads, sources, names, origins, found, tooManyMessage };
}

/**
 * Reads the sources, unless a problem prevents it. `refusal` is a message if the operator has
 * rejected the policy's spec as too large.
 */
export async function readLiveContent(
  key: string,
  listed: Listed,
  refusal: string | null,
  context: ObserveContext,
) {
  const { policy, workloads, sources, tooManyMessage } = listed;
  const faultBeforeRead =
    blockedBy('PolicyTooLarge', refusal) ??
    blockedBy('SourceTooLarge', tooManyMessage) ??
    blockedBy('RightMissing', missingRight(policy, context.sees));
  const hasNewTemplate = workloads.owners
    .filter(isChangingTemplate)
    .some((it) => !isOnlyRestarted(it));
  const isFresh = needsFreshRead(listed, context.now());
  // Sources that are not read keep the versions that the status has.
  const lastObserved = policy.status?.observedSources ?? [];
  const read =
    faultBeforeRead === null
      ? await context.sources.read(key, sources, { isFresh })
      : { ...faultBeforeRead, observed: lastObserved };
  return { read, faultBeforeRead, lastObserved, hasNewTemplate };
}

/**
 * Whether to read the sources from the API server, regardless of the watch. Tools apply config just
 * before the workload or policy that needs it, so the watch may not show that edit yet.
 */
function needsFreshRead({ policy, workloads, names }: Listed, now: Millis): boolean {
  const hasNewWorkload = workloads.succession.newWorkload !== undefined;
  const hasRenamedSource = !isDeepStrictEqual(names, readNames(policy.status));
  const hasFreshTemplate = workloads.owners
    .filter(isChangingTemplate)
    .some(({ templates: [newest] }) => now < (newest?.since ?? 0) + FRESH_MS);
  return isNewChange(policy) || hasNewWorkload || hasRenamedSource || hasFreshTemplate;
}
