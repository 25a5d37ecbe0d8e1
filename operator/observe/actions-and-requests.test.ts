import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload } from '../../crds/reload.ts';
import { revisionName } from '../../lib/sources/content.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import {
  openRequests,
  sayRequest,
  stripReload,
  readActions,
  requestName,
} from './actions-and-requests.ts';
import { aPolicy, aReload, madeOf, nameOf } from '../report/history/testing/a-shop.ts';

const [r0, r1, r2] = [nameOf('0'), nameOf('1'), nameOf('2')];
const policy = aPolicy({ revisions: [{ name: 'r3', sources: madeOf('3') }] });
const history = [
  aReload('web-1', { revision: r1, sources: madeOf('1'), from: r0, fromSources: madeOf('0') }),
  aReload('web-2', { revision: r2, sources: madeOf('2') }),
];
const at = '2026-01-02T00:00:00Z';
const asked = (...reloads: readonly Reload[]) =>
  openRequests(policy, [...history, ...reloads], ({ status }) => status ?? {});

test('a Reload that a person made is a request for its revision, with who and why', () => {
  const request = aReload('web-undo-x', { revision: r1, by: 'alice' });
  const reload = 'web-undo-x (uid-web-)';
  assert.deepEqual(asked(request), [
    {
      reload,
      kind: 'goTo',
      revision: r1,
      rollout: null,
      by: 'alice',
      reason: 'the new one is slow',
      missing: null,
    },
  ]);
});

test('a request without a name is of whoever made it, by what they made it with', () => {
  const fields = (...names: readonly string[]) => ({
    'f:spec': Object.fromEntries(names.map((name) => [`f:${name}`, {}])),
  });
  const managedFields = [
    {
      manager: 'kubectl-create',
      time: '2026-01-02T00:00:00Z',
      fieldsV1: fields('policy', 'revision'),
    },
    { manager: 'fleet-reload', time: '2026-01-03T00:00:00Z', fieldsV1: { 'f:status': {} } },
  ];
  assert.equal(
    asked(aReload('web-x', {}, undefined, { managedFields }))[0]?.by,
    'field manager kubectl-create',
  );
});

test('kept is what is alive, what the history names, and what the oldest one came from', () => {
  for (const revision of [r0, r1, r2, 'r3'])
    assert.equal(asked(aReload('web-x', { revision }))[0]?.missing, null, revision);
});

test('a revision that is not kept is said so, with those that are', () =>
  assert.equal(
    asked(aReload('web-x', { revision: 'r9' }))[0]?.missing,
    `revision r9 is not kept: kept are r3, ${r2}, ${r1}, ${r0}`,
  ));

test('what a request itself says of its sources is not taken: they could be those of another Secret', () =>
  assert.match(
    String(asked(aReload('web-x', { revision: 'r9', sources: madeOf('9') }))[0]?.missing),
    /is not kept/,
  ));

test('nor is a history that somebody made up of what is no source of the policy', () => {
  const sources = [{ kind: 'Secret' as const, name: 'bank', digest: '9' }];
  const revision = revisionName(sources);
  assert.match(
    String(
      asked(aReload('web-9', { revision, sources }), aReload('web-x', { revision }))[0]?.missing,
    ),
    /is not kept/,
  );
});

test('nor is one that says of a revision what that is not made of: so it can neither be passed off as another, nor another be hidden by it', () => {
  const missing = (forged: Reload, revision: string) =>
    asked(forged, aReload('web-x', { revision }))[0]?.missing;
  assert.match(
    String(
      missing(aReload('web-9', { revision: 'f'.repeat(16), sources: madeOf('1') }), 'f'.repeat(16)),
    ),
    /is not kept/,
  );
  assert.match(
    String(
      missing(aReload('web-9', { from: 'f'.repeat(16), fromSources: madeOf('1') }), 'f'.repeat(16)),
    ),
    /is not kept/,
  );
  const hiding = [
    aReload('web-1', { revision: r2, sources: madeOf('1') }),
    aReload('web-2', { revision: r2, sources: madeOf('2') }),
  ];
  assert.deepEqual(keptRevisions(policy, hiding).get(r2), madeOf('2'));
});

test('a retry is said to the Reload of the rollout that failed', () => {
  const failed = aReload(
    'web-7',
    { revision: 'r9', retry: { by: 'bob', reason: 'the disk is larger now' } },
    { outcome: 'RolledBack' },
  );
  assert.deepEqual(asked(failed), [
    {
      reload: 'web-7 (uid-web-): the disk is larger now',
      kind: 'retry',
      revision: 'r9',
      rollout: 7,
      by: 'bob',
      reason: 'the disk is larger now',
      missing: null,
    },
  ]);
});

test('what was answered is not asked again; a retry for another reason is another one', () => {
  assert.deepEqual(asked(aReload('web-x', {}, { answer: { time: at, rollout: 3 } })), []);
  const retried = (reason: string) =>
    aReload(
      'web-7',
      { retry: { reason } },
      { answer: { time: at, refused: 'not now', reason: 'first' } },
    );
  assert.deepEqual(asked(retried('first')), []);
  assert.equal(asked(retried('second'))[0]?.reason, 'second');
});

test('the oldest comes first, and those of one second in the order of their names', () => {
  const made = (name: string, creationTimestamp: string) =>
    aReload(name, {}, undefined, { creationTimestamp });
  const reloads = [made('web-c', '2026-01-03T00:00:00Z'), made('web-b', at), made('web-a', at)];
  assert.deepEqual(
    asked(...reloads).map(({ reload }) => reload),
    ['web-a', 'web-b', 'web-c'].map((name) => `${name} (uid-web-)`),
  );
});

test('a request is known by its Reload, and not by the name alone: one that is made again under the name of another is another request', () => {
  const request = (uid: string) => requestName(aReload('undo', {}, undefined, { uid }));
  assert.equal(request('5c1b2c3d-0000-4000-8000-000000000000'), 'undo (5c1b2c3d)');
  assert.notEqual(
    request('5c1b2c3d-0000-4000-8000-000000000000'),
    request('6c1b2c3d-0000-4000-8000-000000000000'),
  );
});

test('people are told of a request by its Reload, and of a retry by its reason', () => {
  const said = (reload: Parameters<typeof requestName>[0]) => sayRequest(requestName(reload));
  assert.equal(said(aReload('web-undo-x')), 'Reload web-undo-x');
  assert.equal(
    said(aReload('web-7', { retry: { reason: 'the disk (sdb): larger' } })),
    'the retry on Reload web-7 (the disk (sdb): larger)',
  );
  assert.equal(said(aReload('web-7', { retry: {} } as never)), 'the retry on Reload web-7');
});

test('what knows a request by is short, and says a reason whole', () => {
  const reason = 'x'.repeat(180);
  const retried = requestName(
    aReload(`${'p'.repeat(251)}-7`, { policy: 'p'.repeat(251), retry: { reason } }),
  );
  assert.ok(retried.length <= 253 && retried.endsWith(`: ${reason}`), retried);
});

test("another policy's requests, and one that is on its way out, are nothing to this one", () => {
  assert.deepEqual(asked(aReload('api-x', { policy: 'api' })), []);
  assert.deepEqual(asked(aReload('web-x', {}, undefined, { namespace: 'other' })), []);
  assert.deepEqual(asked(aReload('web-x', {}, undefined, { deletionTimestamp: at })), []);
});

type Write = NonNullable<Reload['metadata']['managedFields']>[number];
const wrote = (manager: string, time: string, ...fields: readonly string[]): Write => ({
  manager,
  time,
  fieldsV1: { 'f:spec': Object.fromEntries(fields.map((field) => [`f:${field}`, {}])) },
});
const ours = wrote('fleet-reload', '2026-01-01T00:00:00Z', 'policy', 'revision', 'rollout');

test('without a Reload nobody says anything, and nothing is taken back', () =>
  assert.equal(readActions(undefined, 'web'), null));

test("a request of another policy that has the name of this one's rollout says nothing to it", () =>
  assert.equal(readActions(aReload('web-1-2', { policy: 'web', pause: {} }), 'web-1'), null));

test('a Reload on which nothing is said says so', () =>
  assert.deepEqual(readActions(aReload('web-3'), 'web'), {
    abort: null,
    pause: null,
    promote: null,
    approve: null,
  }));

test('who is named in the write said it: admission has compared the name with who wrote it', () => {
  const managedFields = [ours, wrote('kubectl-patch', '2026-01-01T00:01:00Z', 'approve')];
  const reload = aReload(
    'web-3',
    { approve: { wave: 2, by: 'alice', reason: 'looks good' } },
    undefined,
    { managedFields },
  );
  assert.deepEqual(readActions(reload, 'web')?.approve, {
    by: 'alice',
    reason: 'looks good',
    wave: 2,
  });
});

test('who is not named is known by the field manager of that very action, the last one to write it', () => {
  const managedFields = [
    wrote('argocd', '2026-01-01T00:03:00Z', 'pause'),
    ours,
    wrote('kubectl-edit', '2026-01-01T00:01:00Z', 'abort', 'promote'),
    wrote('kubectl-patch', '2026-01-01T00:02:00Z', 'promote'),
  ];
  const actions = readActions(
    aReload('web-3', { abort: {}, promote: {}, pause: { reason: 'lunch' } }, undefined, {
      managedFields,
    }),
    'web',
  );
  assert.deepEqual(actions?.abort, { by: 'field manager kubectl-edit', reason: null });
  assert.deepEqual(actions?.promote, {
    by: 'field manager kubectl-patch',
    reason: null,
    wave: null,
  });
  assert.deepEqual(actions?.pause, { by: 'field manager argocd', reason: 'lunch' });
});

test('nobody is made up', () =>
  assert.equal(readActions(aReload('web-3', { pause: {} }), 'web')?.pause?.by, 'unknown'));

test('what a person wrote is one line: it reaches terminals', () => {
  const said = readActions(
    aReload('web-3', { pause: { by: 'eve\u001b[2J', reason: 'first\nsecond\u2028third ' } }),
    'web',
  )?.pause;
  assert.deepEqual(said, { by: 'eve [2J', reason: 'first second third' });
});

test('of a Reload is kept who said what, and neither how its waves went nor whose other fields are', () => {
  const managedFields = [
    ours,
    wrote('kubectl-patch', '2026-01-01T00:01:00Z', 'approve'),
    { manager: 'fleet-reload', fieldsV1: { 'f:status': {} } },
  ];
  const revision = '0123456789abcdef';
  const status = {
    outcome: 'Succeeded',
    podCounts: { assigned: 1, applied: 1, refused: 0 },
    waves: [],
  } as const;
  const reload = aReload(
    'web-3',
    { revision, approve: { wave: 2 } },
    { ...status, waves: [] },
    { managedFields },
  );
  const stripped = stripReload(reload);
  assert.deepEqual(readActions(stripped, 'web'), readActions(reload, 'web'));
  assert.deepEqual(stripped.metadata.managedFields, [managedFields[1]]);
  assert.equal(stripped.status?.outcome, 'Succeeded');
  assert.equal(stripped.status?.pods, undefined);
  const running = stripReload(
    aReload('web-4', { revision }, { change: 'c2', awaitsApproval: 2 }),
  ).status;
  assert.deepEqual(
    [running?.change, running?.awaitsApproval],
    ['c2', 2],
    'the history compares these with what is due',
  );
  assert.equal(
    stripReload(aReload('web-4', { revision }, undefined, { managedFields })).metadata
      .managedFields,
    undefined,
  );
});
