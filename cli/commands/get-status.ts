/**
 * Two commands: `status` shows for each workload whether it is broken and how it is protected.
 * `get` lists the policies, or shows the rollout of one policy.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { Option } from 'commander';
import { isKube } from '../../lib/kube/errors.ts';
import { sayFirstNames } from '../../lib/model/first-names.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { Problem } from '../../lib/text/problem.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { readExplanation } from '../cluster/failure.ts';
import {
  type ContextPolicies,
  findReload,
  getPolicy,
  listPolicies,
  listPoliciesIn,
} from '../cluster/objects.ts';
import { listExcludedNamespaces, requireNamespace } from '../cluster/operators.ts';
import { observePods } from '../cluster/pods.ts';
import { describeServiceState } from '../cluster/service-state.ts';
import { formatWorkload, parseWorkload } from '../cluster/workloads.ts';
import { describeLeftBehind } from '../doctor/left-behind.ts';
import { previewProtection } from '../doctor/preview-protection.ts';
import { needsLabel, readProtection } from '../doctor/protection.ts';
import type { ProtectionRow } from '../doctor/protection-row.ts';
import { describeMissingPullSecrets } from '../doctor/pull-secrets.ts';
import {
  type FileOptions,
  fileOption,
  recursiveOption,
  runOnManifests,
} from '../manifests/files.ts';
import { groupChanges, viewGroups } from '../show/change-groups.ts';
import { isAlarming, rankState } from '../show/change-progress.ts';
import { renderGroups } from '../show/change-table.ts';
import { renderLog } from '../show/failure.ts';
import { buildPolicyTree } from '../show/policy-tree.ts';
import {
  asList,
  createLineWriter,
  createRedrawer,
  type Format,
  joinLines,
  outputOption,
  type Row,
  renderRows,
  renderStructured,
  renderTree,
} from '../show/screen.ts';
import { done, Misuse, misused, type Outcome, toProblem } from '../terminal/outcome.ts';
import {
  type ClusterCall,
  type ContextsCall,
  filesOrClusterCommand,
  multiClusterCommand,
} from './command.ts';
import { renderContexts, renderPolicies, renderSummary } from './policy-table.ts';
import { listVisiblePolicies, namesChange, showChange } from './shared-change.ts';

type ListOptions = { readonly allNamespaces?: boolean; readonly output?: Format };
const LIST_OPTIONS = [new Option('-A, --all-namespaces', 'include all namespaces'), outputOption()];

function isTable(output: Format | undefined): boolean {
  return output === undefined || output === 'wide';
}

/** Says first that we are off, frozen or without a leader. JSON and YAML stay valid. */
function withServiceState<O extends GetOptions>(run: (call: ClusterCall<O>) => Promise<Outcome>) {
  return async (call: ClusterCall<O>): Promise<Outcome> => {
    const { allNamespaces: everywhere, output } = call.options;
    const notices = await describeServiceState(call.cluster, { everywhere });
    const text = notices.join('');
    if (text !== '') call.print(isTable(output) ? done(`${text}\n`) : done('', text.trimEnd()));
    return await run(call);
  };
}

async function listInCluster(call: ClusterCall<ListOptions>): Promise<Outcome> {
  const { cluster } = call;
  const { allNamespaces: everywhere = false, output } = call.options;
  const wide = output === 'wide';
  // A program that reads JSON or YAML would take a partial list for the whole.
  const showsChanges = everywhere && isTable(output);
  const policies = await (showsChanges
    ? listVisiblePolicies(call)
    : listPolicies(cluster, { everywhere, isWhole: !isTable(output) }));
  const text = renderStructured(asList(policies), output);
  if (text !== null) return done(text);
  if (policies.length > 0) {
    const table = renderPolicies(policies, { everywhere, wide, now: Date.now() });
    const changes = showsChanges
      ? renderGroups(viewGroups(groupChanges(policies)), wide, Date.now())
      : '';
    return done(changes === '' ? table : `${changes}\n${table}`);
  }
  if (!everywhere) await requireNamespace(cluster);
  const where = everywhere ? '' : ` in the namespace ${cluster.namespace}`;
  return done('', `there is no ReloadPolicy${where}`);
}

/** How long `get --contexts` waits before it prints. Slower clusters follow in a second table. */
const FIRST_TABLE_MS = 2000;

/** `listInCluster` for several contexts of the kubeconfig. */
async function listInContexts(call: ContextsCall<ListOptions>): Promise<Outcome> {
  const { clusters, options, print } = call;
  const { allNamespaces: everywhere = false, output } = options;
  const arrived = new Set<ContextPolicies>();
  const reads = clusters.map(async (cluster) => {
    const policies = await listPoliciesIn(cluster, everywhere, !isTable(output));
    arrived.add(policies);
    return policies;
  });
  const table = (contexts: readonly ContextPolicies[]) =>
    contexts.length === 0
      ? ''
      : renderContexts(contexts, { everywhere, wide: output === 'wide', now: Date.now() });
  await Promise.race([Promise.all(reads), sleep(FIRST_TABLE_MS, null, { ref: false })]);
  const early = clusters.flatMap(({ context }) =>
    [...arrived].filter((it) => it.context === context),
  );
  if (isTable(output)) print(done(table(early)));
  const contexts = await Promise.all(reads);
  const stdout =
    renderStructured({ contexts }, output) ?? table(contexts.filter((it) => !early.includes(it)));
  const stderr = contexts.flatMap(({ context, failing }) =>
    failing === null ? [] : `${context}: ${failing}`,
  );
  return { exitCode: stderr.length > 0 ? 1 : 0, stdout, stderr };
}

export const status = filesOrClusterCommand<ListOptions & FileOptions>(
  {
    usage: 'status [name]',
    summary: 'Show what is broken, and what is protected',
    description:
      'show which workloads are down or have a failed edit. Then show for each workload how an edit arrives, what judges it, and what stays unprotected. It also works before you add the label or install the operator',
    example: 'helm template shop ./chart | kubectl reload status -f -',
    options: [
      ...LIST_OPTIONS,
      fileOption('a file of manifests, or - for stdin, in place of the cluster; repeatable'),
      recursiveOption(),
    ],
  },
  ({ args: [name], options }) => {
    if (options.filename === undefined) return null;
    return runOnManifests(options, (manifests) => {
      if (manifests.length === 0) throw new Misuse('these files contain no manifest');
      const rows = selectRows(previewProtection(manifests), name);
      const hasOneNamespace = new Set(rows.map(({ namespace }) => namespace)).size <= 1;
      const hiddenColumns = [...(hasOneNamespace ? ['NAMESPACE'] : []), 'POLICY', 'PROTECTED'];
      const ifEmpty = 'no pod template in these files refers to a ConfigMap or Secret';
      return showProtection(rows, { output: options.output, ifEmpty, hiddenColumns });
    });
  },
  withServiceState(
    async ({ cluster, args: [name], options: { allNamespaces: everywhere = false, output } }) => {
      const rows = selectRows(await readProtection(cluster, everywhere), name);
      if (rows.length === 0 && !everywhere) await requireNamespace(cluster);
      const ifEmpty = rows.length === 0 ? await sayNoRows(cluster, everywhere) : '';
      const hiddenColumns = everywhere ? [] : ['NAMESPACE'];
      const shown = showProtection(rows, { output, ifEmpty, hiddenColumns });
      const leftBehind = await describeLeftBehind(cluster, everywhere);
      const pullSecrets = await describeMissingPullSecrets(cluster, everywhere);
      return { ...shown, stderr: [...shown.stderr, ...leftBehind, ...pullSecrets] };
    },
  ),
);

async function sayNoRows(cluster: Cluster, everywhere: boolean): Promise<string> {
  const { namespace } = cluster;
  const excluded = await listExcludedNamespaces(cluster);
  if (!everywhere && excluded.has(namespace))
    return `nothing was examined: ${excluded.get(namespace)}`;
  const where = everywhere ? `outside ${[...excluded.keys()].join(', ')}` : `in ${namespace}`;
  return `no Deployment, StatefulSet, DaemonSet, CronJob or running pod ${where} refers to a ConfigMap or Secret`;
}

function selectRows(
  rows: readonly ProtectionRow[],
  typed: string | undefined,
): readonly ProtectionRow[] {
  if (typed === undefined) return rows;
  const exact = rows.filter(({ workload }) => workload === typed);
  if (exact.length > 0) return exact;
  const names = parseWorkload(typed).map(({ kind, name }) => formatWorkload(kind, name));
  const selected = rows.filter(
    (row) =>
      names.includes(row.workload) ||
      row.workload.endsWith(`/${typed}`) ||
      row.policies.includes(typed),
  );
  if (selected.length === 0) throw new Error(`found no workload ${typed} that reads config`);
  return selected;
}

/** Workloads that are down come first. */
function renderProblems(rows: readonly ProtectionRow[]): readonly string[] {
  return rows
    .flatMap(({ workload, problem }) => (problem === null ? [] : { workload, ...problem }))
    .toSorted((a, b) => Number(b.isDown) - Number(a.isDown))
    .map(
      ({ workload, message, command }) => `✗ ${workload} ${oneLine(message)}\n  See: ${command}`,
    );
}

/** What the fleet has rolled back, stopped or queued. Equal lines of many namespaces become one. */
function renderFleetChanges(rows: readonly ProtectionRow[]): readonly string[] {
  const open = rows
    .flatMap(({ namespace, workload, fleet = [] }) =>
      fleet.flatMap((place) => place.open.map((it) => ({ ...it, namespace, workload }))),
    )
    .toSorted((a, b) => rankState(a.state) - rankState(b.state));
  return [...Map.groupBy(open, (it) => `${it.workload} ${it.state} ${it.why}`).values()].flatMap(
    (same) => {
      const [first] = same;
      if (first === undefined) return [];
      const { workload, state, why, address } = first;
      const where = sayFirstNames([...new Set(same.map(({ namespace }) => namespace))]);
      const line = `${isAlarming(state) ? '✗' : '○'} ${workload} in ${where}: ${state}${why && `: ${why}`}`;
      const isOneChange = address !== null && same.every((it) => it.address === address);
      return `${line}\n  See: kubectl reload get ${isOneChange ? address : '-A'}`;
    },
  );
}

type ProtectionLayout = {
  readonly output: Format | undefined;
  /** Printed if there is no row. It says where we have looked. */
  readonly ifEmpty: string;
  readonly hiddenColumns: readonly string[];
};

/** Prints the problems, then a table of the workloads, then tables of their sources and keys. */
function showProtection(
  rows: readonly ProtectionRow[],
  { output, ifEmpty, hiddenColumns }: ProtectionLayout,
): Outcome {
  const structured = renderStructured(rows, output);
  if (structured != null) return done(structured);
  if (rows.length === 0) return done('', ifEmpty);

  const hasFleet = rows.some(({ fleet }) => fleet !== undefined);
  const hidden = [...hiddenColumns, ...(hasFleet ? [] : ['FLEET', 'STAGE'])];
  const render = (table: readonly Row[]) =>
    table.length === 0 ? [] : [renderRows(table, hidden).trimEnd()];
  const workloads = rows.map((row) => ({
    NAMESPACE: row.namespace,
    WORKLOAD: row.workload,
    POLICY: row.policies.join(),
    FLEET: row.fleet?.[0]?.name ?? '',
    STAGE: row.fleet?.[0]?.stage ?? '',
    PROTECTED: row.isJob ? 'no' : `${row.protectedPods}/${row.pods}`,
    'JUDGED BY': row.isExamined ? row.judgedBy.join(', ') || 'nothing' : 'unknown',
    GAP: sayGaps(row),
  }));
  const sources = rows.flatMap(({ namespace, workload, deliveries }) =>
    deliveries.map(({ source, delivery, why }) => ({
      NAMESPACE: namespace,
      WORKLOAD: workload,
      SOURCE: source,
      DELIVERY: delivery === 'Live' ? 'Live (unprotected)' : delivery,
      WHY: why,
    })),
  );
  const keys = rows.flatMap(({ namespace, workload, arrivals = [] }) =>
    arrivals.map(({ kind, name, key, how }) => ({
      NAMESPACE: namespace,
      WORKLOAD: workload,
      SOURCE: `${kind}/${name}`,
      KEY: key,
      'LAST EDIT': how,
    })),
  );
  // "The label" is `fleetreload.dev/protect=true` on the Namespace.
  const isPreview = rows.some(needsLabel);

  return done(
    [
      ...renderProblems(rows),
      ...renderFleetChanges(rows.filter(({ problem }) => problem === null)),
      ...[workloads, sources, keys].flatMap(render),
      ...(isPreview
        ? ['For a workload without a policy, this shows what the label would do.']
        : []),
    ].join('\n\n'),
  );
}

/** The command comes last, so that it is easy to copy. */
function sayGaps({ blindSpots, gap }: ProtectionRow): string {
  const withCommand = [gap?.message, gap?.command].filter(Boolean).join(': ');
  return [...blindSpots, withCommand].filter(Boolean).join('; ');
}

type GetOptions = ListOptions & { readonly watch?: true; readonly showLog?: true };

export const get = multiClusterCommand<GetOptions>(
  {
    usage: 'get [name]',
    summary: "List rollouts, or show one with the app's error",
    description:
      "show a policy as a tree: its rollout, its waves, and which pod runs which revision. After a failure, also show the app's log and the next step. Without a name, list the policies. With -A, begin with the shared changes of fleets. change/NAME shows one of them",
    example: 'kubectl reload get web -w',
    options: [
      new Option(
        '-w, --watch',
        'watch until Ctrl-C: a terminal shows the current state, a pipe gets a line for each change',
      ),
      new Option(
        '--show-log',
        "show the app's log even if it may have a Secret that we cannot hide",
      ),
      ...LIST_OPTIONS,
    ],
  },
  withServiceState(async (call) => {
    const { cluster, args } = call;
    const { watch: shouldWatch, allNamespaces, output } = call.options;
    const [name] = args;
    if (name === undefined)
      return shouldWatch ? misused('--watch needs a name') : await listInCluster(call);
    if (namesChange(call))
      return shouldWatch
        ? misused(
            '--watch needs one workload: to follow a shared change, run kubectl reload dashboard -A',
          )
        : await showChange(call);
    if (allNamespaces) return misused('a name needs one namespace: use -n in place of -A');
    if (shouldWatch) return await watch(call, name);
    const text = output && renderStructured(await getPolicy(cluster, name), output);
    return done(text ?? (await renderPolicyTree(call, name)));
  }),
  async (call) => {
    const isList = call.args.length === 0 && !call.options.watch;
    return isList
      ? await listInContexts(call)
      : misused('a name and --watch need one context: use --context');
  },
);

const REDRAW_INTERVAL_MS = 1000;

/** Redraws the policy until Ctrl-C. */
async function watch(call: ClusterCall<GetOptions>, name: string): Promise<Outcome> {
  const { cluster, screen } = call;
  const interrupted = new AbortController();
  process.once('SIGINT', () => interrupted.abort());
  // `rows` is null if stdout is not a terminal.
  const draw =
    screen.rows === null
      ? createLineWriter(screen.write)
      : createRedrawer(screen.write, screen.rows);
  while (!interrupted.signal.aborted) {
    draw(
      screen.rows === null
        ? renderSummary(await getPolicy(cluster, name))
        : await renderPolicyTree(call, name, screen.columns ?? undefined),
    );
    await sleep(REDRAW_INTERVAL_MS, null, { signal: interrupted.signal }).catch(() => {});
  }
  return done('');
}

/**
 * Reads a policy, its current or last rollout, and its pods, and renders them as a tree.
 * `maxColumns` cuts the lines below it.
 */
async function renderPolicyTree(
  { cluster, screen, options }: ClusterCall<GetOptions>,
  name: string,
  maxColumns?: number,
): Promise<string> {
  const policy = await getPolicy(cluster, name);
  const { rollout = 0 } = policy.status ?? {};
  const [reload, pods, explanation] = await Promise.all([
    rollout === 0 ? null : findReload(cluster, `${policy.metadata.name}-${rollout}`),
    observePods(cluster, policy).catch(problemIfForbidden),
    readExplanation(cluster, policy, { isLogRequested: options.showLog }),
  ]);
  const tree = renderTree(buildPolicyTree({ policy, reload, pods, explanation }), screen);
  return tree + joinLines(renderLog(explanation).map((line) => line.slice(0, maxColumns)));
}

/** An approver may have the right to read the policy, but not its pods. */
function problemIfForbidden(error: unknown): Problem {
  if (isKube(error, 'Forbidden')) return toProblem(error);
  throw error;
}
