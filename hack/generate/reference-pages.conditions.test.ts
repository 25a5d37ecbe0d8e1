import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  CONDITIONS_PAGE,
  conditionsPage,
  TROUBLESHOOTING,
  troubleshooting,
} from './reference-pages.ts';

test('docs/reference/conditions.md has the conditions that the operator writes: else run `make generate`', () => {
  assert.equal(readFileSync(CONDITIONS_PAGE, 'utf8'), conditionsPage());
});

test('docs/operations/troubleshooting.md has an entry for each reason code: else run `make generate`', () => {
  assert.equal(readFileSync(TROUBLESHOOTING, 'utf8'), troubleshooting());
});
