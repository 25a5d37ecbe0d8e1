/**
 * Tests which ReloadRequests a reconcile handles next, and how they become the planner's input. A
 * request's uid equals its name here, so the planner knows the request `a` as `a (a)`.
 * `madeOf(digest)` gives the sources of a revision, and `nameOf(digest)` gives its name.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { keptRevisions } from '../../../lib/policy/policy-reloads.ts';
import { toRequestStatus } from '../../../lib/policy/request-answer.ts';
import { revisionName } from '../../../lib/sources/content.ts';
import { aPolicy, aReload, aRequest, madeOf, nameOf } from '../../report/history/testing/a-shop.ts';
import {
  nextRequests,
  readActions,
  readRevisionRequests,
  requestName,
  sayRequest,
  stripRequest,
} from './actions-and-requests.ts';

const [r0, r1, r2] = [nameOf('0'), nameOf('1'), nameOf('2')];
const policy = aPolicy({ rollout: 3, revisions: [{ name: 'r3', sources: madeOf('3') }] });
const history = [
  aReload('web-1', { revision: r1, sources: madeOf('1'), from: r0, fromSources: madeOf('0') }),
  aReload('web-2', { revision: r2, sources: madeOf('2') }),
];
const at = '2026-01-02T00:00:00Z';
const rolling = { ...INITIAL_PROGRESS, rollout: 3, outcome: null };
const next = (...requests: readonly ReloadRequest[]) =>
  nextRequests(policy, requests).map(({ metadata }) => metadata.name);
const whyMissing = (revision: string, ...reloads: readonly Reload[]) =>
  readRevisionRequests([aRequest('a', 'Undo', { revision })], policy, [...history, ...reloads])[0]
    ?.missing;

test('an undo names its revision and a retry its rollout, each with author and reason', () => {
  const author = { by: 'alice', reason: 'it is slow' };
  const requests = [
    aRequest('a', 'Undo', { revision: r1, ...author }),
    aRequest('b', 'Retry', { rollout: 2, ...author }),
    aRequest('c', 'Pause'),
  ];
  assert.deepEqual(readRevisionRequests(requests, policy, history), [
    { reload: 'a (a)', kind: 'goTo', revision: r1, rollout: null, ...author, missing: null },
    { reload: 'b (b)', kind: 'retry', revision: '', rollout: 2, ...author, missing: null },
  ]);
});

test('kept revisions include the live ones, those in the history, and the predecessor of the oldest', () => {
  for (const revision of [r0, r1, r2, 'r3']) assert.equal(whyMissing(revision), null, revision);
});

test('a request for a revision that is not kept gets a list of the kept ones', () =>
  assert.equal(
    whyMissing('r9'),
    `revision "r9" is not kept: the available revisions are "r3", "${r2}", "${r1}", "${r0}"`,
  ));

test('a forged history entry that names a source outside the policy is ignored', () => {
  const sources = [{ kind: 'Secret' as const, name: 'bank', digest: '9' }];
  const revision = revisionName(sources);
  assert.match(
    String(whyMissing(revision, aReload('web-9', { revision, sources }))),
    /is not kept/,
  );
});

test('a history entry whose sources do not match its revision can neither fake nor hide a revision', () => {
  const fake = 'f'.repeat(16);
  for (const forged of [
    { revision: fake, sources: madeOf('1') },
    { from: fake, fromSources: madeOf('1') },
  ])
    assert.match(String(whyMissing(fake, aReload('web-9', forged))), /is not kept/);
  const hiding = [
    aReload('web-1', { revision: r2, sources: madeOf('1') }),
    aReload('web-2', { revision: r2, sources: madeOf('2') }),
  ];
  assert.deepEqual(keptRevisions(policy, hiding).get(r2), madeOf('2'));
});

test('a resume waits for an earlier pause, even one from the same second', () => {
  const pause = aRequest('z', 'Pause', {}, { resourceVersion: '9' });
  assert.deepEqual(next(aRequest('a', 'Resume', {}, { creationTimestamp: at }), pause), ['z']);
  assert.deepEqual(next(aRequest('a', 'Resume', {}, { resourceVersion: '10' }), pause), ['z']);
});

test('an abort does not wait behind 100,000 other requests', () => {
  const flood = Array.from({ length: 50_000 }, () => [
    aRequest('undo', 'Undo'),
    aRequest('old', 'Abort', { rollout: 2 }),
  ]).flat();
  const abort = aRequest('abort', 'Abort', {}, { creationTimestamp: at });
  assert.deepEqual(nextRequests(policy, [...flood, abort]), [flood[0], flood[1], abort]);
});

test('requests that are answered, being deleted or for another policy are ignored', () => {
  const ignored = [
    { ...aRequest('a', 'Pause'), status: toRequestStatus({ refused: 'no' }, 0) },
    aRequest('b', 'Pause', {}, { deletionTimestamp: at }),
    aRequest('c', 'Pause', { policy: 'api' }),
    aRequest('d', 'Pause', {}, { namespace: 'other' }),
  ];
  assert.deepEqual(next(...ignored), []);
});

test("a request's name includes its uid, except in messages, and fits in 253 characters", () => {
  const uid = '5c1b2c3d-0000-4000-8000-000000000000';
  const name = requestName(aRequest('undo', 'Undo', {}, { uid }));
  assert.deepEqual([name, sayRequest(name)], ['undo (5c1b2c3d)', 'ReloadRequest undo']);
  assert.ok(requestName(aRequest('p'.repeat(253), 'Undo')).length <= 253);
});

test('only requests for the rollout in progress reach the planner', () => {
  for (const rollout of [2, 4])
    assert.equal(readActions([aRequest('a', 'Promote', { rollout })], rolling), null);
  assert.equal(readActions([aRequest('a', 'Promote')], { ...rolling, outcome: 'Aborted' }), null);
});

test('a pause outlives its request, and only a resume withdraws it', () => {
  const pause = {
    verb: 'pause',
    by: 'bob',
    reason: null,
    wave: null,
    at: 0,
    refused: null,
  } as const;
  const paused = { ...rolling, actions: [pause] };
  assert.equal(readActions([], paused), null);
  assert.deepEqual(readActions([aRequest('a', 'Approve', { wave: 2, by: 'alice' })], paused), {
    abort: null,
    pause,
    promote: null,
    approve: { by: 'alice', reason: null, wave: 2, id: 'a' },
  });
  assert.equal(readActions([aRequest('a', 'Resume')], paused)?.pause, null);
});

test('the author is spec.by, or else the field manager of the spec, or else unknown', () => {
  const managedFields = [
    { manager: 'kubectl-create', time: at, fieldsV1: { 'f:spec': { 'f:action': {} } } },
    { manager: 'kubectl-label', time: '2026-01-03T00:00:00Z', fieldsV1: { 'f:metadata': {} } },
  ];
  const authors = [
    aRequest('a', 'Pause', { by: 'alice' }, { managedFields }),
    aRequest('a', 'Pause', {}, { managedFields }),
    aRequest('a', 'Pause'),
  ].map((request) => readActions([stripRequest(request)], rolling)?.pause?.by);
  assert.deepEqual(authors, ['alice', 'field manager kubectl-create', 'unknown']);
});

test('control characters and line breaks are removed from the author and the reason', () => {
  const request = aRequest('a', 'Pause', {
    by: 'eve\u001b[2J',
    reason: 'first\nsecond\u2028third ',
  });
  const pause = readActions([request], rolling)?.pause;
  assert.deepEqual([pause?.by, pause?.reason], ['eve [2J', 'first second third']);
});

test('a request that is recorded gets its answer first, even if another one looks older', () => {
  const [older, recorded] = [aRequest('a', 'Approve'), aRequest('b', 'Approve')];
  const action = {
    verb: 'approve',
    id: 'b',
    by: 'alice',
    reason: null,
    wave: 2,
    at: 0,
    refused: null,
  } as const;
  const remembering = aPolicy({ rollout: 3, memory: { progress: { actions: [action] } } });
  assert.deepEqual(nextRequests(policy, [older, recorded]), [older]);
  assert.deepEqual(nextRequests(remembering, [older, recorded]), [recorded]);
});
