/**
 * Looks for known faults in what our programs ship with, as npm's registry tells them. Fails only for such a fault: CI does not depend on that server.
 *
 *     node hack/release/audit.ts
 */

import { spawnSync } from 'node:child_process';

type Advisory = { readonly title?: string; readonly url?: string };
type Answer = {
  readonly vulnerabilities?: Readonly<
    Record<string, { readonly severity: string; readonly range: string; readonly via: readonly (Advisory | string)[] }>
  >;
};

/** A line for each package with a fault; null where the registry did not tell. */
export function faultsIn(answer: string): readonly string[] | null {
  let vulnerabilities: Answer['vulnerabilities'];
  try {
    ({ vulnerabilities } = JSON.parse(answer) as Answer);
  } catch {
    return null;
  }
  if (vulnerabilities === undefined) return null;
  return Object.entries(vulnerabilities).map(([name, { severity, range, via }]) => {
    const message = via.map((it) => (typeof it === 'string' ? `by ${it}` : [it.title, it.url].filter(Boolean).join(' ')));
    return `${name} ${range}, ${severity}: ${message.join('; ')}`;
  });
}

if (import.meta.main) {
  const options = ['--omit=dev', '--package-lock-only', '--json', '--fetch-retries=0', '--fetch-timeout=10000'];
  const { stdout } = spawnSync('npm', ['audit', ...options], { encoding: 'utf8', timeout: 30_000 });
  const faults = faultsIn(stdout ?? '');
  if (faults === null) console.log('The registry does not tell of known faults here, so nothing is known of them.');
  else if (faults.length === 0) console.log('No known fault in what our programs ship with.');
  else {
    console.error(
      `Known faults in what our programs ship with:\n${faults.map((fault) => `- ${fault}`).join('\n')}\n\`npm audit fix\` takes versions without them.`,
    );
    process.exitCode = 1;
  }
}
