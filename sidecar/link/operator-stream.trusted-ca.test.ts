import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { EMPTY_JOURNAL } from '../state/journal.ts';
import { buildHello } from './operator-frames.ts';
import { readStoredCaDigest, readTrustedCas, storeCa } from './operator-stream.ts';

test('the CA that came over a stream is trusted beside the mounted one, and a hello says its digest', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'trust-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const mounted = path.join(folder, 'ca.crt');
  assert.deepEqual([readTrustedCas(mounted, folder), readStoredCaDigest(folder)], [[], null]);
  const [first, next] = ['first', 'next'].map(
    (name) => `-----BEGIN CERTIFICATE-----\n${name}\n`,
  ) as [string, string];
  writeFileSync(mounted, first);
  storeCa(folder, next);
  assert.deepEqual(readTrustedCas(mounted, folder), [first, next]);
  assert.equal(
    buildHello(EMPTY_JOURNAL, 0, readStoredCaDigest(folder)).trusts,
    hash('sha256', next),
  );
});
