/**
 * Follows the edits of Live sources, for plan/status/live-source-edits.ts:
 * - Running pods do not get an edit that they read only as they start, in variables or by subPath.
 * - No wave tries an edit of a mounted source. That is news, unless the user has chosen Live.
 */

import { parseSourceKey, SOURCES_MAX } from '../../../crds/source.ts';
import { listStartupSources, type StartupSource } from '../../../lib/model/source-table.ts';
import { sourceFor } from '../../../lib/sources/names.ts';
import { shortHash } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { ObserveContext } from '../observe-context.ts';
import { isTargetPod } from '../pods/selected-pods.ts';
import { createKeyTest } from '../pods/startup-keys.ts';
import type { Listed } from './observe-sources.ts';

/** A revert to one of so many earlier values is recognized. */
const MAX_VALUES = 4;

type Context = Pick<ObserveContext, 'discovery' | 'revisions' | 'now'>;

/** An object is read only if it has been written, or if the pods read other keys than before. */
export async function observeStartupSources(
  { policy, workloads, names }: Listed,
  context: Context,
): Promise<readonly StartupSource[]> {
  const live = (workloads.deliveries?.sources ?? []).filter(
    ({ delivery, reason }) => delivery === 'Live' && reason !== 'NotConfig' && reason !== 'Unseen',
  );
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
