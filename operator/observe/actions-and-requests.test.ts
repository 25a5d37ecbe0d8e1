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
const requestsFor = (...reloads: readonly Reload[]) =>
  openRequests(policy, [...history, ...reloads], ({ status }) => status ?? {});

test('a Reload created by a user requests its revision, with author and reason', () => {
  const request = aReload('web-undo-x', { revision: r1, by: 'alice' });
  const reload = 'web-undo-x (uid-web-)';
  assert.deepEqual(requestsFor(request), [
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

test('a request that names no author is attributed to its field manager', () => {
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
    requestsFor(aReload('web-x', {}, undefined, { managedFields }))[0]?.by,
    'field manager kubectl-create',
  );
});

test('kept revisions include the live ones, those in the history, and the predecessor of the oldest', () => {
  for (const revision of [r0, r1, r2, 'r3'])
    assert.equal(requestsFor(aReload('web-x', { revision }))[0]?.missing, null, revision);
});

test('a request for a revision that is not kept gets a list of the kept ones', () =>
  assert.equal(
    requestsFor(aReload('web-x', { revision: 'r9' }))[0]?.missing,
    `revision r9 is not kept: the available revisions are r3, ${r2}, ${r1}, ${r0}`,
  ));

test('the sources listed in a request are ignored, because they could name another Secret', () =>
  assert.match(
    String(requestsFor(aReload('web-x', { revision: 'r9', sources: madeOf('9') }))[0]?.missing),
    /is not kept/,
  ));

test('a forged history entry that names a source outside the policy is ignored', () => {
  const sources = [{ kind: 'Secret' as const, name: 'bank', digest: '9' }];
  const revision = revisionName(sources);
  assert.match(
    String(
      requestsFor(aReload('web-9', { revision, sources }), aReload('web-x', { revision }))[0]
        ?.missing,
    ),
    /is not kept/,
  );
});

test('a history entry whose sources do not match its revision can neither fake nor hide a revision', () => {
  const missing = (forged: Reload, revision: string) =>
    requestsFor(forged, aReload('web-x', { revision }))[0]?.missing;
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

test('a retry is requested on the Reload of the failed rollout', () => {
  const failed = aReload(
    'web-7',
    { revision: 'r9', retry: { by: 'bob', reason: 'the disk is larger now' } },
    { outcome: 'RolledBack' },
  );
  assert.deepEqual(requestsFor(failed), [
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

test('an answered request is closed, and a retry with a new reason is a new request', () => {
  assert.deepEqual(requestsFor(aReload('web-x', {}, { answer: { time: at, rollout: 3 } })), []);
  const retried = (reason: string) =>
    aReload(
      'web-7',
      { retry: { reason } },
      { answer: { time: at, refused: 'not now', reason: 'first' } },
    );
  assert.deepEqual(requestsFor(retried('first')), []);
  assert.equal(requestsFor(retried('second'))[0]?.reason, 'second');
});

test('requests are sorted by creation time, then by name', () => {
  const made = (name: string, creationTimestamp: string) =>
    aReload(name, {}, undefined, { creationTimestamp });
  const reloads = [made('web-c', '2026-01-03T00:00:00Z'), made('web-b', at), made('web-a', at)];
  assert.deepEqual(
    requestsFor(...reloads).map(({ reload }) => reload),
    ['web-a', 'web-b', 'web-c'].map((name) => `${name} (uid-web-)`),
  );
});

test('a Reload that is recreated under the same name is a different request', () => {
  const request = (uid: string) => requestName(aReload('undo', {}, undefined, { uid }));
  assert.equal(request('5c1b2c3d-0000-4000-8000-000000000000'), 'undo (5c1b2c3d)');
  assert.notEqual(
    request('5c1b2c3d-0000-4000-8000-000000000000'),
    request('6c1b2c3d-0000-4000-8000-000000000000'),
  );
});

test('messages name a request by its Reload, and add the reason of a retry', () => {
  const said = (reload: Parameters<typeof requestName>[0]) => sayRequest(requestName(reload));
  assert.equal(said(aReload('web-undo-x')), 'Reload web-undo-x');
  assert.equal(
    said(aReload('web-7', { retry: { reason: 'the disk (sdb): larger' } })),
    'the retry on Reload web-7 (the disk (sdb): larger)',
  );
  assert.equal(said(aReload('web-7', { retry: {} } as never)), 'the retry on Reload web-7');
});

test('a request name fits in 253 characters and keeps the full reason', () => {
  const reason = 'x'.repeat(180);
  const retried = requestName(
    aReload(`${'p'.repeat(251)}-7`, { policy: 'p'.repeat(251), retry: { reason } }),
  );
  assert.ok(retried.length <= 253 && retried.endsWith(`: ${reason}`), retried);
});

test('requests for other policies and requests being deleted are ignored', () => {
  assert.deepEqual(requestsFor(aReload('api-x', { policy: 'api' })), []);
  assert.deepEqual(requestsFor(aReload('web-x', {}, undefined, { namespace: 'other' })), []);
  assert.deepEqual(requestsFor(aReload('web-x', {}, undefined, { deletionTimestamp: at })), []);
});

type Write = NonNullable<Reload['metadata']['managedFields']>[number];
const wrote = (manager: string, time: string, ...fields: readonly string[]): Write => ({
  manager,
  time,
  fieldsV1: { 'f:spec': Object.fromEntries(fields.map((field) => [`f:${field}`, {}])) },
});
const ours = wrote('fleet-reload', '2026-01-01T00:00:00Z', 'policy', 'revision', 'rollout');

test('readActions returns null without a Reload', () =>
  assert.equal(readActions(undefined, 'web'), null));

test('a Reload of another policy is ignored even if its name matches this rollout', () =>
  assert.equal(readActions(aReload('web-1-2', { policy: 'web', pause: {} }), 'web-1'), null));

test('a Reload without actions has null for each action', () =>
  assert.deepEqual(readActions(aReload('web-3'), 'web'), {
    abort: null,
    pause: null,
    promote: null,
    approve: null,
  }));

test('an action is attributed to its by field, which admission has verified', () => {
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

test('an action without a by field is attributed to the last field manager that wrote it', () => {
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

test('the author is unknown if there is no by field and no field manager', () =>
  assert.equal(readActions(aReload('web-3', { pause: {} }), 'web')?.pause?.by, 'unknown'));

test('control characters and line breaks are removed from the author and the reason', () => {
  const said = readActions(
    aReload('web-3', { pause: { by: 'eve\u001b[2J', reason: 'first\nsecond\u2028third ' } }),
    'web',
  )?.pause;
  assert.deepEqual(said, { by: 'eve [2J', reason: 'first second third' });
});

test('stripReload keeps actions and their authors, and drops pod details and other managed fields', () => {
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
    'the history needs these fields to detect changes',
  );
  assert.equal(
    stripReload(aReload('web-4', { revision }, undefined, { managedFields })).metadata
      .managedFields,
    undefined,
  );
});
