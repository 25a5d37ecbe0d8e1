/** Generates docs/reference/metrics.md from the metrics registries. */

import { writeFileSync } from 'node:fs';
import { createMetrics, createWebhookMetrics } from '../../operator/report/metrics/registry.ts';

type Described = { readonly name: string; readonly type: string; readonly labelNames: readonly string[]; readonly help: string };

export const PAGE = new URL('../../docs/reference/metrics.md', import.meta.url);

/** Returns the metrics of the operator, then those of the webhook, then those of Node. */
export function described(): readonly Described[] {
  // The metrics have `labelNames`, but the types of prom-client omit that field.
  const registered = [createMetrics(), createWebhookMetrics()].flatMap(({ registry }) =>
    registry.getMetricsAsArray(),
  ) as unknown as Described[];
  const all = [...new Map(registered.map((metric) => [metric.name, metric])).values()];
  const isOurs = ({ name }: Described) => !/^(process|nodejs)_/.test(name);
  return [...all.filter(isOurs), ...all.filter((it) => !isOurs(it))];
}

export function reference(): string {
  const rows = described().filter(({ name }) => !/^(process|nodejs)_/.test(name));
  return `${HEAD}${rows.map(({ name, type, labelNames, help }) => `| \`${name}\` | ${type} | ${labelNames.map((it) => `\`${it}\``).join(', ')} | ${help} |\n`).join('')}`;
}

const HEAD = `# Metrics

*Made by \`hack/generate/metrics-reference.ts\` from what the operator and its webhook register: change the help texts there.*

Every replica of the operator and of the webhook answers at \`/metrics\`, port 9090. What says *Leader only* is told by the replica that leads: the others say nothing of a policy, and 0 of the
rest. A replica that leads no more takes back what it said of policies; what it has counted stays. Add counters up over replicas, and take the highest of gauges.
The chart makes a ServiceMonitor, alerts and a dashboard of them: [monitoring](../operations/monitoring.md).

Labels are bounded: there is none for a pod, and \`reason\` is one word of few. A policy has some 20 series at rest and 45 after its first rollout, on
the leader, and all of them go when the policy is deleted. All else together has fewer than 150 a replica. Beside these there are \`process_*\` and
\`nodejs_*\`, of the replica's own process.

| metric | type | labels | what it tells |
|---|---|---|---|
`;

if (import.meta.main) writeFileSync(PAGE, reference());
