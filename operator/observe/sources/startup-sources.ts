/**
 * Follows the edits of sources that the pods read live, for plan/status/live-source-edits.ts:
 * - Running pods do not get an edit that they read only as they start, in variables or by subPath.
 * - No wave tries an edit of a mounted source. That is news, unless the user has chosen Live.
 */

import { parseSourceKey, SOURCES_MAX } from '../../../crds/source.ts';
import { isGenerated } from '../../../lib/inject/claim.ts';
import {
  findRecord,
  listStartupSources,
  type StartupSource,
} from '../../../lib/model/source-table.ts';
import { sourceFor } from '../../../lib/sources/names.ts';
import { isPin } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { shortHash } from '../../../lib/workloads/pod-marks.ts';
import { isClusterConfig } from '../../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { WorkloadId } from '../../../lib/workloads/workload-id.ts';
import type { ObserveContext } from '../observe-context.ts';
import { isTargetPod } from '../pods/selected-pods.ts';
import { createKeyTest } from '../pods/startup-keys.ts';
import type { Listed } from './observe-sources.ts';

/** A revert to one of so many earlier values is recognized. */
const MAX_VALUES = 4;

type Context = Pick<ObserveContext, 'discovery' | 'revisions' | 'now'>;

/** An object is read only if it has been written, or if the pods read other keys than before. */
export async function observeStartupSources(
  listed: Listed,
  context: Context,
): Promise<readonly StartupSource[]> {
  const { policy, workloads, names } = listed;
  const chosen = (workloads.deliveries?.sources ?? []).filter(
    ({ delivery, reason }) => delivery === 'Live' && reason !== 'NotConfig' && reason !== 'Unseen',
  );
  const leftOut = await listLeftOut(listed, context);
  const live = [...chosen, ...leftOut.map((source) => ({ source, reason: 'Annotated' }))];
  const pods = live.length === 0 ? [] : workloads.selected.filter(isTargetPod);
  const found: StartupSource[] = [];
  for (const { source, reason } of live.slice(0, SOURCES_MAX)) {
    const before = listStartupSources(policy.status).find((it) => it.source === source);
    const atStart = pods.filter(({ startsOn }) => startsOn?.includes(source));
    const isMounted = atStart.length === 0;
    // A source that keeps changing has its own gap, and each of its edits would cost a write.
    const isExpected = reason === 'Annotated' || reason === 'KeepsChanging';
    if (pods.length === 0 || (isMounted && isExpected)) continue;
    const keys = isMounted ? MOUNTED : describeKeys(atStart, sourceFor(names, source));
    const present = await readAgain(policy.metadata.namespace, source, keys, before, context).catch(
      // A read error is never a change, and must not hold the other sources.
      () => before,
    );
    if (present !== undefined) found.push(present);
  }
  return found;
}

/** What the pods read as they start, although a written policy does not roll it out. */
async function listLeftOut(
  { policy, workloads, sources, names, found }: Listed,
  { discovery }: Context,
): Promise<readonly string[]> {
  if (found !== null || isGenerated(policy)) return [];
  const known = new Set([
    ...sources.map(keyOfSource),
    ...(workloads.deliveries?.sources ?? []).map(({ source }) => source),
  ]);
  const owners = new Map<string, WorkloadId>();
  for (const { startsOn = [], addedSources, owner } of workloads.selected.filter(isTargetPod))
    for (const source of startsOn)
      if (owner !== null && !addedSources?.includes(source)) owners.set(source, owner);
  const candidates = [...owners].filter(
    ([it]) => !isPin(it) && !isClusterConfig(it) && !known.has(sourceFor(names, it)),
  );

  const leftOut: string[] = [];
  for (const [source, owner] of candidates.slice(0, SOURCES_MAX)) {
    const workload = workloads.workloadOf(owner.key);
    // A read error changes nothing, and must not hold the other sources.
    const state = workload && (await discovery.stateOf(source, workload, false).catch(() => null));
    const isFollowed = state
      ? !['ignored', 'bundle', 'unseen'].includes(state)
      : findRecord(policy.status, source)?.live !== undefined;
    if (isFollowed) leftOut.push(source);
  }
  return leftOut;
}

const MOUNTED = { print: 'mounted', isRead: () => true };

function describeKeys(readers: readonly Pod[], source: string) {
  if (readers.some(({ keysRead }) => keysRead === undefined))
    return { print: 'all', isRead: () => true };
  // The pods of a workload share one list.
  const lists = [...new Set(readers.map(({ keysRead = [] }) => keysRead))];
  const own = [...new Set(lists.flat())].filter((it) => it.startsWith(`${source}/`)).toSorted();
  return { print: shortHash(own.join(), 8), isRead: createKeyTest([own])(parseSourceKey(source)) };
}

async function readAgain(
  namespace: string,
  source: string,
  { print: keys, isRead }: ReturnType<typeof describeKeys>,
  before: StartupSource | undefined,
  { discovery, revisions, now }: Context,
): Promise<StartupSource> {
  const object = parseSourceKey(source);
  const watched = discovery.versionOf(object.kind, namespace, object.name) ?? '';
  if (before?.version === watched && before.keys === keys) return before;
  const { version, digest, writtenAt, isRenewed } = await revisions.digestKeysRead(
    namespace,
    object,
    isRead,
  );
  const read = { source, version, keys, writtenAt };
  const isRenewal = isRenewed && keys === MOUNTED.print;
  if (before === undefined || isRenewal) return { ...read, values: [{ digest, since: 0 }] };

  const last = before.values.at(-1) ?? { digest, since: 0 };
  // Running pods keep their values while the object is missing.
  if (digest === last.digest || version === '') return { ...read, values: before.values };
  const hasOnlyOtherKeys = version === before.version;
  if (hasOnlyOtherKeys) return { ...read, values: before.values.with(-1, { ...last, digest }) };
  // The removal of a key may leave no time in the object.
  const since = writtenAt > before.writtenAt ? writtenAt : now();
  return { ...read, values: [...before.values, { digest, since }].slice(-MAX_VALUES) };
}
