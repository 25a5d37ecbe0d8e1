/**
 * Searches the logs of reloaded pods for the line of `verify.log`, in the background. A sidecar
 * cannot read the log of its app.
 */

import { RE2JS } from 're2js';
import { isSlowToCompile } from '../../crds/re2.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { GateContext } from '../../lib/gates/gate.ts';
import { type LogLine, readHistory, readLinesSince } from '../../lib/gates/refusal/swap-log.ts';
import { keyOf } from '../../lib/kube/cache.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { createLimiter } from '../../lib/limits/limiters.ts';
import type { LogLineState, Millis, Revision, Uid } from '../../lib/model/situation.ts';
import type { Cancel, Clock } from '../../lib/process/process.ts';
import { withoutStamp } from '../../lib/workloads/pod-log.ts';

/** The times are by the operator's clock. A search that begins after `endsAt` is the last one. */
export type WantedLine = {
  readonly pattern: string;
  readonly containers: readonly string[];
  readonly revision: Revision;
  readonly swappedAt: Millis;
  readonly endsAt: Millis;
};

type Search = {
  wanted: WantedLine;
  state: LogLineState;
  failedRounds: number;
  /** By container: the node's time from which its log has yet to be read. */
  readonly cursors: Map<string, Millis>;
  cancel: Cancel;
};

/** The searches of one policy, by pod. `revision` is that of the newest one. */
type Searches = { readonly byPod: Map<Uid, Search>; revision: Revision };

type Context = Pick<GateContext, 'kube' | 'podOf' | 'inTurn'>;
type Options = { readonly clock: Clock; readonly onNews: (key: string) => void };

const READS = { perNamespace: 4, total: 16 };
const MIN_PAUSE_MS: Millis = 500;
const MAX_PAUSE_MS: Millis = 5_000;
const TIMEOUT_MS: Millis = 10_000;
/** A busy node may not answer in time. A failed read is repeated so often, even after the end. */
const MAX_FAILED_ROUNDS = 6;
/** A busy log is read in parts of 256 KiB. One round reads at most so many of each container. */
const MAX_PARTS = 8;
const MAX_LINE_LENGTH = 1_000;
/** The work of one turn on the CPU: the characters, times the size of the pattern. */
const MAX_STEPS = 2_000_000;
/** Two reports of one swap differ by the time that their frames took. */
const SAME_SWAP_MS: Millis = 2_000;

export function createLogLineFinder(contextOf: (namespace: string) => Context, options: Options) {
  const { clock, onNews } = options;
  const reads = createLimiter(READS);
  const byPolicy = new Map<Uid, Searches>();
  let isStopped = false;

  return {
    /** The result so far. The first call starts the search, and `onNews` reports its end. */
    find: (policy: ReloadPolicy, uid: Uid, wanted: WantedLine): LogLineState => {
      const searches = searchesOf(policy, wanted.revision);
      const known = searches.byPod.get(uid);
      const isSame = known !== undefined && isSameSwap(known.wanted, wanted);
      // The app may read its files long after the swap, and logs the line only then.
      const isReopened =
        isSame && known.state === 'Missing' && wanted.endsAt > known.wanted.endsAt + SAME_SWAP_MS;
      if (isSame && known.state === 'Awaited') known.wanted = wanted;
      if (isSame && !isReopened) return known.state;

      known?.cancel();
      if (searches.revision !== wanted.revision) dropGonePods(policy, searches, wanted.revision);
      const search: Search = {
        wanted,
        state: 'Awaited',
        failedRounds: 0,
        cursors: new Map(),
        cancel: () => {},
      };
      searches.byPod.set(uid, search);
      schedule(policy, uid, search, 0);
      return search.state;
    },
    forget,
    stop(): void {
      isStopped = true;
      for (const uid of byPolicy.keys()) forget(uid);
    },
  };

  function searchesOf({ metadata: { uid } }: ReloadPolicy, revision: Revision): Searches {
    const searches = byPolicy.get(uid) ?? { byPod: new Map(), revision };
    byPolicy.set(uid, searches);
    return searches;
  }

  function dropGonePods(policy: ReloadPolicy, searches: Searches, revision: Revision): void {
    const { podOf } = contextOf(policy.metadata.namespace);
    searches.revision = revision;
    for (const uid of searches.byPod.keys())
      if (podOf(uid) === undefined) searches.byPod.delete(uid);
  }

  function forget(policyUid: Uid): void {
    for (const { cancel } of byPolicy.get(policyUid)?.byPod.values() ?? []) cancel();
    byPolicy.delete(policyUid);
  }

  function schedule(policy: ReloadPolicy, uid: Uid, search: Search, pauseMs: Millis): void {
    const { namespace, uid: policyUid } = policy.metadata;
    const isCurrent = () => !isStopped && byPolicy.get(policyUid)?.byPod.get(uid) === search;
    const runRound = async (): Promise<void> => {
      if (!isCurrent()) return;
      const startedAt = clock.now();
      const result = await readOn(policy, uid, search, contextOf(namespace)).catch((error) =>
        isKube(error, 'Forbidden') ? 'Unreadable' : null,
      );
      if (!isCurrent()) return;
      const { endsAt } = search.wanted;
      const nextPauseMs = Math.min(Math.max(2 * pauseMs, MIN_PAUSE_MS), MAX_PAUSE_MS);
      const isRepeated = result === null && ++search.failedRounds < MAX_FAILED_ROUNDS;
      if (isRepeated || (result !== 'Found' && startedAt < endsAt))
        return schedule(policy, uid, search, nextPauseMs);
      search.state = result ?? 'Unreadable';
      onNews(keyOf(policy));
    };
    if (isCurrent())
      search.cancel = clock.after(pauseMs, () => void reads.run(namespace, runRound));
  }
}

function isSameSwap(a: WantedLine, b: WantedLine): boolean {
  const isSameMoment = Math.abs(a.swappedAt - b.swappedAt) < SAME_SWAP_MS;
  return a.pattern === b.pattern && a.revision === b.revision && isSameMoment;
}

/** Reads each log from where the last round stopped. */
async function readOn(
  policy: ReloadPolicy,
  uid: Uid,
  { wanted, cursors }: Search,
  context: Context,
): Promise<Exclude<LogLineState, 'Awaited'>> {
  if (isSlowToCompile(wanted.pattern)) return 'Unreadable';
  const access = { ...context, policy, signal: AbortSignal.timeout(TIMEOUT_MS) };
  if (cursors.size === 0) {
    // The sidecar's log has the trigger by the node's clock, so no earlier line can match.
    const { periods } = await readHistory(access, uid);
    const assigned = periods.findLast(({ revision }) => revision === wanted.revision);
    if (assigned === undefined) return 'Unreadable';
    for (const container of wanted.containers) cursors.set(container, assigned.from);
  }
  const pod = context.podOf(uid)?.name ?? '';
  let result: 'Missing' | 'Unreadable' = 'Missing';
  for (const [container, start] of cursors) {
    let since = start;
    for (let part = 0; part < MAX_PARTS; part++) {
      const lines = await readLinesSince(access, pod, container, [since]);
      if (await hasMatch(lines, wanted.pattern, context)) return 'Found';
      const lastAt = lines.at(-1)?.at ?? since;
      if (lastAt === since) break;
      since = lastAt;
      cursors.set(container, since);
      const isPastEnd = since > start + (wanted.endsAt - wanted.swappedAt);
      if (part === MAX_PARTS - 1 && !isPastEnd) result = 'Unreadable';
    }
  }
  return result;
}

async function hasMatch(
  lines: readonly LogLine[],
  pattern: string,
  { inTurn }: Context,
): Promise<boolean> {
  // Any client can write the pattern into an access log.
  const texts = lines
    .filter(({ stamped }) => !stamped.includes('HTTP/'))
    .map(({ stamped }) => withoutStamp(stamped).trimEnd().slice(0, MAX_LINE_LENGTH));
  if (texts.length === 0) return false;
  const compiled = await inTurn(async () => RE2JS.compile(pattern));
  const perTurn = Math.ceil(MAX_STEPS / (compiled.programSize() * MAX_LINE_LENGTH));
  for (let i = 0; i < texts.length; i += perTurn) {
    const some = texts.slice(i, i + perTurn);
    // RE2JS's `test` is usually faster than `find`, but 30 times slower for some patterns.
    if (await inTurn(async () => some.some((text) => compiled.matcher(text).find()))) return true;
  }
  return false;
}
