import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  recordMeasurement,
} from '../../../test/node-only/fake-cluster/index.ts';

const checkGate = { kind: 'answers', name: 'handle.check', failures: 1 } as const;

test('a pod that starts on an edit waits for the check, which can refuse the edit', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { checkGate });
  fake.text = 'good 2';
  await fake.runs(120);
  assert.deepEqual([fake.with('good 2'), fake.last?.measure?.runsCheck], [1, true]);

  const asked = fake.last?.measure?.canary ?? [];
  const wrong = [{ pod: 'web-5', message: 'web-5: exited with 2' }];
  recordMeasurement(fake, checkGate.name, { kind: 'answers', at: fake.now, asked, wrong });
  await fake.runs(120);
  assert.equal(fake.with('good 1'), 4);
  assert.match(fake.message, /handle\.check.*exited with 2/);
});
