/** Tests when rollouts may proceed: the cron windows of a policy, and freezes of a namespace. */

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { FREEZE_ANNOTATION, freezeIn, freezeOf, knownWindows, windowOf } from './planned-policy.ts';

type Windows = NonNullable<Parameters<typeof windowOf>[0]>;

const BERLIN = 'Europe/Berlin';
const night = { cron: '0 2 * * *', duration: '3h', timeZone: BERLIN };
const utc = (cron: string, duration: string) => ({ cron, duration, timeZone: 'UTC' });

/** `open until TIME`, `closed until TIME`, or `… for ever`; to the minute, UTC. */
function describeWindowAt(now: string, ...windows: Windows): string {
  const answer = windowOf(windows, Date.parse(now));
  if ('mistake' in answer) return answer.mistake;
  const { open, changesAt } = answer;
  const until =
    changesAt === null
      ? 'for ever'
      : `until ${new Date(changesAt).toISOString().replace(':00.000Z', '')}`;
  return `${open ? 'open' : 'closed'} ${until}`;
}

const cases: [now: string, windows: Windows, answer: string, why: string][] = [
  ['2026-01-15T12:00:00Z', [], 'open for ever', 'a policy without windows is always open'],
  [
    '2026-01-15T12:00:00Z',
    [night],
    'closed until 2026-01-16T01:00',
    '02:00 in Berlin is 01:00 UTC in winter',
  ],
  [
    '2026-07-15T12:00:00Z',
    [night],
    'closed until 2026-07-16T00:00',
    '02:00 in Berlin is 00:00 UTC in summer',
  ],
  [
    '2026-01-15T00:59:59.999Z',
    [night],
    'closed until 2026-01-15T01:00',
    'a millisecond before it opens',
  ],
  ['2026-01-15T01:00:00Z', [night], 'open until 2026-01-15T04:00', 'the start time is inclusive'],
  [
    '2026-01-15T03:59:59.999Z',
    [night],
    'open until 2026-01-15T04:00',
    'a millisecond before it closes',
  ],
  ['2026-01-15T04:00:00Z', [night], 'closed until 2026-01-16T01:00', 'the end time is exclusive'],
  [
    '2026-03-28T12:00:00Z',
    [night],
    'closed until 2026-03-29T01:00',
    'when the clocks skip 02:00, it opens at 03:00 local time',
  ],
  [
    '2026-03-29T02:00:00Z',
    [night],
    'open until 2026-03-29T04:00',
    'it still lasts three hours when the clocks go forward',
  ],
  [
    '2026-03-29T12:00:00Z',
    [night],
    'closed until 2026-03-30T00:00',
    'summer time applies on the next day',
  ],
  [
    '2026-10-24T12:00:00Z',
    [night],
    'closed until 2026-10-25T00:00',
    'when 02:00 occurs twice, it opens at the first',
  ],
  [
    '2026-10-25T01:00:00Z',
    [night],
    'open until 2026-10-25T03:00',
    'the second 02:00 opens no new window',
  ],
  [
    '2026-10-25T03:00:00Z',
    [night],
    'closed until 2026-10-26T01:00',
    'it still lasts three hours when the clocks go back',
  ],
  [
    '2026-03-28T12:00:00Z',
    [{ ...night, cron: '30 2,4 * * *', duration: '1h' }],
    'closed until 2026-03-29T01:00',
    'a skipped time in a list of hours also moves to 03:00',
  ],
  [
    '2026-01-15T23:30:00Z',
    [utc('0 22 * * *', '4h')],
    'open until 2026-01-16T02:00',
    'over midnight',
  ],
  [
    '2026-01-16T01:30:00Z',
    [utc('0 22 * * *', '4h')],
    'open until 2026-01-16T02:00',
    'also after midnight',
  ],
  [
    '2026-01-17T01:00:00Z',
    [utc('0 22 * * 5', '4h')],
    'open until 2026-01-17T02:00',
    'a Friday window lasts into Saturday',
  ],
  [
    '2026-01-15T02:30:00Z',
    [utc('0 2 * * *', '2h'), utc('0 3 * * *', '3h')],
    'open until 2026-01-15T06:00',
    'overlapping windows merge',
  ],
  [
    '2026-01-15T02:30:00Z',
    [utc('0 4 * * *', '1h'), utc('0 2 * * *', '2h')],
    'open until 2026-01-15T05:00',
    'adjacent windows merge',
  ],
  [
    '2026-01-15T02:30:00Z',
    [utc('0 2 * * *', '4h'), utc('0 3 * * *', '1h')],
    'open until 2026-01-15T06:00',
    'a window inside another changes nothing',
  ],
  [
    '2026-01-15T12:00:00Z',
    [utc('0 2 * * *', '1h'), utc('0 18 * * *', '1h')],
    'closed until 2026-01-15T18:00',
    'the earliest upcoming window counts',
  ],
  [
    '2026-01-15T12:00:00Z',
    [utc('0 0 * * 1-5', '24h')],
    'open until 2026-01-17T00:00',
    'weekday windows merge until the weekend',
  ],
  [
    '2028-03-01T12:00:00Z',
    [utc('0 0 29 2 *', '1h')],
    'closed until 2032-02-29T00:00',
    'four years until the next leap day',
  ],
];

for (const [now, windows, answer, why] of cases) {
  test(`at ${now} ${windows.map(({ cron, duration }) => `"${cron}" for ${duration}`).join(' and ')}: ${why}`, () =>
    assert.equal(describeWindowAt(now, ...windows), answer));
}

test('a window that never closes is open, and is evaluated again soon', () => {
  assert.equal(
    describeWindowAt('2026-01-15T12:00:00Z', utc('* * * * *', '1m')),
    'open until 2026-01-15T12:21',
  );
});

test('an invalid window is reported with its field instead of throwing', () => {
  const now = '2026-01-15T12:00:00Z';
  assert.equal(
    describeWindowAt(now, utc('61 2 * * *', '1h')),
    'spec.windows[0].cron "61 2 * * *" is not understood: Invalid value for minute: 61',
  );
  assert.match(
    describeWindowAt(now, night, utc('0 2 * * 8', '1h')),
    /^spec\.windows\[1\]\.cron "0 2 \* \* 8" is not understood/,
  );
  assert.match(describeWindowAt(now, { ...night, timeZone: '+0001' }), /is not understood/);
  assert.doesNotMatch(describeWindowAt(now, { ...night, timeZone: '+0530' }), /is not understood/);
  assert.match(
    describeWindowAt(now, { ...night, timeZone: 'Mars/Phobos' }),
    /^spec\.windows\[0\]\.timeZone "Mars\/Phobos" is not understood/,
  );
});

test('a cron that never opens is refused, with what to do about it', () => {
  const never = (cron: string) =>
    describeWindowAt('2026-01-15T12:00:00Z', utc('0 18 * * *', '1h'), {
      ...utc(cron, '1h'),
      timeZone: 'America/New_York',
    });
  for (const cron of ['0 0 31 2 *', '59 23 31 2,4,6,9,11 *', '* 2 * 3 0#2'])
    assert.equal(
      never(cron),
      `spec.windows[1].cron "${cron}" never opens in the next 4 years: use a date and time that exist, or remove it`,
    );
});

/**
 * Counts the time zone conversions and date lookups of a search. A thousand steps take 5 to 10 ms.
 */
function countSteps(search: () => void): number {
  const zones = mock.method(Intl.DateTimeFormat.prototype, 'formatToParts');
  const days = mock.method(Date, 'UTC');
  search();
  const steps = zones.mock.callCount() + days.mock.callCount() / 100;
  mock.restoreAll();
  return steps;
}

const newYork = (cron: string, duration = '1m') => ({
  cron,
  duration,
  timeZone: 'America/New_York',
});
for (const [what, windows] of [
  [
    '15 that never open',
    [newYork('* * * * *'), ...Array.from({ length: 15 }, () => newYork('59 23 31 2,4,6,9,11 *'))],
  ],
  ['16 in the hour that the clocks skip', Array.from({ length: 16 }, () => newYork('* 2 * 3 0#2'))],
  ['16 that never close', Array.from({ length: 16 }, () => newYork('* * * * *'))],
  [
    '16 that come on leap days alone',
    Array.from({ length: 16 }, () => newYork('59 23 29 2 *', '168h')),
  ],
  [
    '16 on the weekday next to a leap day',
    Array.from({ length: 16 }, () => newYork('* * 29W,30W,31W 2 1#5')),
  ],
] as const)
  test(`the maximum number of windows is searched in few steps: ${what}`, () => {
    const steps = countSteps(() => windowOf(windows, Date.parse('2028-03-01T12:00:00Z')));
    assert.ok(steps < 3_000, `${steps} steps`);
  });

test('the result is cached until a window opens or closes, or the windows change', () => {
  const windows = [night];
  const now = Date.parse('2026-01-15T12:00:00Z');
  const known = knownWindows(undefined, windows, now);
  assert.equal(
    knownWindows(known, structuredClone(windows), Date.parse('2026-01-16T00:59:59Z')),
    known,
  );
  assert.notEqual(knownWindows(known, windows, Date.parse('2026-01-16T01:00:00Z')), known);
  assert.notEqual(knownWindows(known, [utc('0 2 * * *', '3h')], now), known);
  assert.notEqual(knownWindows(known, windows, now - 1), known, 'the clock was set back');
});

const freezes: [annotation: string | undefined, reason: string | null, why: string][] = [
  [undefined, null, 'there is no freeze without the annotation'],
  ['black friday', 'black friday', 'the reason'],
  ['', 'no reason given', 'an empty value also freezes'],
  [' \n\t ', 'no reason given', 'a blank value also freezes'],
  ['INC-1\nplease\u001b[31m wait', 'INC-1 please [31m wait', 'control characters are removed'],
  ['a\u202eb\u2028c', 'a b c', 'direction overrides and line separators are removed'],
  ['x'.repeat(300), `${'x'.repeat(179)}…`, 'a long reason is truncated'],
];

for (const [annotation, reason, why] of freezes) {
  test(`${JSON.stringify(annotation)?.slice(0, 40)} on a Namespace: ${why}`, () =>
    assert.equal(
      freezeIn(annotation === undefined ? { other: 'x' } : { [FREEZE_ANNOTATION]: annotation }),
      reason,
    ));
}

test("a freeze of the operator's namespace applies to the whole cluster and takes precedence", () => {
  const freezeFor = (namespace: string, reasons: Record<string, string | null>) =>
    freezeOf(namespace, 'system', (it) => reasons[it]);
  assert.equal(freezeFor('shop', { shop: null, other: 'audit' }), null);
  assert.equal(freezeFor('shop', { shop: 'audit' }), 'the namespace shop is frozen: audit');
  assert.equal(
    freezeFor('shop', { shop: 'audit', system: 'INC-1' }),
    'the cluster is frozen: INC-1',
  );
  assert.equal(freezeFor('system', { system: 'INC-1' }), 'the cluster is frozen: INC-1');
});
