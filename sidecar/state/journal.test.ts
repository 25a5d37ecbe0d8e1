/** The journal is the sidecar's saved state. */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { EMPTY_JOURNAL, readJournal, writeJournal } from './journal.ts';

const revision = { content: 'c1', files: [] };

for (const [part, stored] of [
  ['a refusal', { refused: { message: 'no' } }],
  ['a failed try', { try: { message: 'no' } }],
  ['a staged try', { try: { onDisk: revision } }],
] as const)
  test(`${part} is read and written unchanged`, (t) => {
    const folder = fs.mkdtempSync(path.join(tmpdir(), 'journal-'));
    t.after(() => fs.rmSync(folder, { recursive: true }));
    const file = path.join(folder, 'journal.json');
    const journal = { ...EMPTY_JOURNAL, ...stored };
    fs.writeFileSync(file, JSON.stringify({ version: 1, journal, lists: {} }));

    const read = readJournal(folder);
    assert.ok(read);
    writeJournal(folder, read);
    assert.deepEqual(read, journal);
    assert.deepEqual(JSON.parse(fs.readFileSync(file, 'utf8')).journal, journal);
  });
