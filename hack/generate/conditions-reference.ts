/** Generates docs/reference/conditions.md from the operator's conditions and its table of reasons. */

import { writeFileSync } from 'node:fs';
import { Conditions } from '../../crds/status-fields.ts';
import { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { FINDINGS } from '../../operator/plan/status.ts';
import { listReasons } from '../../operator/plan/reasons.ts';

export const PAGE = new URL('../../docs/reference/conditions.md', import.meta.url);

const { phase, outcome } = ReloadPolicyStatus.shape;
const { type } = Conditions.element.shape;

const MEANINGS: Readonly<Record<(typeof FINDINGS)[number] | 'Protected', string>> = {
  PodsFailing: 'at least a tenth of the pods crash again and again, or stopped being Ready',
  Outage: 'pods on stable fail a gate, too',
  PodsMayBeOlder: 'pods without a pin started before the last edit',
  SecretsUnseen: 'pods read Secrets that the operator may not see',
  Unmanaged: 'pods can get neither a pin nor the sidecar',
  PodsUnpinned: 'pods read the live objects, so a bad edit reaches each pod that restarts',
  NoPods: 'the selector matches no pod',
  Protected: 'a bad edit would be stopped',
};
const TRUE_IN = { Healthy: 'Ready', Progressing: 'Reconciling', Paused: 'Reconciling', Degraded: 'Stalled' };

export function reference(): string {
  const phases = phase.unwrap().options;
  return `# Conditions

*Made by \`hack/generate/conditions-reference.ts\` from what the operator writes: change it there.*

A ReloadPolicy has four conditions. The first three follow kstatus, so that \`kubectl wait\`, Argo CD, Flux and \`helm --wait\` read them alike. Their reason is a code of the
[list below](#reasons), and \`Ready\` has the words as its message. What to do about each message: [troubleshooting](../operations/troubleshooting.md).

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

| code | words |
|---|---|
${listReasons()
  .filter(({ code }) => !(code in MEANINGS))
  .map(({ code, words }) => row([`\`${code}\``, words === '…' ? 'what was seen' : `\`${words}\``]))
  .join('')}${Object.entries(MEANINGS)
  .map(([code, meaning]) => row([`\`${code}\``, meaning]))
  .join('')}`;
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

if (import.meta.main) writeFileSync(PAGE, reference());
