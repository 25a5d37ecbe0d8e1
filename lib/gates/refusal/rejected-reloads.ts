/**
 * Lets the gate `errors` notice a rejected reload in an app whose phrases we do not know: the app
 * complains about its config right after the swap, and does not on stable.
 *
 * The sidecar's log says which revision a pod had at each moment, by the same clock as the app's
 * log. So the complaint about an earlier typo does not excuse the next typo.
 */

import { text } from 'node:stream/consumers';
import { sidecarOf } from '../../inject/claim.ts';
import { isKube } from '../../kube/errors.ts';
import type { ComparisonVerdict, Millis, Swap } from '../../model/situation.ts';
import { isObject, parseJson } from '../../text/json.ts';
import { openLog, readStamp, withoutStamp } from '../../workloads/pod-log.ts';
import { appContainers, readManifest } from '../errors/pods/pod-sources.ts';
import { RECOVERED } from '../errors/recovery.ts';
import { type Bake, type Gate, type GateContext, notJudged } from '../gate.ts';
import { findComplaint } from './complaints.ts';
import { isAboutOldFiles } from './refusal-gate.ts';

/** A later complaint is not blamed on the swap. */
const WINDOW_MS = 30_000;
/** A later complaint may be chance, so its edit keeps the second try. */
const PROMPT_MS = 4_000;
/** The fourth measurement of the gate `errors` is the first one after that window. */
const MAX_ROUNDS = 4;
/** A busy node may not answer in time. A search that fails is repeated this often. */
const MAX_FAILED_ROUNDS = 6;
/**
 * A read of a busy log covers only seconds. So stable is read from several times before the swap.
 */
const LOOK_BACK_MS = [0, 60_000, 3_600_000];
/** With this many complaints on stable, in any words, one more proves nothing. */
const NOISY_COMPLAINTS = 3;
const MAX_LOG_BYTES = 256 * 1024;
const MAX_SIDECAR_LINES = 500;
const TIMEOUT_MS = 4_000;

type Context = Pick<GateContext, 'kube' | 'podOf' | 'inTurn'>;
type Search = Context & Bake & { readonly signal: AbortSignal };
/** `periods` has the revisions that the pod was assigned, oldest first. */
type PodHistory = {
  readonly name: string;
  readonly periods: readonly { readonly revision: unknown; readonly from: Millis }[];
};
type Complaint = { readonly at: Millis; readonly words: string; readonly line: string };

/** Without a rejection, the gate's own result stands. A quiet or unreadable log proves nothing. */
export function withRejectedReloads(gate: Gate, context: Context): Gate {
  let rounds = 0;
  let failedRounds = 0;
  let rejection: ComparisonVerdict | undefined;

  return {
    ...gate,
    measure: async (bake, signal) => {
      const { swaps = [] } = bake.measure;
      const isEnabled = bake.policy.spec.gates.errors?.rejectedReloads !== 'Ignore';
      if (!isEnabled || swaps.length === 0) return await gate.measure(bake, signal);

      const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const search = { ...context, ...bake, signal: limited };
      if (bake.measure.isAfterRollback) return await judgeReturn(search, swaps);

      const isOpen = rounds < MAX_ROUNDS && failedRounds < MAX_FAILED_ROUNDS;
      const due = rejection === undefined && isOpen ? swaps : [];
      const [outcome, ...found] = await Promise.all([
        gate.measure(bake, signal),
        ...due.map((swap) => findRejection(search, swap).catch(toFailure)),
      ]);
      rejection ??= found.find((it) => it !== null && it !== undefined);
      if (rejection !== undefined) return rejection;

      const hasFailed = found.includes(null);
      if (hasFailed) failedRounds += 1;
      else rounds += 1;
      if (!hasFailed || outcome.kind !== 'compared') return outcome;
      const { hasSeenEnough: _, ...unfinished } = outcome;
      return unfinished;
    },
  };
}

/** Null if the search is worth repeating. An operator without the right to read logs has none. */
function toFailure(error: unknown): null | undefined {
  return isKube(error, 'Forbidden') ? undefined : null;
}

/** An app that complains about its old files, too, may complain at each reload. */
async function judgeReturn(search: Search, swaps: readonly Swap[]): Promise<ComparisonVerdict> {
  for (const { uid } of swaps) {
    const logs = await readSinceSwap(search, uid);
    if (logs.length === 0) return notJudged('no log was read');
    if (logs.some(({ complaints }) => complaints.length > 0))
      return { kind: 'compared', state: 'rising', message: 'the app complains on stable, too' };
  }
  return RECOVERED;
}

/** The complaints of each container since the pod got the measured revision, if it has that. */
async function readSinceSwap(search: Search, uid: string) {
  const { name, periods } = await readHistory(search, uid);
  const current = periods.at(-1);
  if (current?.revision !== search.measure.candidate) return [];
  const swappedAt = current.from;
  const readContainer = async (container: string) => {
    const complaints = (await readComplaints(search, name, container, swappedAt)).filter(
      ({ at, line }) => at <= swappedAt + WINDOW_MS && !isAboutOldFiles(line, at - swappedAt),
    );
    return { name, container, swappedAt, complaints };
  };
  return await Promise.all((await listContainers(search, name)).map(readContainer));
}

/** The message does not quote the line, which may contain a Secret. */
async function findRejection(search: Search, swap: Swap): Promise<ComparisonVerdict | undefined> {
  const { policy } = search;
  for (const { name, container, swappedAt, complaints } of await readSinceSwap(search, swap.uid)) {
    if (complaints.length === 0) continue;

    const onStable = await Promise.all(
      [swap.uid, ...swap.peers].map((uid) =>
        readOnStable(search, uid, { container, swappedAt, stable: swap.stable }),
      ),
    );
    const isNoisy = onStable.some(({ length }) => length >= NOISY_COMPLAINTS);
    const usual = new Set(onStable.flat().map(({ words }) => words));
    const first = complaints.find(({ words }) => !usual.has(words));
    if (isNoisy || first === undefined) continue;
    const message = `${name} logged an error about its config right after the edit. See kubectl logs -n ${policy.metadata.namespace} ${name} -c ${container} --since-time=${toSinceTime(swappedAt)}`;
    const isPrompt = first.at <= swappedAt + PROMPT_MS;
    return {
      kind: 'compared',
      state: 'certain',
      isRejection: true,
      ...(isPrompt && { isSevere: true }),
      message,
    };
  }
  return undefined;
}

/** The gate `refusal` knows its own container better. */
async function listContainers({ kube, policy }: Search, pod: string): Promise<readonly string[]> {
  const manifest = await readManifest(kube, policy.metadata.namespace, pod);
  const all = manifest === undefined ? [] : appContainers(manifest).map(({ name }) => name);
  return all.filter((name) => name !== policy.spec.gates.refusal?.container);
}

/** A pod's complaints while it had stable, including those at its last reload of stable. */
async function readOnStable(
  search: Search,
  uid: string,
  { container, swappedAt, stable }: { container: string; swappedAt: Millis; stable: string },
): Promise<readonly Complaint[]> {
  const { name, periods } = await readHistory(search, uid);
  const reloads = periods.filter(({ revision }) => revision === stable).map(({ from }) => from);
  const starts = [...reloads.slice(-1), ...LOOK_BACK_MS.map((ms) => swappedAt - ms)];
  const reads = await Promise.all(starts.map((it) => readComplaints(search, name, container, it)));
  const byLine = new Map(reads.flat().map((it) => [it.line, it]));
  const revisionAt = (at: Millis) => periods.findLast(({ from }) => from <= at)?.revision ?? stable;
  return [...byLine.values()].filter(({ at }) => revisionAt(at) === stable);
}

async function readHistory(search: Search, uid: string): Promise<PodHistory> {
  const pod = search.podOf(uid);
  if (pod === undefined) throw new Error('the pod is gone');
  const container = sidecarOf(search.policy)({ managed: false, ...pod });
  if (container === null) return { name: pod.name, periods: [] };

  const lines = await readLines(search, pod.name, { container, tailLines: MAX_SIDECAR_LINES });
  const assignments = lines.flatMap((line) => {
    const entry = parseJson(withoutStamp(line));
    if (!isObject(entry) || entry['event'] !== 'Assigned') return [];
    // The kubelet may stamp this line later than the app's answer, so the sidecar's time counts.
    return { revision: entry['revision'], from: Date.parse(String(entry['ts'])) };
  });
  // The operator repeats the assignment on each reconnect.
  const periods = assignments.filter((it, i) => it.revision !== assignments[i - 1]?.revision);
  return { name: pod.name, periods };
}

async function readComplaints(
  search: Search,
  pod: string,
  container: string,
  since: Millis,
): Promise<readonly Complaint[]> {
  const lines = await readLines(search, pod, { container, sinceTime: toSinceTime(since) });
  return await search.inTurn(async () =>
    lines.flatMap((line) => {
      const at = readStamp(line);
      const words = at >= since ? findComplaint(withoutStamp(line)) : null;
      return words === null ? [] : { at, words, line };
    }),
  );
}

/** Whole lines, each of which begins with the node's time. */
async function readLines({ kube, policy, signal }: Search, name: string, range: object) {
  const pod = { namespace: policy.metadata.namespace, name };
  const query = { ...range, timestamps: true, limitBytes: MAX_LOG_BYTES };
  return (await text(await openLog(kube, pod, query, signal))).split('\n').slice(0, -1);
}

function toSinceTime(at: Millis): string {
  return `${new Date(at).toISOString().slice(0, 19)}Z`;
}
