// The dashboard for several clusters: a table of policies by clusters. Each cell leads to the usual
// page of its cluster.

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { ContextCluster } from '../cluster/cluster.ts';
import { type ContextPolicies, listPoliciesIn } from '../cluster/objects.ts';
import { createSite } from './dashboard.ts';
import { type Dashboard, type ServeOptions, type Site, serve } from './server.ts';

/** The phases, most urgent first. A cluster that does not answer is Unknown. */
const URGENCY = ['Degraded', 'Unknown', 'Paused', 'Progressing', 'Healthy'] as const;

type Cell = {
  readonly phase: (typeof URGENCY)[number];
  readonly change: string | null;
  readonly message: string;
};

/**
 * `failing` says why nothing is known of the cluster. `cells` has its policies, by
 * `NAMESPACE/NAME`.
 */
type Column = Omit<ContextPolicies, 'policies'> & {
  readonly cells: Readonly<Record<string, Cell>>;
};

/** `policies` has `NAMESPACE/NAME` of the policies of all clusters. */
export type Overview = {
  readonly policies: readonly string[];
  readonly clusters: readonly Column[];
};

/** Builds the table. Policies and clusters are each sorted by their most urgent cell. */
export function overviewOf(contexts: readonly ContextPolicies[]): Overview {
  const clusters = contexts.map(({ context, failing, policies }) => ({
    context,
    failing,
    cells: Object.fromEntries(
      policies.map((policy) => [
        `${policy.metadata.namespace}/${policy.metadata.name}`,
        cellOf(policy),
      ]),
    ),
  }));
  const rank = (cells: readonly Pick<Cell, 'phase'>[]) =>
    Math.min(URGENCY.length, ...cells.map(({ phase }) => URGENCY.indexOf(phase)));
  const rankOfPolicy = (key: string) => rank(clusters.flatMap(({ cells }) => cells[key] ?? []));
  const rankOfCluster = ({ failing, cells }: Column) =>
    rank(failing === null ? Object.values(cells) : [{ phase: 'Unknown' }]);
  const keys = new Set(clusters.flatMap(({ cells }) => Object.keys(cells)));
  return {
    policies: [...keys].toSorted((a, b) => rankOfPolicy(a) - rankOfPolicy(b) || a.localeCompare(b)),
    clusters: clusters.toSorted((a, b) => rankOfCluster(a) - rankOfCluster(b)),
  };
}

function cellOf({ metadata, spec, status = {} }: ReloadPolicy): Cell {
  const change = spec.change ?? null;
  // Until the operator has seen this generation, the phase still describes the previous change.
  if (status.phase === undefined || status.observedGeneration !== metadata.generation)
    return {
      phase: 'Progressing',
      change,
      message: 'the operator has not seen this version of the policy yet',
    };
  return { phase: status.phase, change, message: oneLine(status.message ?? '') };
}

/** An older answer is not shown, so a cluster that falls silent does not stay Healthy. */
const MAX_AGE_MS = 8000;

/**
 * Serves the overview. Each poll of the page gets the cached answer of every cluster, and starts a
 * refresh in the background. So a slow cluster does not delay the others.
 */
export function createOverview(
  clusters: readonly ContextCluster[],
  everywhere: boolean,
  options: ServeOptions,
): Promise<Dashboard> {
  const answers = new Map<string, { readonly at: number; readonly answer: ContextPolicies }>();
  const refreshing = new Set<string>();
  const lastAnswer = (cluster: ContextCluster): ContextPolicies => {
    const { context } = cluster;
    if (!refreshing.has(context)) {
      refreshing.add(context);
      void listPoliciesIn(cluster, everywhere).then((answer) => {
        refreshing.delete(context);
        return answers.set(context, { at: Date.now(), answer });
      });
    }
    const last = answers.get(context);
    const isUsable =
      last !== undefined && (last.answer.failing !== null || Date.now() - last.at < MAX_AGE_MS);
    return isUsable ? last.answer : { context, policies: [], failing: 'waiting for an answer' };
  };
  const overview: Site = {
    getHandlers: new Map([['/overview', async () => overviewOf(clusters.map(lastAnswer))]]),
  };
  // The pods of a cluster are watched only after somebody has opened its page.
  const sites = new Map<string, Site>();
  const siteOf = (context: string) => {
    const cluster = clusters.find((it) => it.context === context)?.open();
    if (cluster === undefined) return overview;
    const site =
      sites.get(context) ?? createSite(cluster, everywhere ? null : cluster.namespace, options);
    sites.set(context, site);
    return site;
  };
  return serve(siteOf, '/overview.html', options);
}
