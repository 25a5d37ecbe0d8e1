import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Assign } from '../../lib/protocol/protocol.ts';
import { createAssignmentEncoder } from './encode-assignments.ts';

const FIRST: Assign = {
  type: 'assign',
  epoch: [1, 1],
  revision: 'r1',
  content: 'c1',
  attempt: '1.1',
  sources: ['configmaps/web'],
  files: [],
  handle: { kind: 'signal', verify: null },
  timeoutMs: 1_000,
  containerId: null,
  appRuns: true,
};

const OTHER_VALUES: Required<Omit<Assign, 'type'>> = {
  epoch: [1, 2],
  revision: 'r2',
  content: 'c2',
  attempt: '1.2',
  sources: ['secrets/web'],
  files: [{ source: 'secrets/web', key: 'password', sha256: 'abc', bytes: 1, mode: 0o600 }],
  list: { sha256: 'abc', bytes: 2 },
  enclosed: { abc: 'eA==' },
  handle: { kind: 'http', verify: null, path: '/größe' },
  timeoutMs: 2_000,
  openRequestMs: 9_000,
  watchReadsMs: 120_000,
  containerId: 'ü"}',
  appRuns: false,
  isYetToBeReady: true,
  isGoingBack: true,
  probes: [{ kind: 'tcp', port: 80, timeoutMs: 1_000 }],
};

for (const [field, value] of Object.entries(OTHER_VALUES))
  test(`no pod gets the ${field} of the pod before it`, () => {
    const assignments = [FIRST, { ...FIRST, [field]: value }, FIRST];
    const frames = assignments.map(createAssignmentEncoder());
    assert.deepEqual(
      frames.map((frame): unknown => JSON.parse(frame.toString())),
      assignments,
    );
  });

test('the common fields of a wave are encoded once, and are not kept afterwards', async () => {
  let encodings = 0;
  const handle = { ...FIRST.handle, toJSON: () => ++encodings };
  const encode = createAssignmentEncoder();
  for (const pod of [1, 2, 3]) encode({ ...FIRST, handle, epoch: [1, pod], containerId: `${pod}` });
  assert.equal(encodings, 1);
  await Promise.resolve();
  encode({ ...FIRST, handle });
  assert.equal(encodings, 2);
});
