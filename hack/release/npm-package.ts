/**
 * Writes dist/package, the content of the npm package: the plugin, the chart, and the parts of the
 * images. They have the same paths as in a checkout, so `kubectl reload install` works in both.
 */

import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeParts } from '../images/parts.ts';
import { bundleLauncher, COMPLETE } from './packages.ts';

const ROOT = join(import.meta.dirname, '../..');
const OUT = join(ROOT, 'dist/package');
const CHART = 'charts/fleet-reload';

const programs = {
  'plugin.mjs': await bundleLauncher(),
  'kubectl-reload': readFileSync(join(import.meta.dirname, 'kubectl-reload.sh')),
  [COMPLETE.path]: COMPLETE.text,
};

rmSync(OUT, { recursive: true, force: true });
mkdirSync(join(OUT, 'bin'), { recursive: true });
for (const [name, content] of Object.entries(programs))
  writeFileSync(join(OUT, 'bin', name), content, { mode: 0o755 });
cpSync(join(ROOT, CHART), join(OUT, CHART), { recursive: true });
await writeParts(OUT);
