/**
 * The Dockerfile's build step. `write-bundles.ts FOLDER` writes the files of each image to
 * FOLDER/NAME.
 */

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bundledFiles, PROGRAMS } from './programs.ts';

const folder = process.argv[2] ?? assert.fail('Usage: write-bundles.ts FOLDER');

for (const [name, program] of Object.entries(PROGRAMS))
  for (const { path, bytes } of await bundledFiles(program)) {
    const file = join(folder, name, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, bytes);
  }
