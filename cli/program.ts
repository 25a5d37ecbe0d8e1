import { Command } from 'commander';
import { createCluster } from './cluster/cluster.ts';
import type { CommandEntry, CommandContext } from './commands/command.ts';
import { doctor } from './commands/doctor.ts';
import { freeze, unfreeze } from './commands/freeze.ts';
import { diff, history } from './commands/history-diff.ts';
import { get, list } from './commands/list-get.ts';
import { inject, lint, migrate } from './commands/manifests.ts';
import { leave, pin } from './commands/pin-leave.ts';
import { plan } from './commands/plan.ts';
import { abort, approve, pause, promote, resume } from './commands/steer.ts';
import { retry, undo } from './commands/undo-retry.ts';
import { uninstall } from './commands/uninstall.ts';
import { wait } from './commands/wait.ts';
import { dashboard } from './dashboard/dashboard-command.ts';
import type { Outcome } from './terminal/outcome.ts';

/** All commands, in the order of --help. */
export const commands: readonly CommandEntry[] = [
  list,
  get,
  dashboard,
  history,
  diff,
  plan,
  wait,
  approve,
  pause,
  resume,
  promote,
  abort,
  retry,
  undo,
  freeze,
  unfreeze,
  doctor,
  lint,
  inject,
  migrate,
  pin,
  leave,
  uninstall,
];

export function createProgram(context: CommandContext = { open: createCluster, end: printOutcome }): Command {
  const program = new Command('kubectl reload')
    .usage('COMMAND')
    .description('Look at and steer the rollouts of Fleet Reload: a ConfigMap or Secret reaches one pod first, then the others.')
    .exitOverride();
  for (const { add } of commands) add(program, context);
  return program;
}

function printOutcome({ stdout, stderr, exitCode }: Outcome): void {
  process.stdout.write(stdout);
  for (const line of stderr) console.error(line);
  process.exitCode = exitCode;
}
