import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renumberAfterAbort } from './argo-rollouts.ts';

const TEMPLATES = ['blue', 'green', 'fix'].map((name, i) => ({ name, number: i + 1 }));

for (const [aborted, numbers, title] of [
  [null, [1, 2, 3], 'without an abort, templates keep their order'],
  ['fix', [4, 2, 3], 'after an abort, the stable template is the newest'],
  ['green', [1, 2, 3], 'a template that follows an abort is the newest'],
] as const)
  test(title, () => {
    const templates = renumberAfterAbort(TEMPLATES, { stable: 'blue', aborted });
    assert.deepEqual(
      templates.map(({ number }) => number),
      numbers,
    );
  });
