import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';

/** Asserts that `answer` equals the file's content. `UPDATE=1` rewrites the file. */
export function isGolden(file: string, answer: string): void {
  if (process.env.UPDATE) writeFileSync(file, answer);
  assert.equal(answer, readFileSync(file, 'utf8'));
}
