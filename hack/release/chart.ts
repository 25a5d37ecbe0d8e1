/** Packages the chart like `helm package`. The values get the digests of the released images, and their registry if it is known. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { parseDocument } from 'yaml';
import { type Entry, tar } from '../images/archive.ts';

const CHARTS = join(import.meta.dirname, '../../charts');

type Digests = { readonly operator: string; readonly sidecar: string };

export function packagedChart(digests: Digests, registry?: string): Buffer {
  const paths = globSync('fleet-reload/**/*.*', { cwd: CHARTS }).toSorted();
  // Helm wants to read Chart.yaml first.
  const entries = paths
    .toSorted((a, b) => Number(b.endsWith('/Chart.yaml')) - Number(a.endsWith('/Chart.yaml')))
    .map((path): Entry => {
      const bytes = readFileSync(join(CHARTS, path));
      return { path, bytes: path === 'fleet-reload/values.yaml' ? Buffer.from(withImages(bytes.toString(), digests, registry)) : bytes };
    });
  return gzipSync(tar([...entries, { path: 'fleet-reload/LICENSE', bytes: readFileSync(join(CHARTS, '../LICENSE')) }]));
}

function withImages(values: string, digests: Digests, registry?: string): string {
  const document = parseDocument(values);
  for (const [name, ...path] of [['operator', 'image'] as const, ['sidecar', 'sidecar', 'image'] as const]) {
    if (registry) document.setIn([...path, 'repository'], `${registry}/fleet-reload-${name}`);
    document.setIn([...path, 'tag'], '');
    document.setIn([...path, 'digest'], digests[name]);
  }
  return document.toString({ lineWidth: 0 });
}
