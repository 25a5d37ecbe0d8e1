import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { REASONS } from './preset.ts';

test('docs/guides/external-config.md has each reason, in the same words, beside its links', () => {
  const page = readFileSync('docs/guides/external-config.md', 'utf8').replace(
    /\[([^\]]+)\]\([^)]+\)/g,
    '$1',
  );
  const missing = Object.entries(REASONS).filter(
    ([reason, description]) => !page.includes(`| \`${reason}\` | ${description} |`),
  );
  assert.deepEqual(missing, []);
});
