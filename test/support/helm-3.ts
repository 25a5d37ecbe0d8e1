import { execFileSync } from 'node:child_process';

/** The path of a real Helm 3. The first call on a machine installs it. */
export function findHelm3(): string {
  const output = execFileSync(`${import.meta.dirname}/../cluster/helm3.sh`, { encoding: 'utf8' });
  return output.trim().split('\n').at(-1) ?? '';
}
