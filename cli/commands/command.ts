// Defines subcommands for commander. The helpers add the help text and the cluster flags, and turn
// errors into exit codes.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { DURATION } from '../../crds/duration.ts';
import { Problem } from '../../lib/text/problem.ts';
import {
  allContexts,
  type Cluster,
  type ClusterFlags,
  type ContextCluster,
} from '../cluster/cluster.ts';
import { createScreen, type Screen } from '../show/screen.ts';
import {
  describeError,
  done,
  Misuse,
  misused,
  type Outcome,
  refused,
  toProblem,
} from '../terminal/outcome.ts';

export type Help = {
  /** `approve <name>` */
  readonly usage: string;
  /** The command's line in the list of commands. */
  readonly summary: string;
  readonly description: string;
  readonly example: string;
  readonly options?: readonly Option[];
  /** This text replaces the default description of exit codes. */
  readonly exitCodes?: string;
};

export type CommandInput<O> = { readonly args: readonly string[]; readonly options: O };
type Call<O> = CommandInput<O> & {
  readonly screen: Screen;
  /** Prints a part of the outcome before the command ends. */
  readonly print: CommandContext['end'];
  readonly progressScreen?: CommandContext['progressScreen'];
};
export type ClusterCall<O> = Call<O> & { readonly cluster: Cluster };
export type ContextsCall<O> = Call<O> & { readonly clusters: readonly ContextCluster[] };

/**
 * `open` connects to the cluster, and `end` receives the outcome and prints it. The dashboard and
 * the tests replace both functions.
 */
export type CommandContext = {
  readonly open: (flags: ClusterFlags) => Promise<Cluster>;
  readonly end: (outcome: Outcome) => void;
  /** Where a command shows what it is waiting for. Without it, nothing is shown. */
  readonly progressScreen?: Screen | undefined;
};

/** A command: its help, and a function that adds it to a program. */
export type CommandEntry = {
  readonly help: Help;
  readonly add: (program: Command, context: CommandContext) => void;
};

const EXIT_CODES = '0 done; 1 failed or refused; 2 the command line is wrong.';
/** The command has succeeded, but has a warning. */
const EXIT_WITH_WARNING = 3;
const CLUSTER_FLAGS = [
  new Option(
    '-n, --namespace <name>',
    "the namespace; defaults to that of the kubeconfig's context",
  ),
  new Option('--context <name>', "the kubeconfig's context; defaults to the current one"),
  new Option('--kubeconfig <file>', 'in place of $KUBECONFIG or ~/.kube/config'),
];

/** A command that needs no cluster. */
export function offlineCommand<O extends object>(
  help: Help,
  run: (input: CommandInput<O>) => Outcome | Promise<Outcome>,
): CommandEntry {
  return defineCommand(help, [], run);
}

/** A command that needs the cluster. The connection is closed when `run` ends. */
export function clusterCommand<O extends object = object>(
  help: Help,
  run: (call: ClusterCall<O>) => Promise<Outcome>,
): CommandEntry {
  return filesOrClusterCommand(help, () => null, run);
}

type ContextsFlags = ClusterFlags & { readonly contexts?: string; readonly allContexts?: true };
const CONTEXTS_FLAGS = [
  new Option(
    '--contexts <a,b,c>',
    'in these contexts of the kubeconfig, with your own rights in each',
  ).conflicts('context'),
  new Option('--all-contexts', 'in all contexts of the kubeconfig').conflicts([
    'context',
    'contexts',
  ]),
];

/**
 * A command for one cluster, or with `--contexts` for several. `inContexts` handles several. By
 * default it calls `run` for each.
 */
export function multiClusterCommand<O extends object>(
  ownHelp: Help,
  run: (call: ClusterCall<O>) => Promise<Outcome>,
  inContexts = (call: ContextsCall<O>) => runInEach(call, run),
): CommandEntry {
  const help = { ...ownHelp, options: [...(ownHelp.options ?? []), ...CONTEXTS_FLAGS] };
  return defineCommand<O & ContextsFlags>(help, CLUSTER_FLAGS, (input, context) => {
    const isOneCluster = input.options.contexts === undefined && !input.options.allContexts;
    return isOneCluster
      ? runOnCluster(input, context, run)
      : runOnContexts(input, context, inContexts);
  });
}

async function runOnContexts<O>(
  input: CommandInput<O & ContextsFlags>,
  { open, end, progressScreen }: CommandContext,
  run: (call: ContextsCall<O>) => Promise<Outcome>,
): Promise<Outcome> {
  const { options } = input;
  const typed = options.contexts?.split(',') ?? (await allContexts(options));
  const names = [...new Set(typed)].map((name) => name.trim());
  // An empty name would select the current context, and an empty list would report success without
  // doing anything.
  if (names.length === 0 || names.includes(''))
    return misused('a context has no name: write --contexts staging,eu, or check the kubeconfig');
  // Each context has its cluster, or a Problem if it cannot be opened.
  const opened = await Promise.all(
    names.map(
      async (context) => [context, await open({ ...options, context }).catch(toProblem)] as const,
    ),
  );
  const clusters = opened.map(([context, cluster]) => {
    const warn = createWarner(end, context);
    return {
      context,
      open: () => {
        if (cluster instanceof Problem) throw new Error(cluster.message);
        return { ...cluster, warn };
      },
    };
  });
  try {
    return await run({ ...input, clusters, screen: createScreen(), print: end, progressScreen });
  } catch (error) {
    return toFailure(error);
  } finally {
    await Promise.all(
      opened.map(async ([, cluster]) => cluster instanceof Problem || (await cluster.kube.close())),
    );
  }
}

/**
 * Runs a command in all contexts side by side, and prints each outcome as it comes.
 * The command succeeds only if it did in all of them. Otherwise the lowest exit code of a failure
 * counts.
 */
export async function runInEach<O>(
  { clusters, print, ...call }: ContextsCall<O>,
  run: (call: ClusterCall<O>, context: string) => Promise<Outcome>,
): Promise<Outcome> {
  const results = await Promise.all(
    clusters.map(async ({ context, open }) => {
      const runHere = async () => await run({ ...call, print, cluster: open() }, context);
      const { exitCode, stdout, stderr } = await runHere().catch(toFailure);
      print({
        exitCode,
        stdout: stdout && `${context}: ${stdout}`,
        stderr: stderr.map((line) => `${context}: ${line}`),
      });
      return { context, exitCode };
    }),
  );
  const failures = results.filter((it) => it.exitCode !== 0 && it.exitCode !== EXIT_WITH_WARNING);
  const hasWarning = results.some((it) => it.exitCode === EXIT_WITH_WARNING);
  if (failures.length === 0) return { ...done(''), exitCode: hasWarning ? EXIT_WITH_WARNING : 0 };
  const contexts = failures.map((it) => it.context).join(', ');
  const [lowestCode] = failures.map((it) => it.exitCode).toSorted((a, b) => a - b);
  return refused(
    `the command did not succeed in ${failures.length} of ${clusters.length} contexts: ${contexts}`,
    lowestCode,
  );
}

/**
 * A command that reads files, or else the cluster. `inFiles` returns null if no file is named. Only
 * then is the cluster opened.
 */
export function filesOrClusterCommand<O extends object>(
  help: Help,
  inFiles: (input: CommandInput<O>) => Outcome | null,
  inCluster: (call: ClusterCall<O>) => Promise<Outcome>,
): CommandEntry {
  return defineCommand<O & ClusterFlags>(
    help,
    CLUSTER_FLAGS,
    (input, context) => inFiles(input) ?? runOnCluster(input, context, inCluster),
  );
}

async function runOnCluster<O>(
  input: CommandInput<O & ClusterFlags>,
  { open, end, progressScreen }: CommandContext,
  run: (call: ClusterCall<O>) => Promise<Outcome>,
): Promise<Outcome> {
  const opened = await open(input.options).catch(toProblem);
  if (opened instanceof Problem) return misused(opened.message);
  const cluster = { ...opened, warn: createWarner(end, 'note') };
  try {
    return await run({ ...input, cluster, screen: createScreen(), print: end, progressScreen });
  } catch (error) {
    return toFailure(error);
  } finally {
    await cluster.kube.close();
  }
}

function createWarner(print: CommandContext['end'], prefix: string): (message: string) => void {
  const printed = new Set<string>();
  return (message) => {
    if (!printed.has(message)) print(done('', `${prefix}: ${message}`));
    printed.add(message);
  };
}

function toFailure(error: unknown): Outcome {
  return error instanceof Misuse ? misused(error.message) : refused(describeError(error));
}

function defineCommand<O extends object>(
  help: Help,
  commonOptions: readonly Option[],
  run: (input: CommandInput<O>, context: CommandContext) => Outcome | Promise<Outcome>,
): CommandEntry {
  const { usage, description, example, options = [], exitCodes = EXIT_CODES } = help;
  const add: CommandEntry['add'] = (program, context) => {
    const command = program.command(usage).summary(help.summary).description(description);
    for (const option of [...options, ...commonOptions]) command.addOption(option);
    command.addHelpText('after', `\nExample:\n  ${example}\n\nExit codes: ${exitCodes}`);
    command.action(async () =>
      context.end(await run({ args: command.args, options: command.opts<O>() }, context)),
    );
  };
  return { help, add };
}

/** `fallback` is the default, such as `10m`. */
export function timeoutOption(description: string, fallback: string): Option {
  return new Option('--timeout <duration>', description).default(fallback).argParser((text) => {
    if (!DURATION.test(text))
      throw new InvalidArgumentError('Use a duration such as 30s or 1h30m.');
    return text;
  });
}
