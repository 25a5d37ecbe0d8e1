import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { FREEZE_ANNOTATION, freezeIn, freezeOf, knownWindows, windowOf } from './planned-policy.ts';

const BERLIN = 'Europe/Berlin';
const night = { cron: '0 2 * * *', duration: '3h', timeZone: BERLIN };
const utc = (cron: string, duration: string) => ({ cron, duration, timeZone: 'UTC' });

/** `open until TIME`, `closed until TIME`, or `… for ever`; to the minute, UTC. */
function at(now: string, ...windows: Parameters<typeof windowOf>[0] & {}): string {
  const answer = windowOf(windows, Date.parse(now));
  if ('mistake' in answer) return answer.mistake;
  const { open, changesAt } = answer;
  const until =
    changesAt === null
      ? 'for ever'
      : `until ${new Date(changesAt).toISOString().replace(':00.000Z', '')}`;
  return `${open ? 'open' : 'closed'} ${until}`;
}

const cases: [
  now: string,
  windows: Parameters<typeof windowOf>[0] & {},
  answer: string,
  why: string,
][] = [
  ['2026-01-15T12:00:00Z', [], 'open for ever', 'no windows bind nothing'],
  [
    '2026-01-15T12:00:00Z',
    [night],
    'closed until 2026-01-16T01:00',
    'in winter, 2 in Berlin is 1 UTC',
  ],
  ['2026-07-15T12:00:00Z', [night], 'closed until 2026-07-16T00:00', 'in summer it is 0 UTC'],
  [
    '2026-01-15T00:59:59.999Z',
    [night],
    'closed until 2026-01-15T01:00',
    'a millisecond before it opens',
  ],
  [
    '2026-01-15T01:00:00Z',
    [night],
    'open until 2026-01-15T04:00',
    'the moment it opens it is open',
  ],
  ['2026-01-15T03:59:59.999Z', [night], 'open until 2026-01-15T04:00', 'to its last millisecond'],
  [
    '2026-01-15T04:00:00Z',
    [night],
    'closed until 2026-01-16T01:00',
    'the moment it closes it is closed',
  ],
  [
    '2026-03-28T12:00:00Z',
    [night],
    'closed until 2026-03-29T01:00',
    'the clocks skip 2 to 3: it opens at 3, which is 1 UTC',
  ],
  ['2026-03-29T02:00:00Z', [night], 'open until 2026-03-29T04:00', 'and stays for its three hours'],
  ['2026-03-29T12:00:00Z', [night], 'closed until 2026-03-30T00:00', 'the day after, it is summer'],
  [
    '2026-10-24T12:00:00Z',
    [night],
    'closed until 2026-10-25T00:00',
    '2 comes twice: it opens at the first',
  ],
  [
    '2026-10-25T01:00:00Z',
    [night],
    'open until 2026-10-25T03:00',
    'the second 2 opens no other one',
  ],
  [
    '2026-10-25T03:00:00Z',
    [night],
    'closed until 2026-10-26T01:00',
    'three hours later it is 4 in winter, and it closes',
  ],
  [
    '2026-03-28T12:00:00Z',
    [{ ...night, cron: '30 2,4 * * *', duration: '1h' }],
    'closed until 2026-03-29T01:00',
    'so does one of a list',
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
    "Friday's one lasts into Saturday",
  ],
  [
    '2026-01-15T02:30:00Z',
    [utc('0 2 * * *', '2h'), utc('0 3 * * *', '3h')],
    'open until 2026-01-15T06:00',
    'overlapping ones are one',
  ],
  [
    '2026-01-15T02:30:00Z',
    [utc('0 4 * * *', '1h'), utc('0 2 * * *', '2h')],
    'open until 2026-01-15T05:00',
    'ones that meet are one',
  ],
  [
    '2026-01-15T02:30:00Z',
    [utc('0 2 * * *', '4h'), utc('0 3 * * *', '1h')],
    'open until 2026-01-15T06:00',
    'one within another',
  ],
  [
    '2026-01-15T12:00:00Z',
    [utc('0 2 * * *', '1h'), utc('0 18 * * *', '1h')],
    'closed until 2026-01-15T18:00',
    'the next of them',
  ],
  [
    '2026-01-15T12:00:00Z',
    [utc('0 0 * * 1-5', '24h')],
    'open until 2026-01-17T00:00',
    'working days meet, and end with the week',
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
    assert.equal(at(now, ...windows), answer));
}

test('one that never closes is open, and looked at again before long', () => {
  assert.equal(at('2026-01-15T12:00:00Z', utc('* * * * *', '1m')), 'open until 2026-01-15T12:21');
});

test('what is not understood is named by its field, and nothing throws', () => {
  const now = '2026-01-15T12:00:00Z';
  assert.equal(
    at(now, utc('61 2 * * *', '1h')),
    'spec.windows[0].cron "61 2 * * *" is not understood: Invalid value for minute: 61',
  );
  assert.match(
    at(now, night, utc('0 2 * * 8', '1h')),
    /^spec\.windows\[1\]\.cron "0 2 \* \* 8" is not understood/,
  );
  assert.match(at(now, { ...night, timeZone: '+0001' }), /is not understood/);
  assert.doesNotMatch(at(now, { ...night, timeZone: '+0530' }), /is not understood/);
  assert.match(
    at(now, { ...night, timeZone: 'Mars/Phobos' }),
    /^spec\.windows\[0\]\.timeZone "Mars\/Phobos" is not understood/,
  );
});

test('a cron that never opens is refused, with what to do about it', () => {
  const never = (cron: string) =>
    at('2026-01-15T12:00:00Z', utc('0 18 * * *', '1h'), {
      ...utc(cron, '1h'),
      timeZone: 'America/New_York',
    });
  for (const cron of ['0 0 31 2 *', '59 23 31 2,4,6,9,11 *', '* 2 * 3 0#2'])
    assert.equal(
      never(cron),
      `spec.windows[1].cron "${cron}" never opens in the next 4 years: name a day and a time that come, or remove it`,
    );
});

/** Times that are turned into those of a zone, and days that are looked up: what a search is made of. A thousand of them take 5 to 10 ms. */
function stepsOf(search: () => void): number {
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
  test(`the most windows that a policy may have are looked through in few steps: ${what}`, () => {
    const steps = stepsOf(() => windowOf(windows, Date.parse('2028-03-01T12:00:00Z')));
    assert.ok(steps < 3_000, `${steps} steps`);
  });

test('an answer is kept until the window turns, or the policy has others', () => {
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

const freezes: [said: string | undefined, reason: string | null, why: string][] = [
  [undefined, null, 'no annotation freezes nothing'],
  ['black friday', 'black friday', 'the reason'],
  ['', 'no reason given', 'an empty one freezes too'],
  [' \n\t ', 'no reason given', 'so does one of white space'],
  ['INC-1\nplease\u001b[31m wait', 'INC-1 please [31m wait', 'nothing in it steers a terminal'],
  ['a\u202eb\u2028c', 'a b c', 'nor the direction of text'],
  ['x'.repeat(300), `${'x'.repeat(179)}…`, 'it is cut'],
];

for (const [said, reason, why] of freezes) {
  test(`${JSON.stringify(said)?.slice(0, 40)} on a Namespace: ${why}`, () =>
    assert.equal(
      freezeIn(said === undefined ? { other: 'x' } : { [FREEZE_ANNOTATION]: said }),
      reason,
    ));
}

test("a freeze of the operator's own namespace is one of the cluster, and is said first", () => {
  const of = (namespace: string, reasons: Record<string, string | null>) =>
    freezeOf(namespace, 'system', (it) => reasons[it]);
  assert.equal(of('shop', { shop: null, other: 'audit' }), null);
  assert.equal(of('shop', { shop: 'audit' }), 'the namespace shop is frozen: audit');
  assert.equal(of('shop', { shop: 'audit', system: 'INC-1' }), 'the cluster is frozen: INC-1');
  assert.equal(of('system', { system: 'INC-1' }), 'the cluster is frozen: INC-1');
});
