/**
 * Tests the OpenTelemetry spans of a rollout. `trace(fake, 60)` simulates 60 seconds with one
 * reconcile in each, and returns the spans.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  aCluster,
  aPolicy,
  change,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';
import { trace } from '../../../test/node-only/fake-cluster/trace.ts';
import type { Span } from './spans.ts';

const refusing = (refusal: string) => ({
  refusalOf: ({ asked }: TargetPod) => (asked?.revision === 'r2' ? refusal : undefined),
});

test('a rollout is one trace, with nested spans for waves and gates', () => {
  const fake = editedWorkload();
  const spans = trace(fake, 60);
  const wave = ['    AwaitingPods', '    Baking', '    gate smoke'];
  assert.deepEqual(tree(spans), ['rollout shop/web', '  wave 1', ...wave, '  wave 2', ...wave]);
  assert.equal(new Set(spans.map(({ traceId }) => traceId)).size, 1);
  assert.equal(new Set(spans.map(({ spanId }) => spanId)).size, spans.length);
  assert.deepEqual(
    spans.filter(({ error, end, start }) => error !== null || end < start),
    [],
  );
  assert.equal(spans.at(-1)?.fields['fleetreload.outcome'], 'Succeeded');
});

test('a refusal marks the wave as an error, and the rollback has its own span', () => {
  const fake = editedWorkload();
  const spans = trace(fake, 60, refusing('unknown key "timeot"'));
  assert.deepEqual(tree(spans), ['rollout shop/web', '  wave 1', '    AwaitingPods', '  rollback']);
  assert.match(spans.find(({ name }) => name === 'wave 1')?.error ?? '', /unknown key "timeot"/);
  assert.equal(spans.at(-1)?.fields['fleetreload.outcome'], 'RolledBack');
});

test('each stage of a wave, such as a freeze, has its own span', () => {
  const fake = editedWorkload();
  const spans = trace(fake, 60, {
    happen: (second) => void (fake.freeze = second > 2 && second < 22 ? 'incident 7' : null),
  });
  const hold = spans.find(({ name }) => name === 'Frozen');
  assert.deepEqual(
    [(hold?.end ?? 0) - (hold?.start ?? 0), hold?.parentId],
    [19_000, spans.find(({ name }) => name === 'wave 2')?.spanId],
  );
  assert.match(String(hold?.fields['fleetreload.message']), /incident 7/);
});

test('a workload at rest has no spans', () => {
  const fake = editedWorkload();
  trace(fake, 60);
  assert.deepEqual(trace(fake, 60), []);
});

/** A workload on r1 whose sources have just changed to r2. */
function editedWorkload(): FakeCluster {
  const wave = { bakeMs: 1_000, approval: false, spread: null };
  const waves = [
    { ...wave, upTo: 1 },
    { ...wave, upTo: '100%' },
  ] as const;
  const fake = aCluster(4, aPolicy({ waves, gates: [{ kind: 'job', name: 'smoke' }] as never }));
  fake.reconcile();
  for (const { name } of fake.scriptedPods.values())
    change(fake, name, { running: { revision: 'r1', at: fake.now, proof: 'Booted' } });
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  return fake;
}

function tree(
  spans: readonly Span[],
  parent: string | null = null,
  indent = '',
): readonly string[] {
  return spans
    .filter(({ parentId }) => parentId === parent)
    .flatMap(({ name, spanId }) => [`${indent}${name}`, ...tree(spans, spanId, `${indent}  `)]);
}
