/**
 * web-1 gets r2 at second 0, and web-3 is on r1. Times are seconds on the node's clock, which is
 * years behind.
 */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { Swap } from '../../model/situation.ts';
import { notJudged } from '../gate.ts';
import { aBake, podsAt } from '../testing/a-bake.ts';
import { withRejectedReloads } from './rejected-reloads.ts';

type Entries = readonly (readonly [second: number, text: string])[];
type Given = {
  readonly assigned?: Entries;
  /** The canary's log, before its last line. */
  readonly before?: Entries;
  readonly last?: Entries[number];
  /** Null if the log cannot be read. */
  readonly peer?: Entries | null;
  readonly gates?: object;
  readonly plan?: { readonly candidate: string; readonly isAfterRollback: true };
  /** The first reads of a log fail, as on a busy node. */
  readonly failedReads?: number;
  readonly swap?: Partial<Swap>;
};
type Query = { container: string; sinceTime?: string; limitBytes: number };

const TYPO = '[ERR] Failed to reload server configuration: unknown field "hunter2"';
/** The second at which the pods became Ready, unless they were replaced. */
const STARTED = -100_000;
const BLIND = { ...notJudged('too few requests'), hasSeenEnough: true } as const;
const stamp = (second: number) =>
  new Date(Date.UTC(2020, 0, 2) + 500 + second * 1000).toISOString();
const times = (count: number, entry: (i: number) => Entries[number]) =>
  Array.from({ length: count }, (_, i) => entry(i));

function createGate({
  assigned = [[0, 'r2']],
  before = [],
  last = [1, TYPO],
  peer = [],
  gates = {},
  plan,
  failedReads = 0,
  swap,
}: Given) {
  const reads: string[] = [];
  const sidecar: Entries = assigned.map(([at, revision]) => [
    at,
    JSON.stringify({ ts: stamp(at), event: 'Assigned', revision }),
  ]);
  const watch = async (path: string, { query }: { query: Query }) => {
    if (reads.push(path) <= failedReads) throw new Error('timed out');
    const [ofApp, ofSidecar] = path.includes('web-1') ? [[...before, last], sidecar] : [peer, []];
    const log = ((query.container === 'app' ? ofApp : ofSidecar) ?? assert.fail('forbidden'))
      .filter(([at]) => Date.parse(stamp(at)) >= Date.parse(query.sinceTime ?? '1970'))
      .map(([at, text]) => `${stamp(at)} ${text}\n`);
    return Readable.from([log.join('').slice(0, query.limitBytes)]);
  };
  const context = {
    kube: { watch, list: async () => ({ items: [{ spec: { containers: [{ name: 'app' }] } }] }) },
    podOf: (uid: string) => ({
      ...podsAt(null)(uid),
      managed: true,
      readySince: Date.parse(stamp(uid === 'uid-1' && swap?.isReplaced ? 0 : STARTED)),
    }),
    inTurn: (work: () => unknown) => work(),
  };
  const errors = { name: 'errors', spec: {}, firstMs: 0, everyMs: 0, measure: async () => BLIND };
  const gate = withRejectedReloads(errors, context as never);
  const swaps: Swap[] = [{ uid: 'uid-1', stable: 'r1', peers: ['uid-3'], ...swap }];
  const bake = aBake({ gates, measure: { candidate: 'r2', swaps, ...plan } });
  return { reads, swaps, measure: () => gate.measure(bake, new AbortController().signal) };
}

const after = (revision: string): Entries => [
  [-65, revision],
  [-60, 'r1'],
  [0, 'r2'],
];

for (const [when, given] of Object.entries<Given>({
  'in a quiet log': {},
  'in a warning': { last: [1, 'WARNING could not parse /etc/app/a.yaml, keeping the old one'] },
  'although the command of the reload has exited with 0': {
    last: [0.01, 'UTC [1] ERROR invalid value "x" for pool_mode (/etc/pool/pool.ini:8)'],
  },
  'in a busy log with other errors': {
    before: times(20_000, (i) => [i / 100 - 200, 'ERROR order failed']),
  },
  'again in the second try': { assigned: after('r2'), before: [[-64, TYPO]] },
  'after another typo was rolled back': { assigned: after('r9'), before: [[-64, TYPO]] },
  'after the sidecar has reconnected': {
    assigned: [
      [0, 'r2'],
      [3, 'r2'],
    ],
  },
  'beside another complaint on stable': { peer: [[-9, 'ERROR bad config of a plugin']] },
}))
  test(`a rejection is found ${when}, and its line is not quoted`, async () => {
    const { measure } = createGate(given);
    for (let round = 0; round < 6; round++)
      assert.deepEqual(await measure(), {
        kind: 'compared',
        state: 'certain',
        isRejection: true,
        isSevere: true,
        message:
          'web-1 logged an error about its config right after the edit. See kubectl logs -n shop web-1 -c app --since-time=2020-01-02T00:00:00Z',
      });
  });

for (const [why, given] of Object.entries<Given>({
  'the reload is good': { last: [1, '[INF] Reloaded server configuration'] },
  'stable complains too': { peer: [[2, TYPO]] },
  'the pod complained before': { before: [[-900, TYPO]] },
  'the app complains at every reload': {
    assigned: [
      [-90_000, 'r1'],
      [0, 'r2'],
    ],
    before: [[-89_999, TYPO]],
  },
  'a client keeps writing other complaints': {
    peer: times(3, (i) => [i - 50, 'ERROR no user "bad config"']),
  },
  'the edit repairs a typo': {
    assigned: [
      [-1, 'r9'],
      [0, 'r2'],
    ],
    last: [-0.2, TYPO],
  },
  'the line is about the old files': { last: [1, `${TYPO} in /etc/..2020_01_01_23_00_00.a1/a`] },
  'the line comes late': { last: [31, TYPO] },
  'the pod has another revision': { assigned: [[0, 'r9']] },
  'the policy turns the search off': { gates: { errors: { rejectedReloads: 'Ignore' } } },
  'the gate refusal reads that container': {
    gates: { refusal: { container: 'app', phrases: ['no'] } },
  },
}))
  test(`the gate's own result stands if ${why}`, async () => {
    assert.equal(await createGate(given).measure(), BLIND);
  });

test('a long bake of a good edit costs eight reads of logs', async () => {
  const { measure, reads } = createGate({ last: [1, 'fine'] });
  for (let round = 0; round < 20; round++) await measure();
  assert.equal(reads.length, 8);
});

test('a search that has failed is repeated, and the bake does not end early meanwhile', async () => {
  const { measure } = createGate({ failedReads: 5 });
  for (let round = 0; round < 5; round++)
    assert.deepEqual(await measure(), notJudged('too few requests'));
  assert.partialDeepStrictEqual(await measure(), { isRejection: true });
});

test('a log that can never be read delays the bake only for a while', async () => {
  const { measure } = createGate({ failedReads: Infinity });
  for (let round = 0; round < 6; round++) await measure();
  assert.equal(await measure(), BLIND);
});

test('a complaint refuses nothing if stable cannot be read', async () => {
  assert.deepEqual(await createGate({ peer: null }).measure(), notJudged('too few requests'));
});

test('a complaint that comes ten seconds after the swap may be chance', async () => {
  const outcome = await createGate({ last: [10, TYPO] }).measure();
  assert.deepEqual(['isRejection' in outcome, 'isSevere' in outcome], [true, false]);
});

for (const [last, revision, hasRecovered, why] of [
  ['[INF] Reloaded', 'r1', true, 'it takes the old files without a complaint'],
  [TYPO, 'r1', false, 'it complains about the old files, too'],
  ['[INF] Reloaded', 'r9', false, 'it has other files'],
] as const)
  test(`a pod has ${hasRecovered ? '' : 'not '}recovered if ${why}`, async () => {
    const { measure } = createGate({
      assigned: [
        [0, 'r2'],
        [8, revision],
      ],
      before: [[1, TYPO]],
      last: [9, last],
      plan: { candidate: 'r1', isAfterRollback: true },
    });
    assert.equal('hasRecovered' in (await measure()), hasRecovered);
  });

test('the search goes on when an app reads its files after a minute', async () => {
  const { measure, swaps } = createGate({ last: [60, TYPO] });
  for (let round = 0; round < 6; round++) assert.equal(await measure(), BLIND);
  swaps.splice(0, 1, ...swaps.map((it) => ({ ...it, readAfterMs: 60_000 })));
  assert.partialDeepStrictEqual(await measure(), { isRejection: true });
});

const GAVE_UP = 'INFO queue entered FATAL state';

async function listStates(given: Given): Promise<readonly unknown[]> {
  const { measure } = createGate({ last: [1, GAVE_UP], ...given });
  const outcomes = [await measure(), await measure(), await measure()];
  assert.ok(outcomes.every((it) => !('isSevere' in it)));
  return outcomes.map((it) => 'state' in it && it.state);
}

const backAt = (second: number): Entries => [
  [-90, 'r2'],
  [second, 'r1'],
  [0, 'r2'],
];

for (const [when, given] of Object.entries<Given>({
  'in the first try': {},
  'although the first try was still logging it when the pod went back': {
    assigned: backAt(-65),
    before: [
      [-68, GAVE_UP],
      [-64, GAVE_UP],
    ],
  },
}))
  test(`a failure that names no config is a rejection in the third round, ${when}`, async () => {
    assert.deepEqual(await listStates(given), ['rising', 'rising', 'certain']);
  });

for (const [why, given] of Object.entries<Given>({
  'stable logged it at its start': { peer: [[STARTED - 2, GAVE_UP]] },
  'the old files cause it, too': {
    assigned: backAt(-65),
    before: [
      [-89, GAVE_UP],
      [-64, GAVE_UP],
    ],
  },
}))
  test(`a failure that names no config does not count if ${why}`, async () => {
    assert.deepEqual(await listStates(given), ['not judged', 'not judged', 'not judged']);
  });

const OPEN_ERROR = "rsyslogd: file '/proc/out.log': open error: No such file or directory";
const REPLACED: Given = {
  swap: { isReplaced: true },
  last: [6, OPEN_ERROR],
  peer: [[STARTED - 1, 'started']],
};
const ROTATED: Entries = [[-500, 'done']];

for (const [when, given, what] of [
  ['once it is Ready', {}, 'a new failure'],
  ['before it is Ready', { last: [-5, OPEN_ERROR] }, 'a new failure'],
  [
    "although stable's start is gone",
    { peer: ROTATED, last: [-5, TYPO] },
    'an error about its config',
  ],
] satisfies [string, Given, string][])
  test(`a replaced canary that complains ${when} has more errors, and keeps its whole bake`, async () => {
    const { measure } = createGate({ ...REPLACED, ...given });
    for (let round = 0; round < 12; round++)
      assert.deepEqual(await measure(), {
        kind: 'compared',
        state: 'not judged',
        message: `tolerated: web-1 logged ${what} at its start. See kubectl logs -n shop web-1 -c app`,
        finding: 'MoreErrors',
      });
  });

for (const [why, given] of Object.entries<Given>({
  'stable logged the line at its start': { peer: [[STARTED + 6, OPEN_ERROR]] },
  'stable logs the line now': {
    peer: [
      [STARTED, 'started'],
      [3, OPEN_ERROR],
    ],
  },
  "stable's start is gone from its log": { peer: ROTATED },
  'no pod is left on stable': { swap: { isReplaced: true, peers: [] } },
  'no pod is left that may log the same error about its config': {
    swap: { isReplaced: true, peers: [] },
    last: [-5, TYPO],
  },
  "stable's start is gone, and may have had the same warning": {
    peer: ROTATED,
    last: [-5, 'INFO could not find config file local.yaml, skipping'],
  },
}))
  test(`a replaced canary has no finding if ${why}`, async () => {
    assert.equal(await createGate({ ...REPLACED, ...given }).measure(), BLIND);
  });

test('stable is read only once for a line that it explains', async () => {
  const { measure, reads } = createGate({ peer: [[2, TYPO]] });
  await measure();
  const afterFirstRound = reads.filter((path) => path.includes('web-3')).length;
  await measure();
  assert.equal(reads.filter((path) => path.includes('web-3')).length, afterFirstRound);
});

const CHATTER = times(300, (i) => [i / 100, 'read 12 bytes']);

for (const [why, given, counts] of [
  ['only the canary logs much more', {}, false],
  [
    'the canary logs more than one read covers, beside a busy stable',
    {
      before: [[-1, OPEN_ERROR], ...times(9000, (i) => [i / 1000, 'read 12 bytes'])],
      peer: [[STARTED, 'started'], ...times(3000, (i) => [i / 100, 'read 12 bytes'])],
    },
    false,
  ],
  ['stable is as busy', { peer: [[STARTED, 'started'], ...CHATTER] }, true],
  ['the other lines are a stack trace', { before: times(300, () => [1, '  at main']) }, true],
  ['it is an error about the config', { last: [6, TYPO] }, true],
] satisfies [string, Given, boolean][])
  test(`a complaint among many lines ${counts ? 'counts' : 'may be old'} if ${why}`, async () => {
    const outcome = await createGate({ ...REPLACED, before: CHATTER, ...given }).measure();
    assert.equal('finding' in outcome, counts);
  });
