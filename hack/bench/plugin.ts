// Benchmarks the CPU time of `kubectl reload get`, beside that of kubectl itself.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { POLICIES, pathIn } from '../../lib/kube/client.ts';
import { makeNamespace, sidecarPolicy } from './fake-pods.ts';
import { type BenchCluster, bySize, type Figure, type Findings, median } from './findings.ts';

const NAMESPACE = 'plugin';
const ROUNDS = 11;

export async function pluginBench({ kube, after }: BenchCluster): Promise<Findings> {
  await makeNamespace(kube, NAMESPACE);
  await kube.create(pathIn(POLICIES, NAMESPACE), sidecarPolicy('web', {}));
  const cache = mkdtempSync(join(tmpdir(), 'plugin-'));
  after(() => rmSync(cache, { recursive: true }));
  const plugin = buildPlugin('.');
  const { BASELINE, KUBECTL = 'kubectl' } = process.env;
  const commands = Object.entries({
    'kubectl get': `${KUBECTL} get reloadpolicies`,
    'kubectl reload get': `XDG_CACHE_HOME=${cache} ${plugin} get`,
    '… without its cache of compiled code': `XDG_CACHE_HOME=/dev/null ${plugin} get`,
    ...(BASELINE && { '… of the baseline': `${buildPlugin(BASELINE)} get` }),
  });
  // The commands take turns, so that a noisy machine slows all of them.
  const rounds = Array.from({ length: ROUNDS }, () => commands.map(([, it]) => measureCpu(it)));
  const figures = commands.map(
    ([name], i): Figure => [`${name}, ms of CPU`, '', median(rounds.map((it) => it[i] ?? 0))],
  );
  const description = `One policy in the namespace. The median of ${ROUNDS} rounds.`;
  const cells = bySize(new Map([['measured', figures]]));
  return { tables: [{ title: 'Plugin', description, ...cells }], broken: [] };
}

/** Does what `make cli` does in that checkout, and returns the plugin's path. */
function buildPlugin(checkout: string): string {
  execFileSync(process.execPath, ['hack/release/packages.ts'], { cwd: checkout });
  return resolve(checkout, 'dist/kubectl-reload');
}

/** The user and system time of a shell command, in ms. Throws if the command fails. */
function measureCpu(command: string): number {
  const script = `TIMEFORMAT='%U %S'; { time ${command} -n ${NAMESPACE} >/dev/null 2>&1; } 2>&1`;
  const [user, system] = execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split(' ');
  return (Number(user) + Number(system)) * 1000;
}
