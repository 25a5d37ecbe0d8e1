import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { notesOf } from './sbom.ts';

const read = (path: string) => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };

/**
 * The files that repeat the version, since an image has no package.json to read it from. The
 * trailing space lets Chart.yaml be a key twice.
 */
const PLACES = {
  'package-lock.json': /^ {2}"version": "(.*)"/m,
  'charts/fleet-reload/Chart.yaml': /^version: (.*)$/m,
  'charts/fleet-reload/Chart.yaml ': /^appVersion: (.*)$/m,
  'lib/process/process.ts': /^export const VERSION = '(.*)'/m,
  'sidecar/link/operator-frames.ts': /^const VERSION = '(.*)'/m,
};

for (const [place, line] of Object.entries(PLACES)) {
  test(`${place.trim()} has the version of package.json: ${line.source}`, () =>
    assert.equal(line.exec(read(place.trim()))?.[1], version));
}

test('the changelog says what is new in this version', () => {
  const notes = notesOf(read('CHANGELOG.md'), version);
  assert.ok(notes.split('\n').length > 3);
  assert.throws(() => notesOf(read('CHANGELOG.md'), '99.0.0'), /no heading `## 99.0.0`/);
});
