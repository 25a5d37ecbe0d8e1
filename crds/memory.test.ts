/**
 * `status.memory` holds the operator's internal state for one policy. The API server does not
 * validate it, so `readMemory` does: it drops invalid fields and reports a `fault`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEMORY_VERSION, readMemory } from './memory.ts';

for (const [stored, why] of [
  [{ epoch: 3 }, 'has no version'],
  [{ version: MEMORY_VERSION }, 'has this version'],
  [{ added: 1, progress: { added: 1 } }, 'has unknown fields'],
  [{ containerBounds: { cpu: { max: null } } }, 'has an infinite bound of a LimitRange'],
] as const)
  test(`a memory that ${why} is read as it is`, () => {
    assert.deepEqual(readMemory(stored), { memory: stored, fault: null });
  });

for (const [invalid, path] of [
  [{ sources: 7, version: MEMORY_VERSION + 1 }, 'version'],
  [{ exemptions: {} }, 'exemptions'],
  [{ progress: [] }, 'progress'],
  [{ progress: { takenBack: [{ source: 1 }] } }, 'progress.takenBack.0.revision'],
  [{ progress: { startedBy: { kind: 'Unheard' } } }, 'progress.startedBy.kind'],
] as const)
  test(`a fault at ${path} is named, and the valid fields remain`, () => {
    const { memory, fault } = readMemory({ files: 500, ...invalid });
    assert.equal(fault?.split(':')[0], path);
    assert.deepEqual(memory, { files: 500, progress: {} });
  });
