/** The sidecar's only binary file: koffi, through which it calls inotify. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findKoffi } from '../../sidecar/reads/inotify.ts';

const ROOT = join(import.meta.dirname, '../..');
const NODE_ARCHITECTURES: Readonly<Record<string, string>> = { amd64: 'x64' };

/** The binary for an image's architecture, such as `arm64`, and its path beside the bundle. */
export function readKoffi(architecture: string) {
  const arch = NODE_ARCHITECTURES[architecture] ?? architecture;
  const { name, file } = findKoffi(arch);
  const folder = `node_modules/${name}`;
  const read = (root: string) => {
    const manifest = readFileSync(join(root, folder, 'package.json'), 'utf8');
    const { version } = JSON.parse(manifest) as { version: string };
    const bytes = readFileSync(join(root, folder, file));
    return { path: `app/${folder}/${file}`, bytes, packages: [`${name}@${version}`] };
  };
  if (existsSync(join(ROOT, folder))) return read(ROOT);

  // npm has installed only the binary of this machine. It checks the other against the lockfile.
  const work = mkdtempSync(join(tmpdir(), 'koffi-'));
  try {
    writeProject(work, name);
    const flags = ['--ignore-scripts', '--no-audit', '--os=linux', `--cpu=${arch}`];
    execFileSync('npm', ['ci', '--prefix', work, '--no-global', '--include=optional', ...flags], {
      cwd: work,
      stdio: 'pipe',
    });
    return read(work);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** A project that needs only one package, at the version and with the checksum of our lockfile. */
function writeProject(folder: string, name: string): void {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { version: string }>;
  };
  const path = `node_modules/${name}`;
  const manifest = { optionalDependencies: { [name]: packages[path]?.version } };
  const lock = { lockfileVersion: 3, packages: { '': manifest, [path]: packages[path] } };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(folder, 'package-lock.json'), JSON.stringify(lock));
}
