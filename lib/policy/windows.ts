import { isDeepStrictEqual } from 'node:util';
import { Cron } from 'croner';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy, ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Millis, Situation, Window } from '../../operator/plan/situation.ts';
import { LISTED_MESSAGE_MAX } from '../../crds/message.ts';
import { cut } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';

type Spec = NonNullable<ReloadPolicySpec['windows']>[number];

/** One that opens again and again, and for how long. */
type Opening = { readonly cron: Cron; readonly lastsMs: Millis };

/** Openings that are joined into one stretch before it is taken as it stands: `* * * * *` for 1m never closes. */
const MAX_JOINED = 20;

/** A search ends there: the rarest day that people mean is 29 February. */
const YEARS_AHEAD = 4;

/** `mistake`: a cron or a zone that means nothing, in words for the user; the API server cannot tell. */
type Windows = { readonly kind: 'window'; readonly window: Window } | { readonly kind: 'mistake'; readonly message: string };

/** An answer, and what it answers: it holds until the window turns. */
export type KnownWindows = { readonly specs: readonly Spec[]; readonly since: Millis; readonly windows: Windows };

/** `known`: by the policy's uid, as this leader remembers them. */
export function windowNow(known: Map<string, KnownWindows>, { metadata, spec }: ReloadPolicy, now: Millis): Situation['window'] {
  const answer = knownWindows(known.get(metadata.uid), spec.windows ?? [], now);
  known.set(metadata.uid, answer);
  const { windows } = answer;
  return windows.kind === 'window' ? windows.window : { open: false, changesAt: null, mistake: windows.message };
}

/** The same answer as long as it holds: a search costs milliseconds, and a reconcile asks each time. */
export function knownWindows(known: KnownWindows | undefined, specs: readonly Spec[], now: Millis): KnownWindows {
  if (known !== undefined && now >= known.since && !hasTurned(known.windows, now) && isDeepStrictEqual(known.specs, specs)) return known;
  return { specs, since: now, windows: windowOf(specs, now) };
}

function hasTurned(windows: Windows, now: Millis): boolean {
  return windows.kind === 'window' && windows.window.changesAt !== null && windows.window.changesAt <= now;
}

/** Whether rollouts may go forward now, and when that changes; without windows they always may. */
export function windowOf(specs: readonly Spec[] = [], now: Millis): Windows {
  if (specs.length === 0) return { kind: 'window', window: { open: true, changesAt: null } };
  const openings: Opening[] = [];
  for (const [index, spec] of specs.entries()) {
    const opening = openingOf(spec, index, now);
    // The rest is not looked at: each search that finds nothing is a long one.
    if (typeof opening === 'string') return { kind: 'mistake', message: opening };
    openings.push(opening);
  }
  return { kind: 'window', window: among(openings, now) };
}

/** Windows that overlap or meet are one: it closes with the last of them. Each is looked at again only when it has opened once more. */
function among(openings: readonly Opening[], now: Millis): Window {
  const coming = openings.map((opening) => ({ opening, opensAt: now }));
  let until = now;
  for (let looks = openings.length + MAX_JOINED; looks > 0; looks--) {
    const next = coming.reduce((first, it) => (it.opensAt < first.opensAt ? it : first));
    if (next.opensAt > until) break;
    const by = until;
    until = Math.max(until, closingOf(next.opening, by));
    next.opensAt = next.opening.cron.nextRun(new Date(by))?.getTime() ?? Number.POSITIVE_INFINITY;
  }
  return until > now ? { open: true, changesAt: until } : { open: false, changesAt: Math.min(...coming.map(({ opensAt }) => opensAt)) };
}

/** When the one that opened last, by then, closes. */
function closingOf({ cron, lastsMs }: Opening, by: Millis): Millis {
  // What opens at that very moment is open. Croner looks before a moment, in whole seconds.
  const [opened] = cron.previousRuns(1, new Date(Math.floor(by / 1000) * 1000 + 1000));
  return opened === undefined ? Number.NEGATIVE_INFINITY : opened.getTime() + lastsMs;
}

/** A sentence where it is not understood, or never opens. */
function openingOf({ cron: text, duration, timeZone }: Spec, index: number, now: Millis): Opening | string {
  const at = `spec.windows[${index}]`;
  const timezone = zoneOf(timeZone);
  if (timezone === null) return `${at}.timeZone "${timeZone}" is not understood: it is no time zone such as Europe/Berlin`;
  const year = new Date(now).getUTCFullYear();
  try {
    // As in Vixie's cron: a time that the clocks skip opens when they have skipped it, and one that comes twice opens at its first.
    // Without years, croner looks through 400 of them for what never comes, which takes up to a second.
    const options = { timezone, mode: '7-part', fixedTimeRule: 'no-wildcard', paused: true } as const;
    const cron = new Cron(`0 ${text} ${year - 1}-${year + YEARS_AHEAD}`, options);
    if (cron.nextRun(new Date(now)) !== null) return { cron, lastsMs: millis(duration) };
    return `${at}.cron "${text}" never opens in the next ${YEARS_AHEAD} years: name a day and a time that come, or remove it`;
  } catch (error) {
    return `${at}.cron "${text}" is not understood: ${error instanceof Error ? error.message.replace(/^CronPattern: /, '') : String(error)}`;
  }
}

/** Its one name, or null: croner keeps 50 KB for each name, and `europe/BERLIN` is one more way to write the same. */
function zoneOf(name: string): string | null {
  try {
    const zone = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    // Offsets such as `+0001` would be 2,880 more names. Real ones are whole quarters of an hour.
    return /^[+-]\d\d:(?!00|15|30|45)/.test(zone) ? null : zone;
  } catch {
    return null;
  }
}

/** On a Namespace, with the reason; on the operator's own it freezes the whole cluster. */
export const FREEZE_ANNOTATION = 'fleetreload.dev/freeze';

/** What a Namespace says: the reason, or null where it freezes nothing. An empty reason freezes too. */
export function freezeIn(annotations: Readonly<Record<string, string>> | undefined): string | null {
  const said = annotations?.[FREEZE_ANNOTATION];
  if (said === undefined) return null;
  const line = oneLine(said);
  return line === '' ? 'no reason given' : cut(line, LISTED_MESSAGE_MAX);
}

/** Why nobody of that namespace may be signalled; `reasonIn` is what the watch knows of a Namespace. */
export function freezeOf(namespace: string, own: string, reasonIn: (namespace: string) => string | null | undefined): string | null {
  const everywhere = reasonIn(own) ?? null;
  if (everywhere !== null) return `the cluster is frozen: ${everywhere}`;
  const here = reasonIn(namespace) ?? null;
  return here === null ? null : `the namespace ${namespace} is frozen: ${here}`;
}
