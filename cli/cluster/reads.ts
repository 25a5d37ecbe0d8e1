/**
 * Puts into words how the last edit of each key arrived, for `status`, `get`, `plan` and the
 * dashboard. `status.reads` has the reads of the pods. With Auto, the memory has the canary's.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { adviseOnUnread, doubtSignal, sayDeliveryReason } from '../../lib/model/delivery.ts';
import { parseFileName, type SourceKey, sayKeys } from '../../lib/model/file-names.ts';
import type { Arrival } from '../../lib/model/progress.ts';
import { describeSetup } from '../../lib/policy/confirmation.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { matchesRestartOn } from '../../lib/sources/key-patterns.ts';

type ChangedFile = NonNullable<NonNullable<ReloadPolicy['status']>['reads']>['changed'][number];

/** `how` is such as `read by 2 pods, not read by 1 pod`. `isMissed`: some pods lack the edit. */
export type KeyArrival = SourceKey & { readonly how: string; readonly isMissed: boolean };

const WAYS: Readonly<Record<Arrival['way'], string>> = {
  Reloaded: 'reloaded, because the app loads it while it runs',
  Proved: 'reloaded, after one new pod had shown that it is valid',
  Unread: 'pods replaced, because the app read it only at its start',
  Unknown: 'pods replaced, because the app was not seen to read it',
};

export function listArrivals(policy: ReloadPolicy): readonly KeyArrival[] {
  const { reads, candidateRevision, stableRevision, sourceRevision } = policy.status ?? {};
  const subject = (sourceRevision ?? stableRevision) === stableRevision ? '' : 'last good edit: ';
  const arrivals = new Map(
    listAutoArrivals(policy).map((it) => [nameKey(it), { ...it, how: subject + it.how }]),
  );
  for (const file of reads?.changed ?? []) {
    const { kind, name, key, unread } = file;
    const isNews = candidateRevision !== undefined || unread > 0 || !arrivals.has(nameKey(file));
    if (isNews)
      arrivals.set(nameKey(file), { kind, name, key, how: sayReads(file), isMissed: unread > 0 });
  }
  return [...arrivals.values()];
}

/** What Auto has chosen last time. A key that `restartOn` now lists gets no such choice again. */
export function listAutoArrivals(policy: ReloadPolicy): readonly KeyArrival[] {
  const setup = describeSetup(policy);
  const { keys = [] } = (setup.isAuto && rememberedIn(policy.status).arrivals) || {};
  const doubt = doubtSignal(setup);
  return keys
    .map(({ file, way }) => ({
      ...parseFileName(file),
      how: way === 'Unread' && doubt !== null ? `${WAYS[way]}. ${doubt}` : WAYS[way],
      isMissed: false,
    }))
    .filter((it) => !matchesRestartOn(policy.spec.handle.restartOn, it));
}

/** Such as `app.conf of ConfigMap web`. */
export function nameKey({ kind, name, key }: SourceKey): string {
  return `${key} of ${kind} ${name}`;
}

function sayReads({ read, unread, unknown }: ChangedFile): string {
  const counts = [
    ['read by', read],
    ['not read by', unread],
    ['not known for', unknown],
  ] as const;
  return counts
    .filter(([, pods]) => pods > 0)
    .map(([words, pods]) => `${words} ${pods} ${pods === 1 ? 'pod' : 'pods'}`)
    .join(', ');
}

/** The files that the app is known to read only at its start. */
export function listStartOnly({ status }: ReloadPolicy): readonly SourceKey[] {
  const { changed = [], startOnly = [] } = status?.reads ?? {};
  // During a rollout, an app that polls may yet read the file.
  const isAtRest = status?.candidateRevision === undefined;
  return [
    ...startOnly,
    ...changed.filter(({ read, unread }) => isAtRest && unread > 0 && read === 0),
  ];
}

/** The doubts of `doctor`. */
export function warnOfReads(policy: ReloadPolicy): readonly string[] {
  const { restart, restartOn } = policy.spec.handle;
  if (restart !== undefined) return [];
  const { unwatched = 0 } = policy.status?.reads ?? {};
  const setup = describeSetup(policy);
  const harm = setup.harm
    ? `a restart could do harm, because ${sayDeliveryReason(setup.harm)}, so `
    : '';
  const missed = listStartOnly(policy).filter((it) => !matchesRestartOn(restartOn, it));
  return [
    missed.length > 0 && !setup.isAuto
      ? `the app read ${sayKeys(missed)} at its start, and not after a reload: ${harm}${adviseOnUnread(setup)}`
      : null,
    unwatched > 0
      ? `${unwatched} of its sidecars cannot see which files the app reads, because inotify is missing or used up: check fs.inotify.max_user_instances and max_user_watches on their nodes`
      : null,
  ].filter((it) => it !== null);
}
