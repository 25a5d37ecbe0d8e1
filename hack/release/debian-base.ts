/** The base of a release. It is made of Debian's packages, so that the SBOM can list each one. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Base, readLayer } from '../../cli/install/archive.ts';

/** base.sh leaves its list of the packages in `folder`. */
export function buildDebianBase(architecture: string, folder: string): Base {
  execFileSync(join(import.meta.dirname, 'base.sh'), [architecture, folder], { stdio: 'pipe' });
  const layer = readLayer(gzipSync(readFileSync(join(folder, 'layer.tar'))));
  const env = ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'];
  return { architecture, env, layers: [layer] };
}
