import { setTimeout as sleep } from 'node:timers/promises';
import { Option } from 'commander';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isKube } from '../../lib/kube/errors.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { type ContextPolicies, listPolicies, listPoliciesIn, getPolicy, findReload } from '../cluster/objects.ts';
import { readProtection } from '../doctor/protection.ts';
import { observePods } from '../cluster/pods.ts';
import { renderContexts, renderPolicies, renderSummary } from '../show/policies.ts';
import { type PolicySnapshot, buildPolicyTree } from '../show/policy-tree.ts';
import {
  createRedrawer,
  createLineWriter,
  type Screen,
  type Format,
  asList,
  outputOption,
  renderStructured,
  renderTable,
} from '../show/screen.ts';
import { renderTree } from '../show/tree.ts';
import { done, type Outcome, describeError } from '../terminal/outcome.ts';
import { type ContextsCall, onCluster, onClusters } from './command.ts';

type ListOptions = { readonly allNamespaces?: true; readonly output?: Format };

export const list = onClusters<ListOptions>(
  {
    usage: 'list',
    description: 'list the policies of a namespace, and how far each rollout is',
    example: 'kubectl reload list -A -o wide',
    options: [new Option('-A, --all-namespaces', 'of all namespaces'), outputOption()],
  },
  async ({ cluster, options: { allNamespaces: everywhere = false, output } }) => {
    const policies: readonly ReloadPolicy[] = await listPolicies(cluster, { everywhere });
    const text = renderStructured(asList(policies), output);
    if (text !== null) return done(text);
    if (policies.length > 0) return done(renderPolicies(policies, { everywhere, wide: output === 'wide', now: Date.now() }));
    return {
      ...done(''),
      stderr: [everywhere ? 'there is no ReloadPolicy' : `there is no ReloadPolicy in the namespace ${cluster.namespace}`],
    };
  },
  listInContexts,
);

/** A cluster that takes longer is printed later, in a table of its own. */
const FIRST_TABLE_MS = 2000;

async function listInContexts({ clusters, options, print }: ContextsCall<ListOptions>): Promise<Outcome> {
  const { allNamespaces: everywhere = false, output } = options;
  const arrived = new Set<ContextPolicies>();
  const reads = clusters.map((cluster) => listPoliciesIn(cluster, everywhere).then((it) => (arrived.add(it), it)));
  const table = (contexts: readonly ContextPolicies[]) =>
    contexts.length === 0 ? '' : renderContexts(contexts, { everywhere, wide: output === 'wide', now: Date.now() });
  await Promise.race([Promise.all(reads), sleep(FIRST_TABLE_MS, null, { ref: false })]);
  const early = clusters.flatMap(({ context }) => [...arrived].filter((it) => it.context === context));
  if (output === undefined || output === 'wide') print(done(table(early)));
  const contexts = await Promise.all(reads);
  const stdout = renderStructured({ contexts }, output) ?? table(contexts.filter((it) => !early.includes(it)));
  const stderr = contexts.flatMap(({ context, failing }) => (failing === null ? [] : `${context}: ${failing}`));
  return { exitCode: stderr.length > 0 ? 1 : 0, stdout, stderr };
}

export const status = onCluster<ListOptions>(
  {
    usage: 'status',
    description: 'show what is protected: each workload that reads config, what would judge an edit, and the command that closes a gap',
    example: 'kubectl reload status -A',
    options: [new Option('-A, --all-namespaces', 'of all namespaces'), outputOption()],
  },
  async ({ cluster, options: { allNamespaces: everywhere = false, output } }) => {
    const rows = await readProtection(cluster, everywhere);
    const heads = ['NAMESPACE', 'WORKLOAD', 'POLICY', 'PROTECTED', 'JUDGED BY', 'GAP'];
    const cells = rows.map(({ namespace, workload, policies, protectedPods, pods, judgedBy, gap }) =>
      [
        namespace,
        workload,
        policies.join(),
        `${protectedPods}/${pods}`,
        judgedBy.join(', '),
        gap ? `${gap.message}: ${gap.command}` : '',
      ].slice(everywhere ? 0 : 1),
    );
    const text = renderStructured(rows, output) ?? (rows.length > 0 ? renderTable(heads.slice(everywhere ? 0 : 1), cells) : null);
    return text === null
      ? { ...done(''), stderr: [`no workload${everywhere ? '' : ` in ${cluster.namespace}`} reads a ConfigMap or Secret`] }
      : done(text);
  },
);

type GetOptions = { readonly watch?: true; readonly output?: Format };

export const get = onCluster<GetOptions>(
  {
    usage: 'get <name>',
    description: 'show a policy as a tree: its rollout, its waves, and which pod runs which revision, and why',
    example: 'kubectl reload get web -w',
    options: [
      new Option('-w, --watch', 'go on until Ctrl-C: a terminal shows the present state, a pipe gets a line for each change'),
      outputOption(),
    ],
  },
  async ({ cluster, args: [name = ''], options: { watch: shouldWatch, output }, screen }) => {
    if (shouldWatch) return await watch(cluster, name, screen);
    const text = output && renderStructured(await getPolicy(cluster, name), output);
    return done(text ?? renderTree(buildPolicyTree(await readPolicySnapshot(cluster, name)), screen));
  },
);

const REDRAW_INTERVAL_MS = 1000;

/** Redraws the policy until Ctrl-C. */
async function watch(cluster: Cluster, name: string, screen: Screen): Promise<Outcome> {
  const interrupted = new AbortController();
  process.once('SIGINT', () => interrupted.abort());
  // `rows` is null if stdout is no terminal.
  const draw = screen.rows === null ? createLineWriter(screen.write) : createRedrawer(screen.write, screen.rows);
  while (!interrupted.signal.aborted) {
    draw(
      screen.rows === null
        ? renderSummary(await getPolicy(cluster, name))
        : renderTree(buildPolicyTree(await readPolicySnapshot(cluster, name)), screen),
    );
    await sleep(REDRAW_INTERVAL_MS, null, { signal: interrupted.signal }).catch(() => {});
  }
  return done('');
}

/** Reads a policy, its current or last rollout, and its pods. */
async function readPolicySnapshot(cluster: Cluster, name: string): Promise<PolicySnapshot> {
  const policy = await getPolicy(cluster, name);
  const { rollout = 0 } = policy.status ?? {};
  const [reload, pods] = await Promise.all([
    rollout === 0 ? null : findReload(cluster, `${name}-${rollout}`),
    observePods(cluster, policy).catch(describeForbidden),
  ]);
  return { policy, reload, pods };
}

/** An approver may have the right to read the policy, but not its pods. */
function describeForbidden(error: unknown): string {
  if (isKube(error, 'Forbidden')) return describeError(error);
  throw error;
}
