/** Bundles the kubectl plugin into one file, dist/kubectl-reload, with its completion script. Also makes its manifest for krew. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { readPage } from '../../cli/dashboard/server.ts';
import { type Bundle, buildBundle } from '../images/bundle.ts';

type Archive = { readonly platform: string; readonly archive: string; readonly sha256: string };

/** Returns the manifest for krew, the plugin manager of kubectl. The variable DOWNLOADS is the base URL of the archives. */
export function krewManifest(version: string, archives: readonly Archive[]): string {
  const downloads = process.env.DOWNLOADS ?? 'https://example.com/fleet-reload';
  return stringify({
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'reload' },
    spec: {
      version: `v${version}`,
      shortDescription: 'Roll config out over running pods in canary waves',
      platforms: archives.map(({ platform, archive, sha256 }) => {
        const [os, arch] = platform.split('-');
        return { selector: { matchLabels: { os, arch } }, uri: `${downloads}/${archive}`, sha256, bin: 'kubectl-reload' };
      }),
    },
  });
}

const DIST = join(import.meta.dirname, '../../dist');

/** kubectl runs a program with this name to complete `kubectl reload <TAB>`. */
export const COMPLETE = { path: 'kubectl_complete-reload', text: '#!/bin/sh\nexec kubectl-reload __complete "$@"\n' } as const;

export function wholePlugin(): Promise<Bundle> {
  return buildBundle(join(import.meta.dirname, '../../cli/main.ts'), 'esm', { FLEETRELOAD_PAGE: JSON.stringify(readPage()) });
}

if (import.meta.main) {
  mkdirSync(DIST, { recursive: true });
  writeFileSync(join(DIST, 'kubectl-reload'), (await wholePlugin()).bytes, { mode: 0o755 });
  writeFileSync(join(DIST, COMPLETE.path), COMPLETE.text, { mode: 0o755 });
  console.log(`${join(DIST, 'kubectl-reload')}: put it on the PATH, and \`kubectl reload\` is there`);
}
