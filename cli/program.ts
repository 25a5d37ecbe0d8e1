/** Builds the command line of `kubectl reload` from its commands, and completes words for the shell. */

import { Command, type Option } from 'commander';
import { createCluster, type ClusterFlags } from './cluster/cluster.ts';
import type { CommandEntry, CommandContext } from './commands/command.ts';
import { doctor, version } from './commands/doctor.ts';
import { diff, history } from './commands/history-diff.ts';
import { init, inject, lint, migrate } from './commands/manifests.ts';
import { get, list, status } from './commands/get-status.ts';
import { leave, pin, uninstall } from './commands/pin-leave.ts';
import { plan } from './commands/plan.ts';
import {
  abort,
  approve,
  pause,
  promote,
  resume,
  freeze,
  unfreeze,
  retry,
  undo,
} from './commands/steer.ts';
import { wait } from './commands/wait.ts';
import { dashboard } from './dashboard/dashboard-command.ts';
import type { Outcome } from './terminal/outcome.ts';
import { listPolicies, readRevisions } from './cluster/objects.ts';

/** All commands, in the order of --help. */
export const commands: readonly CommandEntry[] = [
  status,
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
  init,
  lint,
  inject,
  migrate,
  pin,
  leave,
  uninstall,
  version,
];

export function createProgram(
  context: CommandContext = { open: createCluster, end: printOutcome },
): Command {
  const program = new Command('kubectl reload')
    .usage('COMMAND')
    .description(
      'Look at and steer the rollouts of Fleet Reload: a ConfigMap or Secret reaches one pod first, then the others.',
    )
    .exitOverride();
  for (const { add } of commands) add(program, context);
  return program;
}

function printOutcome({ stdout, stderr, exitCode }: Outcome): void {
  process.stdout.write(stdout);
  for (const line of stderr) console.error(line);
  process.exitCode = exitCode;
}

/** This directive of kubectl turns off the completion of file names. */
const NO_FILES = ':4\n';

/** The output of `kubectl_complete-reload`: one candidate a line, then a directive for the shell. Errors of the cluster give no candidates. */
export async function completeForKubectl(words: readonly string[]): Promise<string> {
  const names = (argument: string) => listNames(argument, parseFlags(words)).catch(() => null);
  const found = await completions(createProgram(), words, names);
  return found.map((it) => `${it}\n`).join('') + NO_FILES;
}

async function listNames(argument: string, flags: ClusterFlags): Promise<readonly string[] | null> {
  if (!['name', 'revision', 'from', 'to'].includes(argument)) return null;
  const cluster = await createCluster(flags);
  try {
    if (argument === 'name')
      return (await listPolicies(cluster)).map(({ metadata }) => metadata.name);
    return [...(await readRevisions(cluster)).keys()];
  } finally {
    await cluster.kube.close();
  }
}

function parseFlags(words: readonly string[]): ClusterFlags {
  // If the flag is absent, the index is past the end, and the value is undefined.
  const valueAfter = (...flags: readonly string[]) =>
    words[words.findIndex((word) => flags.includes(word)) + 1 || words.length];
  const [namespace, context, kubeconfig] = [
    valueAfter('-n', '--namespace'),
    valueAfter('--context'),
    valueAfter('--kubeconfig'),
  ];
  return {
    ...(namespace && { namespace }),
    ...(context && { context }),
    ...(kubeconfig && { kubeconfig }),
  };
}

/** Lists the values for a command's first argument. Returns null if that argument names no object. */
type ListNames = (argument: string) => Promise<readonly string[] | null>;

/** The candidates for the last word, which may be empty. */
export async function completions(
  program: Command,
  words: readonly string[],
  names: ListNames,
): Promise<readonly string[]> {
  return (await findCandidates(program, words, names)).filter((candidate) =>
    candidate.startsWith(words.at(-1) ?? ''),
  );
}

async function findCandidates(
  program: Command,
  words: readonly string[],
  names: ListNames,
): Promise<readonly string[]> {
  const previousWords = words.slice(0, -1);
  const command = program.commands.find((it) => it.name() === previousWords[0]);
  if (!command) return previousWords.length === 0 ? program.commands.map((it) => it.name()) : [];
  const option = optionWithValue(command, previousWords.at(-1));
  if (option) return option.argChoices ?? [];
  if (words.at(-1)?.startsWith('-')) return command.options.flatMap(({ long }) => long ?? []);
  const [argument] = command.registeredArguments;
  // True if each word after the command is an option or an option's value. `previousWords[i]` is the word before `word`.
  const isFirstArgument = previousWords
    .slice(1)
    .every((word, i) => word.startsWith('-') || optionWithValue(command, previousWords[i]));
  return argument && isFirstArgument ? ((await names(argument.name())) ?? []) : [];
}

function optionWithValue({ options }: Command, word: string | undefined): Option | undefined {
  return options.find(
    (option) => [option.short, option.long].includes(word) && !option.isBoolean(),
  );
}
