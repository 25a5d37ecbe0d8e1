/**
 * Prepares three inputs of the planner: a policy's settings, whether one of its cron windows is
 * open, and whether its namespace or the whole cluster is frozen.
 */

import { isDeepStrictEqual } from 'node:util';
import { Cron } from 'croner';
import { millis } from '../../crds/duration.ts';
import { commandOf, handleToWire } from '../../crds/handles/handle.ts';
import { LISTED_MESSAGE_MAX } from '../../crds/kind.ts';
import {
  DEFAULT_WAVES,
  type ReloadPolicy,
  type ReloadPolicySpec,
} from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import { describeCheckGate } from '../gates/exec/check-gate.ts';
import { exec } from '../gates/exec/exec-gate.ts';
import { mapGates } from '../gates/table.ts';
import type { Millis, Policy, Trigger, Window } from '../model/situation.ts';
import { digestHandle } from '../protocol/protocol.ts';
import { FEW_FILES } from '../sources/content.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import { cut } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';
import { Problem } from '../text/problem.ts';

/** The time that a sidecar needs to write one file on a busy node. */
const WRITE_MS_PER_FILE = 2;

/**
 * The planner's policy has durations in ms, and no absent fields. `files`: the file count of the
 * largest revision in use.
 */
export function toPlannerPolicy(spec: ReloadPolicySpec, files = 0): Policy {
  const check = describeCheckGate(spec.handle);
  const verified = findVerifiedSource(spec);
  return {
    waves: spec.waves.map(({ upTo, bake, minBake, approval, spread }) => ({
      upTo,
      bakeMs: millis(bake),
      ...(minBake !== undefined && { minBakeMs: millis(minBake) }),
      approval: approval === 'Required',
      spread: spread ?? null,
    })),
    timeoutMs:
      millis(spec.handle.restart?.timeout ?? spec.handle.timeout) +
      (files > FEW_FILES ? files * WRITE_MS_PER_FILE : 0),
    ...(!spec.handle.restart && {
      handleDigest: digestHandle({
        ...handleToWire(spec.handle),
        ...commandOf(spec.handle),
        check: spec.handle.check,
      }),
    }),
    ...(spec.handle.verify?.workers && { verifiesWorkers: true }),
    ...(verified && { verifiedSource: keyOfSource(verified) }),
    ...(spec.handle.verify?.log !== undefined && { verifiesLog: true }),
    ...(spec.handle.fileWatch && { watchesFiles: true }),
    ...(spec.preflight.command && { hasPreflightCommand: true }),
    ...(commandOf(spec.handle) && { isBlindToStart: true }),
    retries: spec.handle.retries,
    restarts: spec.gates.readiness.restarts,
    maxUnavailable: spec.maxUnavailable,
    maxFailures: spec.maxFailures,
    paused: spec.paused,
    trigger: readTrigger(spec),
    deadlineMs: millis(spec.deadline),
    onFailure: spec.onFailure,
    onNewRevision: spec.onNewRevision,
    releases: spec.releases ?? 'WithConfig',
    ...(spec.renewalApproval === 'Skip' && { renewalsSkipApproval: true }),
    hasSources: spec.sources.length > 0,
    ...readReleaseBudget(spec),
    gates: mapGates(spec.gates, (kind, entry) => kind.plan(entry)),
    ...(check && { checkGate: exec.plan(check) }),
  };
}

/** The source that `verify.http.equals` names. */
export function findVerifiedSource({
  handle,
  sources,
}: Pick<ReloadPolicySpec, 'handle' | 'sources'>): Source | undefined {
  const wanted = handle.verify?.http?.equals?.source;
  if (wanted === undefined) return undefined;
  return sourcesOf(sources).find(({ name, object = name }) => object === wanted);
}

/**
 * `releaseBudget` may shorten bake times. It applies only to the default waves, so that it never
 * shortens a bake time that a user chose.
 */
function readReleaseBudget({
  releaseBudget,
  waves,
}: ReloadPolicySpec): Pick<Policy, 'releaseBudgetMs'> {
  if (releaseBudget === undefined) return {};
  const written = waves.map(({ upTo, bake, minBake }) => ({
    upTo,
    bake,
    ...(minBake && { minBake }),
  }));
  return isDeepStrictEqual(written, DEFAULT_WAVES)
    ? { releaseBudgetMs: millis(releaseBudget) }
    : {};
}

/**
 * Several sources are usually edited one after another, so the default waits 2 s for the next edit.
 */
function readTrigger({ trigger, sources }: ReloadPolicySpec): Trigger {
  const quiet = trigger.quiet ?? (sources.length === 1 ? '0s' : '2s');
  return {
    quietMs: millis(quiet),
    maxWaitMs: millis(trigger.maxWait),
    minIntervalMs: millis(trigger.minInterval),
    renewalIntervalMs: millis(trigger.renewalInterval),
  };
}

type WindowSpec = NonNullable<ReloadPolicySpec['windows']>[number];

/** A window that opens by a cron schedule, and stays open for `lastsMs`. */
type Opening = { readonly cron: Cron; readonly lastsMs: Millis };

/**
 * At most this many openings are joined into one window. Without a limit, `* * * * *` for 1m would
 * loop for ever.
 */
const MAX_JOINED = 20;

/**
 * The search for the next opening ends after this many years. The rarest useful day is 29 February.
 */
const YEARS_AHEAD = 4;

/** A cached result with its input. It is valid until the window opens or closes. */
export type KnownWindows = {
  readonly specs: readonly WindowSpec[];
  readonly since: Millis;
  readonly window: Window;
};

/**
 * Returns the state of the policy's windows. `known` is the leader's cache, by the policy's uid.
 */
export function windowNow(
  known: Map<string, KnownWindows>,
  { metadata, spec }: ReloadPolicy,
  now: Millis,
): Window {
  const answer = knownWindows(known.get(metadata.uid), spec.windows ?? [], now);
  known.set(metadata.uid, answer);
  return answer.window;
}

/** Returns `known` while it is valid. A search costs milliseconds, and every reconcile asks. */
export function knownWindows(
  known: KnownWindows | undefined,
  specs: readonly WindowSpec[],
  now: Millis,
): KnownWindows {
  const isCurrent =
    known !== undefined && now >= known.since && now < (known.window.changesAt ?? Infinity);
  return isCurrent && isDeepStrictEqual(known.specs, specs)
    ? known
    : { specs, since: now, window: windowOf(specs, now) };
}

/**
 * Returns whether rollouts may go forward now, and when that changes. Without windows they always
 * may. The result has a `mistake` for an invalid cron or time zone. The API server cannot check
 * these.
 */
export function windowOf(specs: readonly WindowSpec[] = [], now: Millis): Window {
  if (specs.length === 0) return { open: true, changesAt: null };
  const openings: Opening[] = [];
  for (const [index, spec] of specs.entries()) {
    const opening = parseOpening(spec, index, now);
    // Stop at the first mistake: a search that finds nothing is slow.
    if (opening instanceof Problem)
      return { open: false, changesAt: null, mistake: opening.message };
    openings.push(opening);
  }
  return joinOpenings(openings, now);
}

/** Joins windows that overlap or touch. The result closes when the last of them closes. */
function joinOpenings(openings: readonly Opening[], now: Millis): Window {
  const upcoming = openings.map((opening) => ({ opening, opensAt: now }));
  let openUntil = now;
  // Each step takes the earliest opening. If it begins by `openUntil`, it may extend the window.
  for (let stepsLeft = openings.length + MAX_JOINED; stepsLeft > 0; stepsLeft--) {
    const next = upcoming.reduce((first, it) => (it.opensAt < first.opensAt ? it : first));
    if (next.opensAt > openUntil) break;
    const time = openUntil;
    openUntil = Math.max(openUntil, lastClosingTime(next.opening, time));
    next.opensAt = next.opening.cron.nextRun(new Date(time))?.getTime() ?? Number.POSITIVE_INFINITY;
  }
  return openUntil > now
    ? { open: true, changesAt: openUntil }
    : { open: false, changesAt: Math.min(...upcoming.map(({ opensAt }) => opensAt)) };
}

/** Returns the end of the last opening that began at or before `time`. */
function lastClosingTime({ cron, lastsMs }: Opening, time: Millis): Millis {
  // An opening at exactly `time` counts. Croner searches strictly before a time, in whole seconds.
  const [opened] = cron.previousRuns(1, new Date(Math.floor(time / 1000) * 1000 + 1000));
  return opened === undefined ? Number.NEGATIVE_INFINITY : opened.getTime() + lastsMs;
}

/** Returns a Problem if the window is invalid, or never opens. */
function parseOpening(
  { cron: text, duration, timeZone }: WindowSpec,
  index: number,
  now: Millis,
): Opening | Problem {
  const field = `spec.windows[${index}]`;
  const timezone = canonicalZone(timeZone);
  if (timezone === null)
    return new Problem(
      `${field}.timeZone "${timeZone}" is not understood: use a time zone such as Europe/Berlin`,
    );
  const year = new Date(now).getUTCFullYear();
  try {
    // Daylight saving works as in Vixie cron: a skipped time opens right after the skip, and a
    // repeated time opens the first time. Without a range of years, croner searches 400 years for a
    // date that never comes. That takes up to a second.
    const options = {
      timezone,
      mode: '7-part',
      fixedTimeRule: 'no-wildcard',
      paused: true,
    } as const;
    const cron = new Cron(`0 ${text} ${year - 1}-${year + YEARS_AHEAD}`, options);
    if (cron.nextRun(new Date(now)) !== null) return { cron, lastsMs: millis(duration) };
    return new Problem(
      `${field}.cron "${text}" never opens in the next ${YEARS_AHEAD} years: use a date and time that exist, or remove it`,
    );
  } catch (error) {
    return new Problem(
      `${field}.cron "${text}" is not understood: ${error instanceof Error ? error.message.replace(/^CronPattern: /, '') : String(error)}`,
    );
  }
}

/**
 * Returns the canonical name of a time zone, or null if it is invalid. Croner caches 50 KB for each
 * spelling, such as `europe/BERLIN`, so the number of distinct names must stay small.
 */
function canonicalZone(name: string): string | null {
  try {
    const zone = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    // Offsets such as `+0001` would be 2,880 more names. Real ones are whole quarters of an hour.
    return /^[+-]\d\d:(?!00|15|30|45)/.test(zone) ? null : zone;
  } catch {
    return null;
  }
}

/**
 * This annotation freezes a Namespace, and its value is the reason. On the operator's Namespace it
 * freezes the whole cluster.
 */
export const FREEZE_ANNOTATION = 'fleetreload.dev/freeze';

/**
 * Returns the reason of a Namespace's freeze, or null if it is not frozen. An empty annotation
 * freezes too.
 */
export function freezeIn(annotations: Readonly<Record<string, string>> | undefined): string | null {
  const annotation = annotations?.[FREEZE_ANNOTATION];
  if (annotation === undefined) return null;
  const line = oneLine(annotation);
  return line === '' ? 'no reason given' : cut(line, LISTED_MESSAGE_MAX);
}

/**
 * Returns why rollouts in the namespace are frozen, or null. `reasonIn` reads the watch's cache.
 */
export function freezeOf(
  namespace: string,
  operatorNamespace: string,
  reasonIn: (namespace: string) => string | null | undefined,
): string | null {
  const everywhere = reasonIn(operatorNamespace) ?? null;
  if (everywhere !== null) return `the cluster is frozen: ${everywhere}`;
  const here = reasonIn(namespace) ?? null;
  return here === null ? null : `the namespace ${namespace} is frozen: ${here}`;
}
