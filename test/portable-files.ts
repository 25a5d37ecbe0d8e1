/**
 * `portable-files.ts PATTERN...` prints the test files that do not need Linux, and reports the
 * others as left out. hack/make/tiers.sh calls it on other systems.
 */

import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { record } from './reporter.ts';

/** These parts of the sidecar reach files and processes through /proc. */
const USES_PROC = /^sidecar\/(files|handles|runtime|main)/;
/** Other systems have no /proc, and 127.0.0.1 is their only loopback address. */
const USES_LINUX = /\(['`]\/proc\b|127\.0\.0\.[2-9]/;

for (const file of globSync(process.argv.slice(2)))
  if (needsLinux(file)) record({ kind: 'skip', title: file, reason: 'these files need Linux' });
  else console.log(file);

/** Looks at the test, and at the files that it imports directly. */
function needsLinux(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  const imported = [...text.matchAll(/^(?:import .*|\}) from '(\..*)';$/gm)].map(([, path = '']) =>
    readFileSync(join(dirname(file), path), 'utf8'),
  );
  return USES_PROC.test(file) || [text, ...imported].some((code) => USES_LINUX.test(code));
}
