/**
 * Tests the answers that are written to ReloadRequests. In the tables, the request has the name and
 * uid `a`, and is for rollout 3 unless it is an Undo. `before` and `after` are the progress before
 * and after the reconcile.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Plan, Progress } from '../../../lib/model/situation.ts';
import { readAnswer, toRequestStatus } from '../../../lib/policy/request-answer.ts';
import type { Observed } from '../../observe/observe.ts';
import { answerRequests, MAX_ANSWERED_REQUESTS } from './answer-requests.ts';
import { aPolicy, aRequest, NOW } from './testing/a-shop.ts';

const adopted: Progress = { ...INITIAL_PROGRESS, rollout: 0 };
const idle: Progress = { ...adopted, rollout: 2, outcome: 'Succeeded' };
const rolling: Progress = { ...adopted, rollout: 3, outcome: null };
/** The planner has recorded a pause for the request with the uid `id`. */
const paused = (id: string, refused: string | null = null): Progress => ({
  ...rolling,
  actions: [{ verb: 'pause', id, by: 'alice', reason: null, wave: null, at: NOW, refused }],
});
const ACCEPTED = { refused: null };
const REFUSED = { refused: 'no' };
const NOT_IN_PROGRESS = { refused: 'rollout 3 is not in progress' };

for (const [action, before, after, expected, title] of [
  ['Pause', rolling, paused('a'), [ACCEPTED], 'a recorded action is accepted'],
  ['Pause', rolling, paused('a', 'no'), [REFUSED], "the planner's refusal is passed on"],
  ['Pause', rolling, paused('b', 'no'), [], "a request does not get another one's answer"],
  ['Pause', paused('a'), { ...rolling, rollout: 4 }, [ACCEPTED], 'an answer survives a crash'],
  ['Promote', idle, rolling, [NOT_IN_PROGRESS], 'a rollout cannot be promoted before it starts'],
  ['Resume', paused('b'), paused('b'), [], 'a resume is open while the pause is recorded'],
  ['Resume', paused('b'), rolling, [ACCEPTED], 'a resume is accepted once the pause is gone'],
] as const)
  test(title, async () =>
    assert.deepEqual(await writesFor([aRequest('a', action)], before, after), expected),
  );

// `answer` comes from the planner. Its field `reload` identifies the request as `name (uid)`.
for (const [action, before, after, answer, expected, title] of [
  ['Undo', idle, idle, REFUSED, [REFUSED], 'a refused undo has no rollout'],
  ['Undo', idle, rolling, ACCEPTED, [{ ...ACCEPTED, rollout: 3 }], 'an undo names its rollout'],
  [
    'Undo',
    adopted,
    adopted,
    ACCEPTED,
    [ACCEPTED],
    'an undo to the adopted revision has no rollout',
  ],
  ['Retry', idle, rolling, ACCEPTED, [{ ...ACCEPTED, rollout: 3 }], 'a retry names its rollout'],
  [
    'Retry',
    idle,
    idle,
    ACCEPTED,
    [ACCEPTED],
    'a retry that only lifts a quarantine has no rollout',
  ],
  [
    'Retry',
    idle,
    idle,
    { ...ACCEPTED, reload: 'a (b)' },
    [],
    'a recreated retry gets no old answer',
  ],
] as const)
  test(title, async () => {
    const writes = await writesFor([aRequest('a', action)], before, after, {
      reload: 'a (a)',
      ...answer,
    });
    assert.deepEqual(writes, expected);
  });

test('the oldest answered requests are deleted, and an open one is kept', async () => {
  const answered = Array.from({ length: MAX_ANSWERED_REQUESTS + 1 }, (_, i) => ({
    ...aRequest(`old-${i}`, 'Undo', {}, { resourceVersion: String(i + 2) }),
    status: toRequestStatus(REFUSED, NOW),
  }));
  const requests = [aRequest('open', 'Undo'), ...answered.toReversed()];
  assert.deepEqual(await writesFor(requests, idle, idle), ['remove old-0']);
});

/** Handles the first request. Returns the answers that were written, and the deletions. */
async function writesFor(
  requests: readonly ReloadRequest[],
  before: Progress,
  progress: Progress,
  answer: Plan['answer'] = null,
) {
  const writes: unknown[] = [];
  const kube = {
    patch: async (_: string, body: ReloadRequest) => writes.push(readAnswer(body)),
    remove: async (path: string) => writes.push(`remove ${path.split('/').at(-1)}`),
  } as unknown as Kube;
  const observed = {
    policy: aPolicy(),
    requests: requests.slice(0, 1),
    situation: { progress: before },
  } as unknown as Observed;
  await answerRequests(
    observed,
    { progress, answer },
    { kube, requests: { list: () => requests }, now: () => NOW },
  );
  return writes;
}
