/**
 * Generates the reference pages that follow from the code: the conditions and reason codes, the
 * metrics, and the commands of the CLI.
 */

import { writeFileSync } from 'node:fs';
import type { Help } from '../../cli/commands/command.ts';
import { exitCodeOfVerdict } from '../../cli/commands/wait-outcome.ts';
import { commands } from '../../cli/program.ts';
import { Conditions } from '../../crds/kind.ts';
import { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { PUBLIC_REASONS } from '../../lib/model/public-reasons.ts';
import { FINDINGS, toPublicReason } from '../../lib/model/public-status.ts';
import { listReasons } from '../../lib/model/reasons.ts';
import { traitsOfVerdict, VERDICTS, type VerdictCode } from '../../lib/model/verdicts.ts';
import { createMetrics, createWebhookMetrics } from '../../operator/report/metrics/registry.ts';
import { ADVICE, ADVICE_ON_PODS } from './advice.ts';

export const CONDITIONS_PAGE = new URL('../../docs/reference/conditions.md', import.meta.url);

const { phase, outcome } = ReloadPolicyStatus.shape;
const { type } = Conditions.element.shape;

/** The condition that is True in each phase. */
const TRUE_IN = {
  Healthy: 'Ready',
  Progressing: 'Reconciling',
  Paused: 'Reconciling',
  Degraded: 'Stalled',
};

export function conditionsPage(): string {
  const phases = phase.unwrap().options;
  return `# Conditions

*Made by \`hack/generate/reference-pages.ts\` from what the operator writes, and from \`hack/generate/advice.ts\`: change it there.*

A ReloadPolicy has four conditions. The first three follow kstatus, so that \`kubectl wait\`, Argo CD, Flux and \`helm --wait\` read them alike. Their reason is a code of the
[list below](#reasons), and \`Ready\` has the words as its message. Each code links to what to do.

| condition | tells |
|---|---|
${type.options.map((it) => row([inBackticks(it), extractMeaning(type.description, it)])).join('')}
| phase | the condition that is True | means |
|---|---|---|
${phases.map((it) => row([inBackticks(it), inBackticks(TRUE_IN[it]), extractMeaning(phase.description, it)])).join('')}
The one exception is [\`RestartNeeded\`](#restartneeded): the phase is \`Paused\`, and \`Ready\` may stay True.

\`Ready\` does not mean that each pod runs the edit: see the [verdicts](#verdicts). A rollout's end is \`status.outcome\`, of the policy and of its Reload:
${outcome.unwrap().options.map(inBackticks).join(', ')}. What each of them means: [records](../guides/rollouts.md#records).

## Verdicts

Each pod runs the edit, lacks it, or is unknown. \`status.verdicts\` says why, and \`UP-TO-DATE\` counts the pods that run it. The [guide](../guides/reloadpolicy.md#does-the-pod-run-the-edit) has an example. The last two columns apply once the rollout has nothing left to do.

| verdict | state | the pods | detail code of the policy | \`kubectl reload wait\` |
|---|---|---|---|---|
${Object.keys(VERDICTS).map(verdictRow).join('')}
## Reasons

Use these reasons in alerts, scripts and dashboards. They appear in the conditions and in the \`fleetreload_policy_reason\` metric. After an uninstall, remaining policies have the reason \`Uninstalled\`.

Each reason covers one or more detail codes, which appear in \`status.reasons\`, \`status.quarantined\`, Events and traces. Detail codes and messages help with troubleshooting, and can change in any version.

| reason | meaning | detail codes |
|---|---|---|
${Object.entries(PUBLIC_REASONS)
  .map(([reason, meaning]) =>
    row([inBackticks(reason), meaning, listDetailCodes(reason).map(linkTo).join(', ')]),
  )
  .join('')}
${adviceSections()}`;
}

function verdictRow(reason: string): string {
  const { state, say } = VERDICTS[reason as VerdictCode];
  const { effect, isPending } = traitsOfVerdict({ reason, state });
  const exitCode = state === 'Runs' ? 0 : exitCodeOfVerdict({ reason, state });
  const code = effect === 'None' ? '' : linkTo(effect);
  return row([inBackticks(reason), state, say('…'), code, isPending ? 'waits' : `${exitCode}`]);
}

function listDetailCodes(publicReason: string): readonly string[] {
  const codes = new Set([...listReasons().map(({ code }) => code), ...FINDINGS, 'Protected']);
  return [...codes].filter((code) => toPublicReason(code) === publicReason);
}

/** Returns an entry for each detail code, with its advice. */
function adviceSections(): string {
  const sections = groupEntries().flatMap(({ title, entries }) => [
    `## Reasons: ${title}`,
    ...entries.flatMap(({ code, words, advice }) => [
      `### ${code}`,
      words === '…' ? advice : `> ${words}\n\n${advice}`,
    ]),
  ]);
  return `${sections.join('\n\n')}\n`;
}

/** The codes by phase, the worst phase first. `words` is `…` if the message has no fixed part. */
function groupEntries() {
  const reasons = listReasons()
    .map((it) => ({ ...it, advice: ADVICE[it.code] }))
    .toSorted((a, b) => a.code.localeCompare(b.code, 'en'));
  const inPhase = (title: string) => ({
    title,
    entries: reasons.filter((it) => it.phase === title),
  });
  const onPods = Object.entries(ADVICE_ON_PODS).map(([code, advice]) => ({
    code,
    words: '…',
    advice,
  }));
  return [
    inPhase('Degraded'),
    inPhase('Paused'),
    { title: 'the state of the pods', entries: onPods },
    inPhase('Progressing'),
    inPhase('Healthy'),
  ];
}

function linkTo(code: string): string {
  return `[\`${code}\`](#${code.toLowerCase()})`;
}

/**
 * Returns the sentences about `word` from a description such as `Ready: … Stalled: …`. Throws if
 * there are none.
 */
function extractMeaning(description: string | undefined, word: string): string {
  const meaning = new RegExp(`\\b${word}: (.*?\\.)(?= [A-Z]\\w+: |$)`).exec(description ?? '')?.[1];
  if (meaning === undefined) throw new Error(`nothing is said of ${word}`);
  return meaning;
}

function inBackticks(text: string): string {
  return `\`${text}\``;
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |\n`;
}

type Described = {
  readonly name: string;
  readonly type: string;
  readonly labelNames: readonly string[];
  readonly help: string;
};

export const METRICS_PAGE = new URL('../../docs/reference/metrics.md', import.meta.url);

/** Returns the metrics of the operator, then those of the webhook, then those of Node. */
export function listMetrics(): readonly Described[] {
  // The metrics have `labelNames`, but the types of prom-client omit that field.
  const registered = [createMetrics(), createWebhookMetrics()].flatMap(({ registry }) =>
    registry.getMetricsAsArray(),
  ) as unknown as Described[];
  const all = [...new Map(registered.map((metric) => [metric.name, metric])).values()];
  return [...all.filter(isOurs), ...all.filter((it) => !isOurs(it))];
}

/** The metrics of the process keep the names that all Prometheus clients use. */
export function isOurs({ name }: Described): boolean {
  return !/^(process|nodejs)_/.test(name);
}

export function metricsPage(): string {
  const rows = listMetrics()
    .filter(isOurs)
    .map(({ name, type, labelNames, help }) =>
      row([inBackticks(name), type, labelNames.map(inBackticks).join(', '), help]),
    );
  return METRICS_HEAD + rows.join('');
}

const METRICS_HEAD = `# Metrics

*Generated by \`hack/generate/reference-pages.ts\` from the metrics that the operator and the webhook register. To change a description, edit the metric's help text.*

Every replica of the operator and the webhook serves \`/metrics\` on port 9090, to clients with [the token](../operations/monitoring.md#the-token). Metrics marked *Leader only* come from the leader. Other replicas export no per-policy series for them, and report 0 for the
rest. A replica that loses leadership removes its per-policy gauges and keeps its counters. To aggregate across replicas, sum the counters and take the maximum of the gauges.
The chart provides a ServiceMonitor, alerts and a dashboard for these metrics: see [monitoring](../operations/monitoring.md).

Label cardinality is bounded: there is no pod label, and \`reason\` has a small, fixed set of values. On the leader, a policy has about 20 series when idle and 45 after its first rollout.
These series are removed when the policy is deleted. All other metrics total fewer than 150 series per replica. Each replica also exports \`process_*\` and
\`nodejs_*\` metrics for its own process.

| metric | type | labels | description |
|---|---|---|---|
`;

/**
 * Returns the section of docs/reference/kubectl-reload.md for each command, generated from the
 * command's help.
 */
export function commandsReference(): string {
  return commands.map(({ help }) => commandSection(help)).join('\n');
}

function commandSection({ usage, description, example, options = [], exitCodes }: Help): string {
  const rows = options.map(({ flags, description, argChoices, defaultValue }) => {
    const choices = argChoices ? `: ${argChoices.join(', ')}` : '';
    const fallback = defaultValue === undefined ? '' : `; default ${String(defaultValue)}`;
    return `| \`${flags}\` | ${description}${choices}${fallback} |\n`;
  });
  return [
    `### \`${usage}\`\n\n${description[0]?.toUpperCase()}${description.slice(1)}.\n`,
    `\n\`\`\`sh\n${example}\n\`\`\`\n`,
    ...(rows.length > 0 ? [`\n| option | what it does |\n|---|---|\n${rows.join('')}`] : []),
    ...(exitCodes ? [`\nExit codes: ${exitCodes}\n`] : []),
  ].join('');
}

if (import.meta.main) {
  writeFileSync(CONDITIONS_PAGE, conditionsPage());
  writeFileSync(METRICS_PAGE, metricsPage());
}
