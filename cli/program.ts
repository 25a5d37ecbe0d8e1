import { Command } from 'commander';
import { createCluster } from './cluster/cluster.ts';
import type { Surroundings } from './commands/command.ts';
import { commands } from './command-table.ts';
import type { Outcome } from './terminal/outcome.ts';

export function program(surroundings: Surroundings = { open: createCluster, end }): Command {
  const whole = new Command('kubectl reload')
    .usage('COMMAND')
    .description('Look at and steer the rollouts of Fleet Reload: a ConfigMap or Secret reaches one pod first, then the others.')
    .exitOverride();
  for (const { add } of commands) add(whole, surroundings);
  return whole;
}

function end({ stdout, said, exitCode }: Outcome): void {
  process.stdout.write(stdout);
  for (const line of said) console.error(line);
  process.exitCode = exitCode;
}
