/** Puts `status.reads` into words: which of the changed files the app has read. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isGenerated } from '../../lib/inject/claim.ts';
import { adviseReload } from '../../lib/model/delivery.ts';
import { type SourceKey, sayKeys } from '../../lib/model/file-names.ts';
import { matchesRestartOn } from '../../lib/sources/key-patterns.ts';

type ChangedFile = NonNullable<NonNullable<ReloadPolicy['status']>['reads']>['changed'][number];

/** Such as `app.conf of ConfigMap web: read by 2 pods, not read by 1`. */
export function describeChangedFile({
  kind,
  name,
  key,
  read,
  unread,
  unknown,
}: ChangedFile): string {
  const counts = [
    ['read by', read],
    ['not read by', unread],
    ['not known for', unknown],
  ] as const;
  const parts = counts
    .filter(([, pods]) => pods > 0)
    .map(([words, pods]) => `${words} ${pods} ${pods === 1 ? 'pod' : 'pods'}`);
  return `${key} of ${kind} ${name}: ${parts.join(', ')}`;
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
  const missed = listStartOnly(policy).filter((it) => !matchesRestartOn(restartOn, it));
  return [
    missed.length > 0
      ? `the app read ${sayKeys(missed)} at its start, and not after a reload: ${adviseRemedy(policy)}`
      : null,
    unwatched > 0
      ? `${unwatched} of its sidecars cannot see which files the app reads, because inotify is missing or used up: check fs.inotify.max_user_instances and max_user_watches on their nodes`
      : null,
  ].filter((it) => it !== null);
}

function adviseRemedy(policy: ReloadPolicy): string {
  const harm = policy.status?.memory?.harm;
  if (harm !== undefined) return adviseReload(harm);
  // The operator would overwrite an edit of a generated policy.
  return isGenerated(policy)
    ? 'annotate the workload with fleetreload.dev/delivery=Restart'
    : 'list such keys in handle.restartOn.keys';
}
