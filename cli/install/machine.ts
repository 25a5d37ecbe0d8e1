/**
 * The interface through which `kubectl reload install`, `make images` and `make demo` run commands
 * and talk to the user. Tests replace it with testing/a-machine.ts.
 */

import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { setTimeout } from 'node:timers/promises';
import { Problem } from '../../lib/text/problem.ts';
import { downloadHere } from './download.ts';
import { SetupError } from './setup-error.ts';

export type Machine = {
  readonly platform: string;
  /** As Kubernetes names it, such as `amd64`. */
  readonly architecture: string;
  /** Commands inherit changes of these variables. */
  readonly env: Record<string, string | undefined>;
  /** The folder with the chart and the images' parts: a checkout, or the npm package's content. */
  readonly root: string;
  /** A temporary folder. */
  readonly folder: string;
  /** Runs a command, and shows its output. Throws if it fails. */
  run(program: string, ...args: readonly string[]): void;
  /** Like `run`, and calls `onTick` every few seconds until the command has ended. */
  runWatching(onTick: () => void, program: string, ...args: readonly string[]): Promise<void>;
  /** Runs a command. If it fails, the error has the end of its output. */
  runQuietly(program: string, ...args: readonly string[]): void;
  /** Returns the output of a command. Throws if it fails. */
  read(program: string, ...args: readonly string[]): string;
  succeeds(program: string, ...args: readonly string[]): boolean;
  /** Fetches a tool into our cache, and returns its path. */
  download(program: string): Promise<string>;
  pause(ms: number): Promise<void>;
  say(text: string): void;
  /** Returns null if there is no terminal. */
  ask(question: string): Promise<string | null>;
};

const TICK_MS = 3_000;

/** If `step` fails, the error ends with `advice`. */
export function withAdvice<T>(advice: string, step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw error instanceof SetupError ? new SetupError(`${error.message}\n${advice}`) : error;
  }
}

/** Writes a file into the temporary folder, and returns its path. */
export function writeJson({ folder }: Machine, name: string, value: object): string {
  const file = join(folder, name);
  writeFileSync(file, JSON.stringify(value));
  return file;
}

/** Like {@link Machine.read} for kubectl, but a command that fails gives a Problem. */
export function tryKubectl(machine: Machine, ...args: readonly string[]): string | Problem {
  try {
    return machine.read('kubectl', ...args);
  } catch (error) {
    if (error instanceof SetupError) return new Problem(error.message);
    throw error;
  }
}

/** Throws unless the user agrees to the plan. */
export async function confirm(machine: Machine, plan: string): Promise<void> {
  machine.say(plan);
  if (machine.env['YES'] === '1') return;
  const answer = await machine.ask('Continue? [y/N] ');
  if (answer === null)
    throw new SetupError('There is no terminal to ask on. To agree, add --yes (for make: YES=1).');
  if (!/^y(es)?$/i.test(answer.trim())) throw new SetupError('Nothing was changed.');
}

export async function runOnThisMachine<T>(
  { root, say }: Pick<Machine, 'root' | 'say'>,
  main: (machine: Machine) => T | Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'fleet-reload-'));
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  // Ctrl-C and hangups also reach the running command, which fails, so `main` can clean up.
  // SIGTERM is not caught, because it may be sent to this process alone.
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  try {
    return await main({
      platform: process.platform,
      architecture,
      env: process.env,
      root,
      folder,
      run: (program, ...args) => void execute(program, args, 'inherit'),
      runWatching,
      runQuietly,
      read: (program, ...args) => execute(program, args, 'pipe').trim(),
      succeeds: (program, ...args) =>
        spawnSync(pathOf(program), args, { env: process.env }).status === 0,
      download: (program) => downloadHere(program, architecture, interrupt.signal),
      pause: (ms) =>
        setTimeout(ms, undefined, { signal: interrupt.signal }).catch(() => {
          throw new SetupError('Interrupted.');
        }),
      say,
      ask,
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The variables KUBECTL, HELM, KIND and CRANE override the PATH. */
export function pathOf(program: string, env: Machine['env'] = process.env): string {
  const isTool = ['kubectl', 'helm', 'kind', 'crane'].includes(program);
  return (isTool && env[program.toUpperCase()]) || program;
}

/** A Helm value, or the URL of a file of values, may contain a password. */
export function sayFailed(program: string, args: readonly string[]): string {
  const shown = args.map((arg) => arg.replace(/^(--set=|--values=\w+:\/\/).*/s, '$1…'));
  return `This command failed: ${[program, ...shown].join(' ')}`;
}

function runWatching(
  onTick: () => void,
  program: string,
  ...args: readonly string[]
): Promise<void> {
  const ticks = setInterval(onTick, TICK_MS);
  return new Promise<void>((resolve, reject) => {
    const fail = (cause: string) =>
      reject(new SetupError(`${sayFailed(program, args)}\n${cause}`.trim()));
    spawn(pathOf(program), args, { stdio: 'inherit', env: process.env })
      .on('error', ({ message }) => fail(message))
      .on('exit', (status) => (status === 0 ? resolve() : fail('')));
  }).finally(() => clearInterval(ticks));
}

function runQuietly(program: string, ...args: readonly string[]): void {
  const options = { encoding: 'utf8', maxBuffer: Infinity, env: process.env } as const;
  const { status, stdout, stderr, error } = spawnSync(pathOf(program), args, options);
  if (status === 0) return;
  const cause = error?.message ?? `${stdout}${stderr}`.trim().split('\n').slice(-40).join('\n');
  throw new SetupError(`${sayFailed(program, args)}\n${cause}`);
}

function execute(program: string, args: readonly string[], output: 'inherit' | 'pipe'): string {
  const { status, stdout, stderr, error } = spawnSync(pathOf(program), args, {
    stdio: ['inherit', output, output],
    encoding: 'utf8',
    maxBuffer: Infinity,
    // Bun, which runs the plugin of a release, would pass on the variables of its start.
    env: process.env,
  });
  if (status === 0) return stdout;
  const cause = error?.message ?? stderr?.trim().split('\n').slice(-10).join('\n') ?? '';
  throw new SetupError(`${sayFailed(program, args)}\n${cause}`.trim());
}

async function ask(question: string): Promise<string | null> {
  if (!process.stdin.isTTY) return null;
  // The question goes to stderr, because a script may capture stdout.
  // No `using`: the plugin also runs on Node 22.
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D reject the question.
  return await terminal
    .question(question)
    .catch(() => '')
    .finally(() => terminal.close());
}
