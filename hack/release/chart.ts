/** Packages the chart like `helm package`. The values get the digests of the released images, so users set only a registry. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { parseDocument } from 'yaml';
import { type Entry, tar } from '../images/archive.ts';

const CHARTS = join(import.meta.dirname, '../../charts');

export function packagedChart(digests: { readonly operator: string; readonly sidecar: string }): Buffer {
  const paths = globSync('fleet-reload/**/*.*', { cwd: CHARTS }).toSorted();
  // Helm wants to read Chart.yaml first.
  const entries = paths
    .toSorted((a, b) => Number(b.endsWith('/Chart.yaml')) - Number(a.endsWith('/Chart.yaml')))
    .map((path): Entry => {
      const bytes = readFileSync(join(CHARTS, path));
      return { path, bytes: path === 'fleet-reload/values.yaml' ? Buffer.from(withImageDigests(bytes.toString(), digests)) : bytes };
    });
  return gzipSync(tar(entries));
}

function withImageDigests(values: string, { operator, sidecar }: Parameters<typeof packagedChart>[0]): string {
  const document = parseDocument(values);
  for (const [path, digest] of [[['image'], operator] as const, [['sidecar', 'image'], sidecar] as const]) {
    document.setIn([...path, 'tag'], '');
    document.setIn([...path, 'digest'], digest);
  }
  return document.toString({ lineWidth: 0 });
}
