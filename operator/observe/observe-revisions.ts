/**
 * Loads the revisions that a reconcile needs, and finds the one that would roll out next. That is usually the
 * present content of the sources. But a renewal, such as a new certificate, may go ahead of a person's edit.
 */

import { progressOf } from '../../lib/policy/policy-status.ts';
import type { ObserveContext } from './observe-context.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { loadContents, wantedByWorkloads, observeRequests } from './contents.ts';
import { withEarlierRefusal } from './earlier-stable.ts';
import { regroup } from './derived-revisions.ts';
import { renewalFirst, type RenewalTraits } from './renewal-first.ts';
import type { Listed } from './observe-sources.ts';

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
): Promise<StoredRevisions> {
  const stored = await loadRevisions(listed, read, context);
  return putRenewalFirst(stored, listed, read, context.now());
}

async function loadRevisions(
  { policy, workloads }: Listed,
  read: Reading,
  context: ObserveContext,
) {
  const reloads = context.reloads.list(policy.metadata.namespace);
  const { openRequests, requests, wanted: forRequests } = observeRequests(policy, reloads, context);
  const forWorkloads = wantedByWorkloads(policy, workloads, reloads, read, context);
  const wanted = new Map([...forRequests, ...forWorkloads]);
  const loaded = await loadContents(policy, read, wanted, context);

  // If a source was added or removed, `regroup` rebuilds the revisions under new names.
  const isComplete = loaded.gone === null;
  const earlierSources = loaded.earlier?.content.sources;
  const regrouped = isComplete ? regroup(policy, read, loaded.contents, earlierSources) : null;
  const regroupedPolicy = regrouped?.policy ?? policy;
  const { reading, contents } = regrouped ?? loaded;
  const recorded = progressOf(regroupedPolicy.status);
  return {
    reloads,
    openRequests,
    requests,
    loaded,
    /** The revision that would roll out next, or why there is none. */
    reading,
    contents,
    /** The policy, whose status uses the revision names of `contents`. */
    regroupedPolicy,
    /** The planner's state after the last reconcile. */
    progress: withEarlierRefusal(recorded, loaded.earlier, reading, context.now()),
  };
}

function putRenewalFirst(
  stored: Loaded,
  { policy, workloads }: Listed,
  read: Reading,
  now: Millis,
): StoredRevisions {
  const { reading, contents, progress, reloads } = stored;
  const isReadable = reading.kind === 'present' && read.kind === 'present';
  // With NextStart there is only one next pod, and it has to get the renewal and the edit together.
  const isNextStart =
    workloads.deliveries?.harm != null && policy.spec.handle.restart !== undefined;
  if (!isReadable || isNextStart) return { ...stored, traits: {} };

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
  const isNewContent = traits.isRenewal && !contents.some(({ name }) => name === revision.name);
  return {
    ...stored,
    reading: { ...reading, revision },
    contents: isNewContent ? [...contents, revision] : contents,
    traits,
  };
}
