/**
 * The command `kubectl reload dashboard` and its options. dashboard.ts has the dashboard itself.
 */

import { once } from 'node:events';
import { InvalidArgumentError, Option } from 'commander';
import pLimit from 'p-limit';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { PODS, POLICIES, pathIn } from '../../lib/kube/client.ts';
import { reasonOf } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { stripPod } from '../../lib/workloads/pods.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { indexReloads, listPolicies, listPoliciesIn, listReloads } from '../cluster/objects.ts';
import { indexPods, readReports, withReports } from '../cluster/pods.ts';
import { multiClusterCommand } from '../commands/command.ts';
import { groupChanges, viewGroups } from '../show/change-groups.ts';
import type { Screen } from '../show/screen.ts';
import {
  describeError,
  done,
  isKubeconfigMistake,
  type Outcome,
  refused,
  toProblem,
} from '../terminal/outcome.ts';
import { createDashboard } from './dashboard.ts';
import { createOverview, overviewOf } from './overview.ts';
import type { Dashboard, ServeOptions } from './server.ts';
import { policyView, stableIfAllPodsRunIt } from './view.ts';

type Options = {
  readonly allNamespaces?: true;
  readonly port: number;
  readonly actions?: true;
  readonly output?: 'json';
};

export const dashboard = multiClusterCommand<Options>(
  {
    usage: 'dashboard',
    summary: 'Follow rollouts in a browser',
    description:
      'serve a page for your browser: all pods as a map, the waves, gates and changed lines of a rollout, and the history. Without --actions it changes nothing. Only this machine can open it',
    example: 'kubectl reload dashboard -n shop',
    options: [
      new Option('-A, --all-namespaces', 'include all namespaces'),
      new Option(
        '--actions',
        'add buttons to approve, pause, promote, abort, retry, undo and freeze, if you have the right',
      ),
      new Option('--port <number>', 'the port on 127.0.0.1; 0 means any free port')
        .default(0)
        .argParser(parsePort),
      new Option('-o, --output <format>', 'print what the page would show now, and end').choices([
        'json',
      ]),
    ],
  },
  async ({ cluster, options, screen, print }) => {
    const { allNamespaces: everywhere = false, output } = options;
    if (output === 'json')
      return done(JSON.stringify(await readView(cluster, everywhere), null, 4));
    const scope = everywhere ? null : cluster.namespace;
    const check = (signal: AbortSignal) =>
      checkAccess(cluster, everywhere, signal).catch((error: unknown) => {
        if (isKubeconfigMistake(error)) throw error;
        print(done('', describeError(error)));
      });
    return await untilCtrlC(screen, options, check, (serving) =>
      createDashboard(cluster, scope, serving),
    );
  },
  async ({ clusters, options, screen, print }) => {
    const { allNamespaces: everywhere = false, output } = options;
    const check = (signal: AbortSignal) =>
      Promise.all(
        clusters.map(async ({ context, open }) => {
          try {
            await checkAccess(open(), everywhere, signal);
          } catch (error) {
            print(done('', `${context}: ${describeError(error)}`));
          }
        }),
      );
    if (output !== 'json')
      return await untilCtrlC(screen, options, check, (serving) =>
        createOverview(clusters, everywhere, serving),
      );
    const overview = overviewOf(
      await Promise.all(clusters.map((cluster) => listPoliciesIn(cluster, everywhere))),
    );
    return {
      ...done(JSON.stringify(overview, null, 4)),
      exitCode: overview.clusters.some(({ failing }) => failing !== null) ? 1 : 0,
    };
  },
);

/** Each policy may read 50 logs at a time. */
const MAX_POLICIES_AT_ONCE = 4;

/** What the page would show now. */
async function readView(cluster: Cluster, everywhere: boolean) {
  const { kube, namespace } = cluster;
  const podsPath = pathIn(PODS, everywhere ? null : namespace);
  const [policies, reloadsOf, podsOf] = await Promise.all([
    listPolicies(cluster, { everywhere }),
    listReloads(cluster, { everywhere }).then(indexReloads),
    listAll(kube, podsPath, stripPod).then(indexPods, toProblem),
  ]);
  const observe = async (policy: ReloadPolicy) => {
    if (podsOf instanceof Problem) return podsOf;
    // As on the page, no log is read if the status says what each pod runs.
    return stableIfAllPodsRunIt(policy.status ?? {}) === null
      ? await readReports(kube, policy, podsOf(policy))
      : withReports(policy, podsOf(policy), () => undefined);
  };
  const views = await pLimit(MAX_POLICIES_AT_ONCE).map(policies, async (policy) =>
    policyView({ policy, reloads: reloadsOf(policy), pods: await observe(policy) }),
  );
  return { policies: views, changes: viewGroups(groupChanges(policies)) };
}

/** Throws if the policies cannot be listed. The watches report their errors only on the page. */
async function checkAccess({ kube, namespace }: Cluster, everywhere: boolean, signal: AbortSignal) {
  const path = pathIn(POLICIES, everywhere ? null : namespace);
  try {
    await kube.list(path, { query: { limit: 1 }, signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** `check` runs after the address is printed, so that a silent cluster does not delay the page. */
async function untilCtrlC(
  screen: Screen,
  { port, actions }: Options,
  check: (signal: AbortSignal) => Promise<unknown>,
  start: (options: ServeOptions) => Promise<Dashboard>,
): Promise<Outcome> {
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stop.abort());
  try {
    const { url } = await start({ port, canAct: actions ?? false, signal: stop.signal });
    screen.write(`${url}\nOpen this address in a browser on this machine. Ctrl-C ends the page.\n`);
    await check(stop.signal);
    if (!stop.signal.aborted) await once(stop.signal, 'abort');
    return done('');
  } catch (error) {
    if (reasonOf(error) !== 'EADDRINUSE') throw error;
    return refused(`port ${port} is in use: choose another --port, or leave that option out`);
  } finally {
    // The watches start before the server, and would keep the process alive.
    stop.abort();
  }
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port > 65_535)
    throw new InvalidArgumentError('A port is a number up to 65535.');
  return port;
}
