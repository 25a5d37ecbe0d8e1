/**
 * Finds the programs that an install needs. A tool that is missing or too old is fetched into our
 * cache.
 */

import { type Machine, pathOf } from './machine.ts';

const VERSION_ARGS = {
  kubectl: ['version', '--client'],
  helm: ['version', '--short'],
  kind: ['version'],
  crane: ['version'],
};
type Tool = keyof typeof VERSION_ARGS;

/** The first version with --reset-then-reuse-values. */
export const OLDEST_HELM = '3.14';

/** Later commands use the fetched tool. The user's own tool stays as it is. */
export async function provideTool(machine: Machine, tool: Tool, oldest = '0.0'): Promise<void> {
  if (hasVersion(machine, tool, oldest)) return;
  const fault = hasVersion(machine, tool, '0.0') ? `older than ${oldest}` : 'missing';
  machine.say(`${tool} is ${fault}. Fetching it into our cache.`);
  machine.env[tool.toUpperCase()] = await machine.download(tool);
  machine.say(`Using ${pathOf(tool, machine.env)}`);
}

export function hasVersion(machine: Machine, tool: Tool, oldest: string): boolean {
  if (!machine.succeeds(tool, ...VERSION_ARGS[tool])) return false;
  // A build from source may name no version. It counts as new.
  const version = /v(\d+\.\d+)/.exec(machine.read(tool, ...VERSION_ARGS[tool]))?.[1];
  if (version === undefined || version === '0.0') return true;
  return version.localeCompare(oldest, 'en', { numeric: true }) >= 0;
}
