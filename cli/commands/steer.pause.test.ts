/** A person has paused a rollout that has failed under `onFailure: Pause`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { chooseStep } from '../actions/group-steps.ts';
import { previewAction } from '../actions/preview.ts';
import { createProgram } from '../program.ts';
import type { PolicyChange } from '../show/change-address.ts';
import type { Outcome } from '../terminal/outcome.ts';
import {
  anAction,
  anAnswer,
  aPolicy,
  CANDIDATE,
  remembering,
  rolling,
} from '../testing/objects.ts';

const policy = aPolicy({
  ...rolling,
  sourceRevision: CANDIDATE,
  reasons: [
    { reason: 'RolloutPaused', by: 'alice', text: '' },
    { reason: 'GateFailed', revision: CANDIDATE, text: 'no orders' },
    { reason: 'AwaitingDecision' },
  ],
  ...remembering({
    actions: [anAction('pause')],
    failed: { reason: 'GateFailed', message: 'no orders' },
  }),
});

async function run(command: string): Promise<string> {
  const kube: Partial<Kube> = {
    get: async <T>(path: string) => (path.includes('/reloadrequests') ? anAnswer() : policy) as T,
    list: async <T>() => ({ metadata: { resourceVersion: '1' }, items: [policy] as T[] }),
    create: async <T>() =>
      ({ metadata: { name: 'web-1' }, status: { userInfo: { username: 'bob' } } }) as T,
    close: async () => {},
  };
  const outcomes: Outcome[] = [];
  const open = async () => ({ namespace: 'shop', kube: kube as Kube });
  const args = command.split(' ');
  await createProgram({ open, end: (outcome) => outcomes.push(outcome) }).parseAsync(args, {
    from: 'user',
  });
  return outcomes.flatMap(({ stdout, stderr }) => [stdout, ...stderr]).join('\n');
}

test('a resume says that the failed rollout still waits for a decision', async () => {
  const stillHeld = /still held: waiting for you to promote, abort or retry it/;
  assert.match(previewAction('resume', policy, []).effect, stillHeld);
  assert.match(await run('resume web'), stillHeld);
});

test('a retry says that the pause stays', async () => {
  assert.match(previewAction('retry', policy, []).effect, /hold has ended: paused by alice/);
  assert.match(await run('retry web --reason again'), /stays paused.*kubectl reload resume web/);
});

test('a retry of a whole fleet says that the pause stays', () => {
  const change = { state: 'Failed', revision: CANDIDATE } as PolicyChange['change'];
  assert.match(
    chooseStep('retry', { policy, change } as PolicyChange, [])?.text ?? '',
    /paused by/,
  );
});
