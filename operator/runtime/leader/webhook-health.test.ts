import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROBE_ANSWER, PROBE_LABEL } from '../../../lib/access/webhook-probe.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { createWebhookHealth } from './webhook-health.ts';

for (const [polls, changes, title] of [
  [
    'unready unready ok',
    '- down reached',
    'the webhook is down after two polls without a Ready pod',
  ],
  [
    'lost lost lost lost ok',
    '- - blocked - reached',
    'a blocked webhook is found, and recovers at once',
  ],
  ['unready lost lost ok', '- - - reached', 'an install raises no alarm'],
  ['ok lost lost ok lost unready ok', 'reached - - - - - -', 'an upgrade raises no alarm'],
  ['flaky flaky flaky', 'reached - -', 'a lost call is repeated'],
  ['denied denied denied', '- - unknown', 'a rejected dry run says nothing about the webhook'],
  ['lost lost lost denied lost', '- - blocked - -', 'one error does not end the alarm'],
  [
    'lost lost lost denied denied denied',
    '- - blocked - - unknown',
    'rollouts are not held for ever by an old result',
  ],
] as const)
  test(title, async () => {
    assert.equal((await listChanges(polls.split(' '))).join(' '), changes);
  });

/** For each poll: the new state, or `-` if it has not changed. */
async function listChanges(polls: readonly string[]): Promise<readonly string[]> {
  const waiting: (() => void)[] = [];
  const changes = polls.map(() => '-');
  let index = 0;
  const health = createWebhookHealth({
    kube: aKube(() => polls[index]),
    namespace: 'fleet-reload-system',
    port: 9443,
    onChange: (state) => (changes[index] = state),
    log: { info() {}, warn() {} },
    time: { now: () => index * 10_000, after: (_, run) => (waiting.push(run), () => {}) },
  });
  for (; index < polls.length; index += 1) {
    for (const run of waiting.splice(0)) run();
    await new Promise(setImmediate);
  }
  await health.stop();
  return changes;
}

function aKube(poll: () => string | undefined): Pick<Kube, 'list' | 'create'> {
  let calls = 0;
  return {
    list: async <T>() => ({
      metadata: { resourceVersion: '1' },
      items: ['False', poll() === 'unready' ? 'False' : 'True'].map((status) => ({
        status: { conditions: [{ type: 'Ready', status }] },
      })) as T[],
    }),
    create: async <T>(_path: string, lease: object) => {
      if (poll() === 'denied') throw new Error('denied');
      calls += 1;
      const isLost = poll() === 'lost' || (poll() === 'flaky' && calls % 2 === 1);
      return (isLost ? lease : { metadata: { labels: { [PROBE_LABEL]: PROBE_ANSWER } } }) as T;
    },
  };
}
