/**
 * The Dockerfile's build step. `write-bundles.ts FOLDER [ARCHITECTURE]` writes the files of each
 * image to FOLDER/NAME.
 */

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { imageFiles, PROGRAMS } from './programs.ts';

const folder = process.argv[2] ?? assert.fail('Usage: write-bundles.ts FOLDER [ARCHITECTURE]');
const architecture = process.argv[3] || process.arch;

for (const [name, program] of Object.entries(PROGRAMS))
  for (const { path, bytes } of await imageFiles(program, architecture)) {
    const file = join(folder, name, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, bytes);
  }
