/**
 * Lets the gate `errors` notice a rejected edit in an app whose phrases we do not know: the app
 * complains right after it gets the edit, and does not on stable.
 *
 * | The canary   | Its new complaint | The gate's verdict                                |
 * | ------------ | ----------------- | ------------------------------------------------- |
 * | has reloaded | names the config  | fails at once                                     |
 * | has reloaded | is a `failure`    | fails after 20 s, and the edit gets a second try  |
 * | was replaced | any               | has the finding `MoreErrors`, after a whole bake  |
 */

import { isKube } from '../../kube/errors.ts';
import type { ComparisonVerdict, Millis, Swap } from '../../model/situation.ts';
import { withoutStamp } from '../../workloads/pod-log.ts';
import { appContainers, readManifest } from '../errors/pods/pod-sources.ts';
import { RECOVERED } from '../errors/recovery.ts';
import { type Bake, type Gate, type GateContext, notJudged, type Outcome } from '../gate.ts';
import { type Complaint, findComplaints, findNewComplaint } from './complaints.ts';
import { isAboutOldFiles } from './refusal-gate.ts';
import { type LogLine, readHistory, readLinesSince, toSinceTime } from './swap-log.ts';

/** A later complaint is not blamed on the swap, or on the app's read of the files. */
const WINDOW_MS = 30_000;
/** A later complaint may be chance, so its edit keeps the second try. */
const PROMPT_MS = 4_000;
/** The fourth measurement of the gate `errors` is the first one after that window. */
const MAX_ROUNDS = 4;
/** A busy node may not answer in time. A search that fails is repeated this often. */
const MAX_FAILED_ROUNDS = 6;
/** A `failure` must be new in this many rounds. Stable may yet log it, as in an outage. */
const FAILURE_ROUNDS = 3;
/**
 * A `failure` that recurs may be logged once more while the pod goes back to stable. That echo must
 * not excuse the second try. The lines of each reload are further apart, due to FAILURE_ROUNDS.
 */
const ECHO_MS = 15_000;
/** Stable is read from several times before the swap, because a busy log is read only in parts. */
const LOOK_BACK_MS = [0, 60_000, 3_600_000];
/** The edit has raised the log level if the canary logs this much more than stable. */
const VERBOSE = { factor: 4, lines: 200 };
const TIMEOUT_MS = 4_000;

type Context = Pick<GateContext, 'kube' | 'podOf' | 'inTurn'>;
type Search = Context & Bake & { readonly signal: AbortSignal };
/** The complaints of one container of the canary. `since` is its swap, or when it became Ready. */
type CanaryLog = {
  readonly name: string;
  readonly container: string;
  readonly since: Millis;
  /** The entries that are no complaint. They were logged until `spanMs` after `since`. */
  readonly otherLines: number;
  readonly spanMs: Millis;
  readonly complaints: readonly (Complaint & LogLine)[];
};
type Found = {
  readonly effect: (typeof EFFECTS)[number];
  readonly message: string;
  readonly isPrompt?: boolean;
};

/** The rows of the table above. */
const EFFECTS = ['fails', 'fails later', 'finding'] as const;

/** Without a complaint, the gate's own result stands. A quiet or unreadable log proves nothing. */
export function withRejectedReloads(gate: Gate, context: Context): Gate {
  let rounds = 0;
  let failedRounds = 0;
  let reads = 0;
  let found: Found | undefined;
  let sightings = 0;
  /** Stable explains these complaints, so it is not read for them again. */
  const explained = new Set<string>();

  return {
    ...gate,
    measure: async (bake, signal) => {
      const { swaps = [] } = bake.measure;
      const isEnabled = bake.policy.spec.gates.errors?.rejectedReloads !== 'Ignore';
      if (!isEnabled) return await gate.measure(bake, signal);

      const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const search = { ...context, ...bake, signal: limited };
      if (bake.measure.isAfterRollback && swaps.length > 0) return await judgeReturn(search, swaps);

      // An app that polls its files may read them long after the swap. The window then reopens.
      const readsNow = swaps.filter(({ readAfterMs }) => readAfterMs !== undefined).length;
      if (readsNow > reads) [reads, rounds] = [readsNow, 0];
      const isOpen = rounds < MAX_ROUNDS || found?.effect === 'fails later';
      const isDue = isOpen && found?.effect !== 'fails' && failedRounds < MAX_FAILED_ROUNDS;
      const due = isDue ? swaps : [];
      const [outcome, ...results] = await Promise.all([
        gate.measure(bake, signal),
        ...due.map((swap) => searchCanary(search, swap, explained).catch(toFailure)),
      ]);
      recordRound(results);
      const isClean = found === undefined && !results.includes(null);
      return isClean ? outcome : applyComplaint(outcome, found);
    },
  };

  /** `results` has one entry for each search: see {@link toFailure}. */
  function recordRound(results: readonly (Found | null | undefined)[]): void {
    const hasFailed = results.includes(null);
    const isComplete = results.length > 0 && !hasFailed;
    const [worst] = EFFECTS.flatMap((it) => results.find((one) => one?.effect === it) ?? []);
    if (hasFailed) failedRounds += 1;
    if (isComplete) rounds += 1;
    if (worst !== undefined || isComplete) found = worst;
    sightings = found?.effect === 'fails later' ? sightings + 1 : 0;
    if (found !== undefined && sightings >= FAILURE_ROUNDS) found = { ...found, effect: 'fails' };
  }
}

/** The bake does not end early after a complaint, or while the search has no result. */
function applyComplaint(outcome: Outcome, found: Found | undefined): Outcome {
  if (found?.effect === 'fails') {
    const { message, isPrompt } = found;
    const verdict = { kind: 'compared', state: 'certain', isRejection: true, message } as const;
    return isPrompt ? { ...verdict, isSevere: true } : verdict;
  }
  if (outcome.kind !== 'compared') return outcome;
  const { hasSeenEnough: _, ...unfinished } = outcome;
  const mayRefuse = outcome.state === 'suspect' || outcome.state === 'certain';
  if (found === undefined || mayRefuse) return unfinished;
  const state = found.effect === 'fails later' ? 'rising' : outcome.state;
  const message = found.effect === 'finding' ? `tolerated: ${found.message}` : found.message;
  return { ...unfinished, state, finding: 'MoreErrors', message };
}

/** Null if the search is worth repeating. An operator without the right to read logs has none. */
function toFailure(error: unknown): null | undefined {
  return isKube(error, 'Forbidden') ? undefined : null;
}

/** An app that complains about its old files, too, may complain at each reload. */
async function judgeReturn(search: Search, swaps: readonly Swap[]): Promise<ComparisonVerdict> {
  for (const swap of swaps) {
    const logs = await readCanary(search, swap);
    if (logs.length === 0) return notJudged('no log was read');
    if (logs.some(({ complaints }) => complaints.some(isAboutConfig)))
      return { kind: 'compared', state: 'rising', message: 'the app complains on stable, too' };
  }
  return RECOVERED;
}

function isAboutConfig({ kind }: Complaint): boolean {
  return kind !== 'failure';
}

/** The message does not quote the line, which may contain a Secret. */
async function searchCanary(search: Search, swap: Swap, explained: Set<string>) {
  for (const log of await readCanary(search, swap)) {
    const keyOf = ({ words }: Complaint) => `${swap.uid} ${log.container} ${words}`;
    const complaints = log.complaints.filter((it) => !explained.has(keyOf(it)));
    if (complaints.length === 0) continue;

    const controls = (swap.isReplaced ? swap.peers : [swap.uid, ...swap.peers]).filter((uid) =>
      // A new template may have added the container.
      (search.podOf(uid)?.containers ?? [{ name: log.container }]).some(
        ({ name }) => name === log.container,
      ),
    );
    const onStable = await Promise.all(controls.map((uid) => readOnStable(search, uid, swap, log)));
    // Many apps log some failure at each start. A replaced pod has no second try to rule that out.
    const isComparable = !swap.isReplaced || onStable.some(({ hasStart }) => hasStart);
    // A higher level reveals old complaints. Not all programs mark their debug lines.
    const usualLines = Math.max(0, ...onStable.map(({ otherLines }) => otherLines));
    const isVerbose =
      onStable.length > 0 && log.otherLines > VERBOSE.factor * usualLines + VERBOSE.lines;
    const counts = ({ kind }: Complaint) =>
      kind === 'config error' ? onStable.length > 0 : isComparable && !isVerbose;
    const first = findNewComplaint(
      complaints.filter(counts),
      onStable.map((it) => it.complaints),
    );
    if (first !== undefined) return describeComplaint(search, swap, log, first);
    for (const complaint of complaints) explained.add(keyOf(complaint));
  }
  return undefined;
}

function describeComplaint(
  { policy }: Search,
  { isReplaced }: Swap,
  { name, container, since }: CanaryLog,
  complaint: Complaint & LogLine,
): Found {
  const what = isAboutConfig(complaint) ? 'an error about its config' : 'a new failure';
  const see = `See kubectl logs -n ${policy.metadata.namespace} ${name} -c ${container}`;
  if (isReplaced)
    return { effect: 'finding', message: `${name} logged ${what} at its start. ${see}` };
  const message = `${name} logged ${what} right after the edit. ${see} --since-time=${toSinceTime(since)}`;
  if (!isAboutConfig(complaint)) return { effect: 'fails later', message };
  return { effect: 'fails', message, isPrompt: complaint.at <= since + PROMPT_MS };
}

/** The complaints of each container since the pod got the measured revision, if it has that. */
async function readCanary(search: Search, swap: Swap): Promise<readonly CanaryLog[]> {
  const { name, readyAt, periods } = await readHistory(search, swap.uid);
  const current = periods.at(-1);
  if (!swap.isReplaced && current?.revision !== search.measure.candidate) return [];
  const since = swap.isReplaced ? readyAt : (current?.from ?? 0);
  const readAt = since + (swap.readAfterMs ?? 0);
  const starts = swap.isReplaced ? [0] : [since, Math.max(since, readAt - PROMPT_MS)];
  const isBlamed = ({ at, stamped }: LogLine) =>
    at <= readAt + WINDOW_MS && (swap.isReplaced || !isAboutOldFiles(stamped, at - since));
  const readContainer = async (container: string) => {
    const lines = await readLinesSince(search, name, container, starts);
    const all = await keepComplaints(search, lines);
    const otherLines = countEntries(lines) - all.length;
    const spanMs = Math.max(0, (lines.at(-1)?.at ?? 0) - since);
    return { name, container, since, otherLines, spanMs, complaints: all.filter(isBlamed) };
  };
  return await Promise.all((await listContainers(search, name)).map(readContainer));
}

/** The gate `refusal` knows its own container better. */
async function listContainers({ kube, policy }: Search, pod: string): Promise<readonly string[]> {
  const manifest = await readManifest(kube, policy.metadata.namespace, pod);
  const all = manifest === undefined ? [] : appContainers(manifest).map(({ name }) => name);
  return all.filter((name) => name !== policy.spec.gates.refusal?.container);
}

/**
 * A pod's complaints while it had stable, including those at its start and at its last reload of
 * stable. The complaint about an earlier typo does not excuse the next typo. Without `hasStart`,
 * the kubelet may have rotated the start out of the log.
 */
async function readOnStable(search: Search, uid: string, swap: Swap, canary: CanaryLog) {
  const { stable, isReplaced } = swap;
  const { name, readyAt, periods } = await readHistory(search, uid);
  const reloadedAt = periods.findLast(({ revision }) => revision === stable)?.from;
  const starts = [
    ...(reloadedAt === undefined ? [] : [reloadedAt - ECHO_MS, reloadedAt]),
    ...LOOK_BACK_MS.map((ms) => Math.max(0, canary.since - ms)),
  ];
  const lines = await readLinesSince(search, name, canary.container, [0, ...starts]);
  const isAtBoot = ({ at }: LogLine) => at <= readyAt + WINDOW_MS;
  // The sidecar's log may no longer say which revision the pod had in between.
  const known = lines.filter((it) => isAtBoot(it) || it.at >= Math.min(...starts));
  const all = await keepComplaints(search, known);

  const isAtReload = ({ at }: LogLine) =>
    periods.some(({ from }) => from <= at && at <= from + WINDOW_MS);
  const hasStable = ({ at }: LogLine) =>
    (periods.findLast(({ from }) => from <= at)?.revision ?? stable) === stable;
  const atReturn = all.filter(
    ({ kind, at }) => kind === 'failure' && Math.abs(at - (reloadedAt ?? -Infinity)) <= ECHO_MS,
  );
  const ongoing = new Set(atReturn.filter((it) => !hasStable(it)).map(({ words }) => words));
  const echoes = new Set(atReturn.filter(({ words }) => ongoing.has(words)));
  // A pod may have started on an older revision. That is still the only start to compare with.
  const usual = all.filter(
    (it) => (isReplaced && isAtBoot(it)) || (hasStable(it) && !echoes.has(it)),
  );
  // The read of a verbose canary is cut short, so stable is counted for the same time.
  const countBetween = (from: Millis, to: Millis) =>
    countEntries(lines.filter(({ at }) => from <= at && at <= to + canary.spanMs));
  return {
    hasStart: lines.slice(0, 1).every(isAtBoot),
    otherLines: Math.max(countBetween(0, readyAt), countBetween(canary.since, canary.since)),
    complaints: usual.map((it) => ({ ...it, isAtStart: isAtBoot(it) || isAtReload(it) })),
  };
}

/** An indented line belongs to the entry above it. */
function countEntries(lines: readonly LogLine[]): number {
  return lines.filter(({ stamped }) => /^\S/.test(withoutStamp(stamped))).length;
}

function keepComplaints({ inTurn }: Search, lines: readonly LogLine[]) {
  return inTurn(async () => {
    const complaints = findComplaints(lines.map(({ stamped }) => withoutStamp(stamped)));
    return lines.flatMap((line, i) => (complaints[i] ? { ...complaints[i], ...line } : []));
  });
}
