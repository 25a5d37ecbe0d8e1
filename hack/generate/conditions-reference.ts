/** Generates docs/reference/conditions.md, and the reason codes of docs/operations/troubleshooting.md, from the table of reasons. */

import { readFileSync, writeFileSync } from 'node:fs';
import { Conditions } from '../../crds/kind.ts';
import { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { listReasons } from '../../operator/plan/reasons.ts';
import { ADVICE, ADVICE_ON_PODS } from './advice.ts';

export const PAGE = new URL('../../docs/reference/conditions.md', import.meta.url);
export const TROUBLESHOOTING = new URL('../../docs/operations/troubleshooting.md', import.meta.url);
const MARK = '<!-- From here on made by `make generate`: change hack/generate/advice.ts -->\n';

const { phase, outcome } = ReloadPolicyStatus.shape;
const { type } = Conditions.element.shape;

const TRUE_IN = { Healthy: 'Ready', Progressing: 'Reconciling', Paused: 'Reconciling', Degraded: 'Stalled' };

export function reference(): string {
  const phases = phase.unwrap().options;
  return `# Conditions

*Made by \`hack/generate/conditions-reference.ts\` from what the operator writes: change it there.*

A ReloadPolicy has four conditions. The first three follow kstatus, so that \`kubectl wait\`, Argo CD, Flux and \`helm --wait\` read them alike. Their reason is a code of the
[list below](#reasons), and \`Ready\` has the words as its message. Each code links to what to do.

| condition | tells |
|---|---|
${type.options.map((it) => row([`\`${it}\``, extractMeaning(type.description, it)])).join('')}
| phase | the condition that is True | means |
|---|---|---|
${phases.map((it) => row([`\`${it}\``, `\`${TRUE_IN[it]}\``, extractMeaning(phase.description, it)])).join('')}
\`kubectl wait rp/web --for=condition=Ready\` waits for all pods. A rollout's end is \`status.outcome\`, of the policy and of its Reload:
${outcome
  .unwrap()
  .options.map((it) => `\`${it}\``)
  .join(', ')}. What each of them means: [rollback and quarantine](../concepts/rollback.md).

## Reasons

The code is for programs: alerts, scripts and dashboards. It is the reason of the conditions, of Events about a hold or a failure, and of \`policy_reason\` in the
metrics; \`status.reasons\` has it with its fields. The words are for people, and may change in any version.

${groupEntries()
  .map(({ title, entries }) => `- **${title}**: ${entries.map(({ code }) => linkTo(code)).join(', ')}\n`)
  .join('')}`;
}

/** Returns the whole page: the part that is written by hand, then an entry for each code. */
export function troubleshooting(): string {
  const [byHand = ''] = readFileSync(TROUBLESHOOTING, 'utf8').split(MARK);
  const sections = groupEntries().flatMap(({ title, entries }) => [
    `## Reasons: ${title}`,
    ...entries.flatMap(({ code, words, advice }) => [`### ${code}`, words === '…' ? advice : `> ${words}\n\n${advice}`]),
  ]);
  return `${byHand}${MARK}\n${sections.join('\n\n')}\n`;
}

/** The codes by phase, the worst phase first. `words` is `…` if the message has no fixed part. */
function groupEntries() {
  const reasons = listReasons()
    .map((it) => ({ ...it, advice: ADVICE[it.code] }))
    .toSorted((a, b) => a.code.localeCompare(b.code, 'en'));
  const inPhase = (title: string) => ({ title, entries: reasons.filter((it) => it.phase === title) });
  const onPods = Object.entries(ADVICE_ON_PODS).map(([code, advice]) => ({ code, words: '…', advice }));
  return [
    inPhase('Degraded'),
    inPhase('Paused'),
    { title: 'the state of the pods', entries: onPods },
    inPhase('Progressing'),
    inPhase('Healthy'),
  ];
}

function linkTo(code: string): string {
  return `[\`${code}\`](../operations/troubleshooting.md#${code.toLowerCase()})`;
}

/** Returns the sentences about `word` from a description such as `Ready: … Stalled: …`. Throws if there are none. */
function extractMeaning(description: string | undefined, word: string): string {
  const meaning = new RegExp(`\\b${word}: (.*?\\.)(?= [A-Z]\\w+: |$)`).exec(description ?? '')?.[1];
  if (meaning === undefined) throw new Error(`nothing is said of ${word}`);
  return meaning;
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |\n`;
}

if (import.meta.main) {
  writeFileSync(PAGE, reference());
  writeFileSync(TROUBLESHOOTING, troubleshooting());
}
