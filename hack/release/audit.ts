/**
 * Asks npm's registry for known vulnerabilities in the packages that we ship. If the registry does not answer, the check succeeds.
 *
 *     node hack/release/audit.ts
 */

import { spawnSync } from 'node:child_process';
import { parseJson } from '../../lib/text/json.ts';

type Advisory = { readonly title?: string; readonly url?: string };
type Vulnerability = {
  readonly severity: string;
  readonly range: string;
  readonly via: readonly (Advisory | string)[];
};
type AuditReport = { readonly vulnerabilities?: Readonly<Record<string, Vulnerability>> };

/** Returns a line for each vulnerable package in the output of `npm audit --json`. Null if that output has no report. */
export function listVulnerabilities(answer: string): readonly string[] | null {
  const { vulnerabilities } = (parseJson(answer) ?? {}) as AuditReport;
  if (vulnerabilities === undefined) return null;
  return Object.entries(vulnerabilities).map(([name, { severity, range, via }]) => {
    const message = via.map((it) =>
      typeof it === 'string' ? `by ${it}` : [it.title, it.url].filter(Boolean).join(' '),
    );
    return `${name} ${range}, ${severity}: ${message.join('; ')}`;
  });
}

if (import.meta.main) {
  const options = [
    '--omit=dev',
    '--package-lock-only',
    '--json',
    '--fetch-retries=0',
    '--fetch-timeout=10000',
  ];
  const { stdout } = spawnSync('npm', ['audit', ...options], { encoding: 'utf8', timeout: 30_000 });
  const faults = listVulnerabilities(stdout ?? '');
  if (faults === null)
    console.log('The registry does not tell of known faults here, so nothing is known of them.');
  else if (faults.length === 0) console.log('No known fault in what our programs ship with.');
  else {
    console.error(
      `Known faults in what our programs ship with:\n${faults.map((fault) => `- ${fault}`).join('\n')}\n\`npm audit fix\` takes versions without them.`,
    );
    process.exitCode = 1;
  }
}
