/**
 * Benchmarks `kubectl reload install` on an empty cluster, with a registry on loopback. The base
 * image is in that registry, and npm has cached Node.js, so no figure has a download.
 */

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  AUTH,
  findTools,
  pushBase,
  startRegistry,
} from '../../test/on-cluster/package/registry.ts';
import { kubectl } from '../../test/support/kubectl.ts';
import { SYSTEM } from '../../test/support/operator.ts';
import { secondsSince } from '../../test/third-party/apps/measure.ts';
import type { BenchCluster, Findings } from './findings.ts';

const run = promisify(execFile);

export async function installBench(cluster: BenchCluster): Promise<Findings> {
  const folder = mkdtempSync(join(tmpdir(), 'install-'));
  cluster.after(() => rmSync(folder, { recursive: true }));
  await run('make', ['cli']);
  const tools = await findTools();
  const registry = await startRegistry(cluster, tools, 'password');
  await registry.exposeOnNode();
  const base = await pushBase(registry, join(folder, 'base'));
  const login = JSON.stringify({ auths: { [registry.host]: { auth: AUTH } } });
  writeFileSync(join(folder, 'config.json'), login);
  await kubectl(['create', 'namespace', SYSTEM]);
  const secret = [
    '--type=kubernetes.io/dockerconfigjson',
    `--from-literal=.dockerconfigjson=${login}`,
  ];
  await kubectl(['create', 'secret', 'generic', 'login', '-n', SYSTEM, ...secret]);

  const env = { ...process.env, DOCKER_CONFIG: folder, CRANE: join(tools, 'crane') };
  const time = async (...flags: readonly string[]) => {
    const startedAt = performance.now();
    await run('dist/kubectl-reload', ['install', '--yes', ...flags], { env });
    return secondsSince(startedAt);
  };
  const into = (path: string) => [`--registry=${registry.host}/${path}`, `--base-image=${base}`];
  // This run fills npm's cache.
  await time('--images-only', ...into('warm'));
  const rows = [
    ['the images alone, for amd64', await time('--images-only', '--arch=amd64', ...into('one'))],
    ['the images alone, for both architectures', await time('--images-only', ...into('both'))],
    ['a first install', await time('--pull-secret=login', ...into('team'))],
    ['the same command again', await time('--pull-secret=login', ...into('team'))],
    ['again with --no-build', await time('--no-build')],
  ];
  const description = 'One round, until the command has ended. Each push goes to a new repository.';
  return { tables: [{ title: 'Install', description, columns: ['', 's'], rows }], broken: [] };
}
