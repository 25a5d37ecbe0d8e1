/** `write-programs.ts FOLDER` adds the sidecar, how its image starts it, and main.ts to a guest. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { writeFiles } from '../../../../cli/install/archive.ts';
import { bundle, imageFiles, PROGRAMS, processOf } from '../../../../hack/images/programs.ts';

writeFiles(process.argv[2] ?? assert.fail('Usage: write-programs.ts FOLDER'), [
  ...(await imageFiles(PROGRAMS.sidecar, 'amd64')),
  { path: 'app/process.json', bytes: Buffer.from(JSON.stringify(processOf(PROGRAMS.sidecar))) },
  { path: 'app/guest.mjs', bytes: await bundle(join(import.meta.dirname, 'main.ts'), 'esm') },
]);
