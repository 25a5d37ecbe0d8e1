/** Makes the plugin one file, dist/kubectl-reload, that runs wherever Node is; beside it what kubectl asks for completions. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Bundle, bundled } from '../images/bundle.ts';
import { readPage } from '../../cli/dashboard/server.ts';

const DIST = join(import.meta.dirname, '../../dist');

/** `kubectl reload <TAB>` asks a program of this name. */
export const COMPLETE = { path: 'kubectl_complete-reload', text: '#!/bin/sh\nexec kubectl-reload __complete "$@"\n' } as const;

export function wholePlugin(): Promise<Bundle> {
  return bundled(join(import.meta.dirname, '../../cli/main.ts'), 'esm', { FLEETRELOAD_PAGE: JSON.stringify(readPage()) });
}

if (import.meta.main) {
  mkdirSync(DIST, { recursive: true });
  writeFileSync(join(DIST, 'kubectl-reload'), (await wholePlugin()).bytes, { mode: 0o755 });
  writeFileSync(join(DIST, COMPLETE.path), COMPLETE.text, { mode: 0o755 });
  console.log(`${join(DIST, 'kubectl-reload')}: put it on the PATH, and \`kubectl reload\` is there`);
}
