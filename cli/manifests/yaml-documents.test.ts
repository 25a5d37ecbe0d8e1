import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseManifests } from './yaml-documents.ts';

for (const [text, expected, title] of [
  ['', [], 'an empty file has no document'],
  ['a: 1\n---\n{"b": 2}', [{ a: 1 }, { b: 2 }], 'a file can mix YAML and JSON'],
  ['mode: 0644', [{ mode: 0o644 }], 'a number with a leading zero is octal'],
  ['[2026-01-02, 10:30]', [['2026-01-02', '10:30']], 'dates and times stay strings'],
  ['a: [{ b: null }]', [{ a: [{}] }], 'a null field is absent'],
] as const)
  test(title, () => assert.deepEqual(parseManifests(text), expected));
