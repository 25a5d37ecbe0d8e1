/**
 * Packages the kubectl plugin, its manifest for krew, the Helm chart and the plain manifests for a
 * release. When run as a program, it writes the plugin and its completion script into dist/.
 */

import { hash } from 'node:crypto';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { parseDocument, stringify } from 'yaml';
import { readPage } from '../../cli/dashboard/server.ts';
import { type Entry, tar } from '../../cli/install/archive.ts';
import { type Bundle, buildBundle, bundle, packagesOf } from '../images/programs.ts';

type Archive = { readonly platform: string; readonly archive: string; readonly sha256: string };

/**
 * Returns the manifest for krew, the plugin manager of kubectl. The variable DOWNLOADS is the base
 * URL of the archives.
 */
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
        return {
          selector: { matchLabels: { os, arch } },
          uri: `${downloads}/${archive}`,
          sha256,
          bin: 'kubectl-reload',
        };
      }),
    },
  });
}

const DIST = join(import.meta.dirname, '../../dist');

/** kubectl runs a program with this name to complete `kubectl reload <TAB>`. */
export const COMPLETE = {
  path: 'kubectl_complete-reload',
  text: '#!/bin/sh\nexec kubectl-reload __complete "$@"\n',
} as const;

const CLI = join(import.meta.dirname, '../../cli');

export async function bundlePlugin(format: 'cjs' | 'esm' = 'esm'): Promise<Bundle> {
  const { bytes, packages } = await buildBundle(join(CLI, 'main.ts'), format, {
    FLEETRELOAD_PAGE: JSON.stringify(readPage()),
  });
  // The page's library is in the bundle as text, so esbuild does not list it.
  return { bytes, packages: [...packages, ...packagesOf(['node_modules/morphdom'])].toSorted() };
}

/**
 * These lines are valid in sh and in JavaScript. `env -S` would be plainer, but Alpine lacks it.
 * With V8's small initial heap, garbage collection takes a sixth of a command's CPU time.
 */
const START_NODE = `#!/bin/sh\n':' //; exec node --min-semi-space-size=32 "$0" "$@"`;

/** The plugin as one file for Node.js, which caches its compiled code: see cli/launcher.ts. */
export async function bundleLauncher(): Promise<Buffer> {
  const code = (await bundlePlugin('cjs')).bytes.toString().replace(/^#!.*/, '');
  const launcher = await bundle(join(CLI, 'launcher.ts'), 'esm', {
    FLEETRELOAD_PLUGIN: `(function (require, __filename) {'use strict';${code}\n})`,
    FLEETRELOAD_PLUGIN_DIGEST: hash('sha256', code),
  });
  return Buffer.from(launcher.toString().replace(/^#!.*/, () => START_NODE));
}

const CHARTS = join(import.meta.dirname, '../../charts');

type Digests = { readonly operator: string; readonly sidecar: string };

/**
 * Packages the chart like `helm package`. The values get the digests of the released images, and
 * their registry if it is known.
 */
export async function packagedChart(digests: Digests, registry?: string): Promise<Buffer> {
  const paths = globSync('fleet-reload/**/*.*', { cwd: CHARTS }).toSorted();
  // Helm wants to read Chart.yaml first.
  const entries = paths
    .toSorted((a, b) => Number(b.endsWith('/Chart.yaml')) - Number(a.endsWith('/Chart.yaml')))
    .map((path): Entry => {
      const bytes = readFileSync(join(CHARTS, path));
      return {
        path,
        bytes:
          path === 'fleet-reload/values.yaml'
            ? Buffer.from(withImages(bytes.toString(), digests, registry))
            : bytes,
      };
    });
  return gzipSync(
    await tar([
      ...entries,
      { path: 'fleet-reload/LICENSE', bytes: readFileSync(join(CHARTS, '../LICENSE')) },
    ]),
  );
}

function withImages(values: string, digests: Digests, registry?: string): string {
  const document = parseDocument(values);
  const valuePaths = { operator: ['image'], sidecar: ['sidecar', 'image'] };
  for (const name of ['operator', 'sidecar'] as const) {
    const path = valuePaths[name];
    if (registry) document.setIn([...path, 'repository'], `${registry}/fleet-reload-${name}`);
    document.setIn([...path, 'tag'], '');
    document.setIn([...path, 'digest'], digests[name]);
  }
  return document.toString({ lineWidth: 0 });
}

/**
 * The files of deploy/ with the released images, and the CRDs as one file. The keys are the file
 * names.
 */
export function plainManifests(
  digests: Digests,
  registry?: string,
): Readonly<Record<string, string>> {
  const root = join(import.meta.dirname, '../..');
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  const readWithImages = (path: string) =>
    read(path).replaceAll(
      /localhost\/fleet-reload-(operator|sidecar):dev/g,
      (_, name: keyof Digests) =>
        `${registry || 'localhost'}/fleet-reload-${name}@${digests[name]}`,
    );
  return {
    'crds.yaml': globSync('crds/*.yaml', { cwd: root }).toSorted().map(read).join('---\n'),
    'install.yaml': readWithImages('deploy/install.yaml'),
    'kustomization.yaml': readWithImages('deploy/kustomization.yaml'),
  };
}

if (import.meta.main) {
  mkdirSync(DIST, { recursive: true });
  writeFileSync(join(DIST, 'kubectl-reload'), await bundleLauncher(), { mode: 0o755 });
  writeFileSync(join(DIST, COMPLETE.path), COMPLETE.text, { mode: 0o755 });
  console.log(
    `${join(DIST, 'kubectl-reload')}: put it on the PATH, and \`kubectl reload\` is there`,
  );
}
