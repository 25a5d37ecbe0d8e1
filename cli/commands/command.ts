// Defines subcommands for commander. The helpers add the help text and the cluster flags, and turn errors into exit codes.

import { type Command, Option } from 'commander';
import type { Cluster, ClusterFlags } from '../cluster/cluster.ts';
import { type Screen, createScreen } from '../show/screen.ts';
import { Misuse, misused, type Outcome, refused, describeError } from '../terminal/outcome.ts';

export type Help = {
  /** `approve <name>` */
  readonly usage: string;
  readonly description: string;
  readonly example: string;
  readonly options?: readonly Option[];
  /** This text replaces the default description of exit codes. */
  readonly exitCodes?: string;
};

export type CommandInput<O> = { readonly args: readonly string[]; readonly options: O };
export type ClusterCall<O> = CommandInput<O> & { readonly cluster: Cluster; readonly screen: Screen };

/** `open` connects to the cluster, and `end` receives the outcome. The dashboard and tests pass their own. */
export type CommandContext = { readonly open: (flags: ClusterFlags) => Promise<Cluster>; readonly end: (outcome: Outcome) => void };

/** A command: its help, and a function that adds it to a program. */
export type CommandEntry = { readonly help: Help; readonly add: (program: Command, context: CommandContext) => void };

const EXIT_CODES = '0 done; 1 failed or refused; 2 the command line is wrong.';
const CLUSTER_FLAGS = [
  new Option('-n, --namespace <name>', "the namespace; without it, that of the kubeconfig's context"),
  new Option('--context <name>', "the kubeconfig's context; without it, the current one"),
  new Option('--kubeconfig <file>', 'in place of $KUBECONFIG or ~/.kube/config'),
];

/** A command that needs no cluster. */
export function offline<O extends object>(help: Help, run: (input: CommandInput<O>) => Outcome): CommandEntry {
  return {
    help,
    add: (program, { end }) =>
      addCommand(program, help).action((...actionArgs: readonly unknown[]) => {
        // Commander passes the Command as the last argument.
        const command = actionArgs.at(-1) as Command;
        end(run({ args: command.args, options: command.opts<O>() }));
      }),
  };
}

/** A command that needs the cluster. The connection is closed when `run` ends. */
export function onCluster<O extends object = object>(help: Help, run: (call: ClusterCall<O>) => Promise<Outcome>): CommandEntry {
  return {
    help,
    add: (program, { open, end }) =>
      addCommand(program, { ...help, options: [...(help.options ?? []), ...CLUSTER_FLAGS] }).action(
        async (...actionArgs: readonly unknown[]) => {
          const command = actionArgs.at(-1) as Command;
          end(await runOnCluster(command, open, run));
        },
      ),
  };
}

/** A command that reads files, or else the cluster. `inFiles` returns null if no file is named. Only then is the cluster opened. */
export function inFilesOrCluster<O extends object>(
  help: Help,
  inFiles: (input: CommandInput<O>) => Outcome | null,
  inCluster: (call: ClusterCall<O>) => Promise<Outcome>,
): CommandEntry {
  return {
    help,
    add: (program, { open, end }) =>
      addCommand(program, { ...help, options: [...(help.options ?? []), ...CLUSTER_FLAGS] }).action(
        async (...actionArgs: readonly unknown[]) => {
          const command = actionArgs.at(-1) as Command;
          end(inFiles({ args: command.args, options: command.opts<O>() }) ?? (await runOnCluster(command, open, inCluster)));
        },
      ),
  };
}

async function runOnCluster<O extends object>(
  command: Command,
  open: CommandContext['open'],
  run: (call: ClusterCall<O>) => Promise<Outcome>,
): Promise<Outcome> {
  let cluster: Cluster;
  try {
    cluster = await open(command.opts<ClusterFlags>());
  } catch (error) {
    return misused(describeError(error));
  }
  try {
    return await run({ args: command.args, options: command.opts<O>(), cluster, screen: createScreen(process.stdout, process.env) });
  } catch (error) {
    return error instanceof Misuse ? misused(error.message) : refused(describeError(error));
  } finally {
    await cluster.kube.close();
  }
}

function addCommand(program: Command, { usage, description, example, options = [], exitCodes = EXIT_CODES }: Help): Command {
  const command = program.command(usage).description(description);
  for (const option of options) command.addOption(option);
  return command.addHelpText('after', `\nExample:\n  ${example}\n\nExit codes: ${exitCodes}`);
}
