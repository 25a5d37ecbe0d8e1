/**
 * `portable-files.ts PATTERN...` prints the test files that do not need Linux, and reports the others as left out.
 * hack/make/tiers.sh calls it on other systems.
 */

import { globSync, readFileSync } from 'node:fs';
import { record } from './reporter.ts';

/** These parts of the sidecar reach files and processes through /proc. */
const USES_PROC = /^sidecar\/(files|handles|runtime|main)/;
/** Other systems have no /proc, and 127.0.0.1 is their only loopback address. */
const USES_LINUX = /['`]\/proc\b|127\.0\.0\.[2-9]/;

for (const file of globSync(process.argv.slice(2)))
  if (USES_PROC.test(file) || USES_LINUX.test(readFileSync(file, 'utf8')))
    record({ kind: 'skip', title: file, reason: 'these files need Linux' });
  else console.log(file);
