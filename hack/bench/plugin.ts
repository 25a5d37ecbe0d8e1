// Times each command of the plugin, and the dashboard's page, beside `kubectl get`. A busy machine
// stretches the wall time, so the CPU time stands beside it.

import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { printYaml } from '../../cli/manifests/yaml-documents.ts';
import { commands } from '../../cli/program.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../crds/reload-request.ts';
import { keyOf } from '../../lib/kube/cache.ts';
import {
  type Kube,
  type KubeObject,
  POLICIES,
  pathIn,
  policiesAt,
  REQUESTS,
  requestsAt,
} from '../../lib/kube/client.ts';
import { toRequestStatus } from '../../lib/policy/request-answer.ts';
import { sourcePath } from '../../lib/sources/source-kinds.ts';
import { openBrowser } from '../../test/support/browser.ts';
import { makeNamespace, mapConcurrently, store } from './fake-pods.ts';
import { aConfigMap } from './fake-workloads.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';
import { type App, contentOf, objectsOf, sourcesOf } from './plugin-apps.ts';
import { READING, type TimedCommand, WRITING } from './plugin-commands.ts';
import { type Timing, timePage } from './plugin-page.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const MANY = Number(process.env.POLICIES ?? 500);
/** The rows to measure. */
const COMMANDS = new RegExp(process.env.COMMANDS ?? '');
const KIB = 1024;
/** The key counts against the limit of a ConfigMap, too. */
const MIB = KIB * KIB - 32;
const NAMED_APPS = ['failed', 'rolling', 'healthy'];

/** `bytes` is the size of the named apps' ConfigMaps. `others` are namespaces with one app each. */
type Size = { readonly policies: number; readonly bytes: number; readonly others?: number };

/** Each size gets a new namespace, and `-A` also reads the earlier ones. */
const SIZES: Readonly<Record<string, Size>> = {
  '5 policies': { policies: 5, bytes: KIB },
  '1 MiB': { policies: 5, bytes: MIB },
  [`${MANY} policies`]: { policies: MANY, bytes: KIB },
  [`${MANY} more namespaces`]: { policies: 5, bytes: KIB, others: MANY },
};

export async function pluginBench(cluster: BenchCluster): Promise<Findings> {
  const folder = mkdtempSync(join(tmpdir(), 'plugin-'));
  const browser = await openBrowser();
  cluster.after(() => (rmSync(folder, { recursive: true }), browser.close()));
  const plugin = buildPlugin(process.env.BASELINE ?? '.');
  process.env.XDG_CACHE_HOME = folder;
  await answerAsOperator(cluster);

  const broken = listUntimed().map((name) => `the command ${name} is not timed`);
  const rows = new Map<string, string[]>();
  const record = (what: string, target: string, cell: string) => {
    console.error(`${what}: ${cell}`);
    rows.set(what, [...(rows.get(what) ?? [what, target]), cell]);
  };
  const measure = async (what: string, target: string, time: (() => Promise<Timing>) | null) => {
    if (!COMMANDS.test(what)) return;
    const rounds: Timing[] = [];
    while (time !== null && rounds.length < ROUNDS) rounds.push(await time());
    const say = (key: keyof Timing) => (median(rounds.map((it) => it[key])) / 1000).toFixed(2);
    record(what, target, time === null ? '-' : `${say('wallMs')} (${say('cpuMs')})`);
  };

  for (const [i, size] of Object.values(SIZES).entries()) {
    const namespace = `plugin-${i}`;
    await createApps(cluster.kube, namespace, size, folder);
    const run = async (program: string, { args, exitCode = 0 }: TimedCommand) => {
      const isOffline = /^(lint|install)| -f /.test(args);
      const line = `${args.replace('NAMESPACE', namespace)}${isOffline ? '' : ` -n ${namespace}`}`;
      const { status, stderr, ...timing } = await timeCommand(`${program} ${line}`, folder);
      if (status !== exitCode) broken.push(`${line} exits with ${status}: ${stderr}`);
      return timing;
    };
    // The first run fills the cache of compiled code.
    await run(plugin, { args: 'get' });
    // More namespaces matter only to commands that read them all.
    const ifRelevant = (args: string, time: () => Promise<Timing>) =>
      size.others === undefined || /-A|uninstall/.test(args) ? time : null;
    for (const args of ['get reloadpolicies', 'get reloadpolicies -A']) {
      const time = () => run(process.env.KUBECTL ?? 'kubectl', { args });
      await measure(`kubectl ${args}`, '', ifRelevant(args, time));
    }
    for (const it of [...READING, ...WRITING])
      await measure(
        it.args,
        READING.includes(it) ? '2' : '',
        ifRelevant(it.args, () => run(plugin, it)),
      );
    for (const [app, ...flags] of [['failed'], ['rolling'], ['failed', '-A']]) {
      const line = [plugin, 'dashboard', '-n', namespace, ...flags];
      const what = ['the page of', app, ...flags].join(' ');
      const time = () => timePage(browser, line, `${namespace}/deployment-${app}`);
      await measure(what, '2', ifRelevant(what, time));
    }
    record('load average', '', (loadavg()[0] ?? 0).toFixed(1));
  }
  const description = `Seconds of wall time, and in brackets of CPU time. The median of ${ROUNDS} rounds.`;
  const columns = ['', 'target', ...Object.keys(SIZES)];
  return {
    tables: [{ title: 'Plugin', description, columns, rows: [...rows.values()] }],
    broken: [...new Set(broken)],
  };
}

function listUntimed(): readonly string[] {
  const firstWord = (text: string) => text.split(' ')[0] ?? '';
  const timed = new Set([...READING, ...WRITING].map(({ args }) => firstWord(args)));
  return commands.map(({ help }) => firstWord(help.usage)).filter((name) => !timed.has(name));
}

/** Also writes apps.yaml and edit.yaml into `folder`. */
async function createApps(kube: Kube, namespace: string, size: Size, folder: string) {
  const named = NAMED_APPS.map((name): App => ({ namespace, name, bytes: size.bytes }));
  const numbered = (count: number, namespaceOf: (i: number) => string) =>
    Array.from(
      { length: count },
      (_, i): App => ({ namespace: namespaceOf(i), name: `app-${i}`, bytes: KIB }),
    );
  const small = [
    ...numbered(size.policies - named.length, () => namespace),
    ...numbered(size.others ?? 0, (i) => `${namespace}-${i}`),
  ];
  const apps = [...named, ...small];
  await mapConcurrently([...new Set(apps.map((it) => it.namespace))], (it) =>
    makeNamespace(kube, it),
  );
  // `store` cannot write a megabyte.
  for (const source of named.flatMap(sourcesOf))
    await kube.create(sourcePath('ConfigMap', namespace), source);
  await store(small.flatMap(sourcesOf));
  const { items } = await kube.list<KubeObject>('/api/v1/configmaps', { metadataOnly: true });
  const versions = new Map(items.map((it) => [keyOf(it), it.metadata.resourceVersion]));
  await store(
    apps.flatMap((it) => objectsOf(it, versions.get(`${it.namespace}/${it.name}`) ?? '')),
  );

  const manifests = apps
    .filter((app) => app.namespace === namespace)
    .flatMap((app) => [sourcesOf(app)[0], ...objectsOf(app, '1')])
    .filter(({ kind }) => ['ConfigMap', 'Deployment', 'ReloadPolicy'].includes(kind))
    .map(({ metadata: { name }, ...rest }) =>
      printYaml({ ...rest, metadata: { name }, status: undefined }),
    );
  writeFileSync(join(folder, 'apps.yaml'), manifests.join('---\n'));
  const edit = aConfigMap(
    namespace,
    'healthy',
    contentOf({ namespace, name: 'healthy', bytes: size.bytes }, 9),
  );
  writeFileSync(join(folder, 'edit.yaml'), printYaml(edit));
}

/** Accepts each ReloadRequest, and says that it has seen each new spec of a policy. */
async function answerAsOperator({ kube, follow }: BenchCluster): Promise<void> {
  const writeStatus = (path: string, status: object) =>
    void kube.patch(`${path}/status`, { status }, 'merge');
  await follow<ReloadRequest>(pathIn(REQUESTS, null), ({ metadata, status }) => {
    const answer = toRequestStatus({ refused: null }, Date.now());
    if (status === undefined) writeStatus(requestsAt(metadata.namespace, metadata.name), answer);
  });
  await follow<ReloadPolicy>(pathIn(POLICIES, null), ({ metadata, status }) => {
    const { namespace, name, generation: observedGeneration } = metadata;
    if (status?.observedGeneration !== observedGeneration)
      writeStatus(policiesAt(namespace, name), { observedGeneration });
  });
}

/** Does what `make cli` does in that checkout, and returns the plugin's path. */
function buildPlugin(checkout: string): string {
  execFileSync(process.execPath, ['hack/release/packages.ts'], { cwd: checkout });
  return resolve(checkout, 'dist/kubectl-reload');
}

/** Runs a shell command in `cwd`. The CPU time includes its child processes. */
async function timeCommand(command: string, cwd: string) {
  const script = `TIMEFORMAT='%R %U %S'; time ${command} 2>&1 >/dev/null | tail -c 300; echo "\${PIPESTATUS[0]}" >&2`;
  const { stdout, stderr } = await promisify(execFile)('bash', ['-c', script], { cwd });
  const [wall = 0, user = 0, system = 0, status] = stderr.trim().split(/\s+/).map(Number);
  return { wallMs: wall * 1000, cpuMs: (user + system) * 1000, status, stderr: stdout };
}
