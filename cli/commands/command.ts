import { type Command, Option } from 'commander';
import type { Cluster, Flags } from '../cluster/cluster.ts';
import { type Screen, screenOf } from '../show/screen.ts';
import { Misuse, misused, type Outcome, refused, sentenceOf } from '../terminal/outcome.ts';

export type Help = {
  /** `approve <name>` */
  readonly usage: string;
  readonly says: string;
  readonly example: string;
  readonly options?: readonly Option[];
  /** In place of the usual words. */
  readonly exitCodes?: string;
};

export type Given<O> = { readonly args: readonly string[]; readonly options: O };
export type Call<O> = Given<O> & { readonly cluster: Cluster; readonly screen: Screen };

/** How a command finds its cluster, and where its outcome goes. */
export type Surroundings = { readonly open: (flags: Flags) => Promise<Cluster>; readonly end: (outcome: Outcome) => void };

/** One word of the program: what its help says, and how it is put in. */
export type Entry = { readonly help: Help; readonly add: (program: Command, surroundings: Surroundings) => void };

const EXIT_CODES = '0 done; 1 failed or refused; 2 the command line is wrong.';
const FLAGS = [
  new Option('-n, --namespace <name>', "the namespace; without it, that of the kubeconfig's context"),
  new Option('--context <name>', "the kubeconfig's context; without it, the current one"),
  new Option('--kubeconfig <file>', 'in place of $KUBECONFIG or ~/.kube/config'),
];

/** A command that needs no cluster. */
export function offline<O extends object>(help: Help, act: (given: Given<O>) => Outcome): Entry {
  return {
    help,
    add: (program, { end }) =>
      added(program, help).action((...given: readonly unknown[]) => {
        const command = given.at(-1) as Command;
        end(act({ args: command.args, options: command.opts<O>() }));
      }),
  };
}

export function onCluster<O extends object = object>(help: Help, act: (call: Call<O>) => Promise<Outcome>): Entry {
  return {
    help,
    add: (program, { open, end }) =>
      added(program, { ...help, options: [...(help.options ?? []), ...FLAGS] }).action(async (...given: readonly unknown[]) => {
        const command = given.at(-1) as Command;
        end(await called(command, open, act));
      }),
  };
}

/** A command on files, or without them on the cluster; `inFiles` answers null where none are named, and no cluster is opened where it answers. */
export function inFilesOrCluster<O extends object>(
  help: Help,
  inFiles: (given: Given<O>) => Outcome | null,
  inCluster: (call: Call<O>) => Promise<Outcome>,
): Entry {
  return {
    help,
    add: (program, { open, end }) =>
      added(program, { ...help, options: [...(help.options ?? []), ...FLAGS] }).action(async (...given: readonly unknown[]) => {
        const command = given.at(-1) as Command;
        end(inFiles({ args: command.args, options: command.opts<O>() }) ?? (await called(command, open, inCluster)));
      }),
  };
}

async function called<O extends object>(
  command: Command,
  open: Surroundings['open'],
  act: (call: Call<O>) => Promise<Outcome>,
): Promise<Outcome> {
  let cluster: Cluster;
  try {
    cluster = await open(command.opts<Flags>());
  } catch (error) {
    return misused(sentenceOf(error));
  }
  try {
    return await act({ args: command.args, options: command.opts<O>(), cluster, screen: screenOf(process.stdout, process.env) });
  } catch (error) {
    return error instanceof Misuse ? misused(error.message) : refused(sentenceOf(error));
  } finally {
    await cluster.kube.close();
  }
}

function added(program: Command, { usage, says, example, options = [], exitCodes = EXIT_CODES }: Help): Command {
  const command = program.command(usage).description(says);
  for (const option of options) command.addOption(option);
  return command.addHelpText('after', `\nExample:\n  ${example}\n\nExit codes: ${exitCodes}`);
}
