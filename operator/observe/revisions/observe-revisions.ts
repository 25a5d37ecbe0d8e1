/**
 * Loads the revisions that a reconcile needs, and finds the one that would roll out next. That is
 * usually the present content of the sources. But a renewal, such as a new certificate, may go
 * ahead of a person's edit, and any Secret may go past a refused edit.
 */

import { hasChosenHandle, hasReason, takesNoPods } from '../../../lib/inject/claim.ts';
import type { Millis, Progress } from '../../../lib/model/situation.ts';
import { findBans } from '../../../lib/policy/binding-bans.ts';
import { keptRevisions } from '../../../lib/policy/policy-reloads.ts';
import { progressOf } from '../../../lib/policy/policy-status.ts';
import { findSource, type RevisionContent } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { isRevoked } from '../../../lib/sources/revisions.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import {
  overridesChoice,
  type RenewalTraits,
  separatesRenewals,
} from '../../plan/releases/index.ts';
import { restoreRefusal } from '../../plan/state/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { addressesIn } from '../pods/selected-pods.ts';
import type { Listed } from '../sources/observe-sources.ts';
import { newestTemplates } from '../workloads/observe-workloads.ts';
import { loadContents } from './contents.ts';
import { regroup } from './derived-revisions.ts';
import { findLostVersions } from './live-readers.ts';
import { findRevoked, findStableWithNewSecrets } from './old-secrets.ts';
import { renewalFirst } from './renewal-first.ts';
import { findMountedSources } from './revision-digests.ts';
import { findSecretsAlone } from './secrets-first.ts';
import {
  observeRequests,
  observeUndoneChanges,
  wantedByCatchUp,
  wantedByTrial,
  wantedByWorkloads,
} from './wanted-revisions.ts';

type Loaded = Awaited<ReturnType<typeof loadRevisions>>;

export type StoredRevisions = Loaded & {
  /** Whether `reading` is a renewal, or contains one. */
  readonly traits: RenewalTraits;
};

/** `read` is the present content of the sources. */
export async function observeRevisions(
  listed: Listed,
  read: Reading,
  context: ObserveContext,
  failsPreflight: (stored: StoredRevisions) => boolean,
): Promise<StoredRevisions> {
  const stored = await loadRevisions(listed, read, context);
  const renewed = putRenewalFirst(stored, listed, read, context.now());
  return putSecretsFirst(renewed, findMountedSources(listed, context), failsPreflight);
}

async function loadRevisions(listed: Listed, read: Reading, context: ObserveContext) {
  const { policy, workloads } = listed;
  const reloads = context.reloads.list(policy.metadata.namespace);
  const { openRequests, requests, wanted: forRequests } = observeRequests(policy, reloads, context);
  const { takenBack, wanted: forUndone } = observeUndoneChanges(policy, reloads, read);
  const wanted = new Map([
    ...forRequests,
    ...forUndone,
    ...wantedByCatchUp(policy, reloads, read),
    ...wantedByWorkloads(policy, workloads, reloads, context),
    ...wantedByTrial(policy, workloads, reloads),
  ]);
  const loaded = await loadContents(policy, read, wanted, context);

  // If a source was added or removed, `regroup` rebuilds the revisions under new names.
  const isComplete = loaded.gone === null;
  const earlierSources = loaded.earlier?.content.sources;
  const known = { earlier: earlierSources, names: listed.names, origins: listed.origins };
  const regrouped = isComplete ? regroup(policy, read, loaded.contents, known) : null;
  const regroupedPolicy = regrouped?.policy ?? policy;
  const { reading, contents } = regrouped ?? loaded;
  const recorded = progressOf(regroupedPolicy.status);
  const wayBack = findStableWithNewSecrets(recorded, contents);
  const named = listNamedSources(listed);
  const isUrgencyBanned = findBans(policy.metadata.namespace, context).urgent !== null;
  const restored = (earlierSources ?? []).filter(
    (it) => !findSource(loaded.earlier?.stillValid, it),
  );
  const refusal = loaded.earlier?.hold;
  const progress =
    refusal && reading.kind === 'present'
      ? restoreRefusal(recorded, reading.revision.name, refusal.specs, context.now())
      : recorded;
  return {
    reloads,
    openRequests,
    requests,
    loaded,
    takenBack,
    revoked: findRevoked({
      policy,
      read,
      named,
      restored,
      lost: findLost(listed, reading, contents, progress, context),
      isUrgencyBanned,
      pods: workloads.selected,
    }),
    /** The revision that would roll out next, or why there is none. */
    reading,
    contents: wayBack && !contents.includes(wayBack) ? [...contents, wayBack] : contents,
    stableWithNewSecrets: wayBack?.name,
    /** The policy, whose status uses the revision names of `contents`. */
    regroupedPolicy,
    /** The planner's state after the last reconcile. */
    progress,
  };
}

function findLost(
  { policy, workloads, names }: Listed,
  live: Reading,
  contents: readonly RevisionContent[],
  progress: Progress | null,
  { link, lead, now }: ObserveContext,
) {
  const isEdited = live.kind === 'present' && live.revision.name !== progress?.stable;
  if (!isEdited || takesNoPods(policy)) return [];
  const pods = workloads.selected;
  const addresses = addressesIn(hasChosenHandle(policy) ? pods : [], policy);
  const reportOf = ({ uid }: Pod) => {
    const address = addresses.get(uid);
    return address === undefined ? undefined : (link.report(address) ?? 'unreported');
  };
  const knownTemplates = policy.status?.memory?.templates;
  return findLostVersions({
    progress,
    contents,
    live,
    pods,
    names,
    knownTemplates,
    reportOf,
    leaderSince: lead.since,
    now: now(),
  });
}

/** Leaves out the sources that only older pod templates name. */
function listNamedSources({ sources, workloads: { templates } }: Listed): Listed['sources'] {
  const newest = [...newestTemplates(templates).values()];
  return sources.filter(({ kind, object }) => {
    const namesIt = ({ usages = {} }) => `${kind}/${object}` in usages;
    return newest.some(namesIt) || !templates.some(namesIt);
  });
}

function putRenewalFirst(
  stored: Loaded,
  { policy, workloads }: Listed,
  read: Reading,
  now: Millis,
): StoredRevisions {
  const { reading, contents, progress, reloads } = stored;
  const isReadable = reading.kind === 'present' && read.kind === 'present';
  const harm = workloads.deliveries?.harm ?? null;
  if (!isReadable || !separatesRenewals(harm, policy.spec.handle.restart !== undefined))
    return { ...stored, traits: {} };

  // Few reconciles need the kept revisions, so they are listed on first use.
  let kept: ReturnType<typeof keptRevisions> | undefined;
  const { revision, ...traits } = renewalFirst({
    live: reading.revision,
    editedAt: reading.editedAt,
    renewed: read.revision.sources.filter(({ isRenewed }) => isRenewed),
    sourcesOf: (name) => (kept ??= keptRevisions(policy, reloads)).get(name),
    contents,
    progress,
    workloads: workloads.owners,
    now,
  });
  const wasOff = hasReason(policy, 'SwitchedOff');
  const hasRevokedValue = revision.sources.some((it) => isRevoked(stored.revoked, it));
  if (overridesChoice(traits, { wasOff, hasRevokedValue }))
    return { ...stored, traits: { includesRenewal: true } };
  const all = traits.isRenewal ? withRevision(contents, revision) : contents;
  return { ...stored, reading: { ...reading, revision }, contents: all, traits };
}

function putSecretsFirst(
  stored: StoredRevisions,
  mounted: ReadonlySet<string>,
  failsPreflight: (stored: StoredRevisions) => boolean,
): StoredRevisions {
  const { reading, contents, progress, traits } = stored;
  const stable = contents.find(({ name }) => name === progress?.stable);
  if (reading.kind !== 'present' || progress === null || stable === undefined) return stored;
  if (traits.isRenewal) return stored;
  const choose = (revision: RevisionContent) => ({ ...stored, reading: { ...reading, revision } });
  const found = findSecretsAlone({
    progress,
    stable,
    live: reading.revision,
    editedAt: reading.editedAt,
    mounted,
    failsPreflight: (revision) => failsPreflight(choose(revision)),
  });
  if (found === undefined) return stored;
  const { revision: alone } = found;
  if (alone.sources.some((it) => isRevoked(stored.revoked, it))) return stored;
  return { ...choose(alone), contents: withRevision(contents, alone), traits: found.traits };
}

function withRevision(contents: readonly RevisionContent[], revision: RevisionContent) {
  return contents.some(({ name }) => name === revision.name) ? contents : [...contents, revision];
}
