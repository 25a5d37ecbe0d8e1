/**
 * The interface through which `make install`, `make images` and `make demo` run commands and talk
 * to the user. Tests replace it with testing/a-machine.ts.
 */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';

export type Machine = {
  readonly platform: string;
  /** As Kubernetes names it, such as `amd64`. */
  readonly architecture: string;
  /** Commands inherit changes of these variables. */
  readonly env: Record<string, string | undefined>;
  /** A temporary folder. */
  readonly folder: string;
  /** Runs a command, and shows its output. Throws if it fails. */
  run(program: string, ...args: readonly string[]): void;
  /** Runs a command. If it fails, the error has the end of its output. */
  runQuietly(program: string, ...args: readonly string[]): void;
  /** Returns the output of a command. Throws if it fails. */
  read(program: string, ...args: readonly string[]): string;
  succeeds(program: string, ...args: readonly string[]): boolean;
  say(text: string): void;
  /** Returns null if there is no terminal. */
  ask(question: string): Promise<string | null>;
};

/** An error that the user can fix. It is printed without a stack trace. */
export class SetupError extends Error {}

/** If `step` fails, the error ends with `advice`. */
export function withAdvice(advice: string, step: () => void): void {
  try {
    step();
  } catch (error) {
    throw error instanceof SetupError ? new SetupError(`${error.message}\n${advice}`) : error;
  }
}

/** Throws unless the user agrees to the plan. */
export async function confirm(machine: Machine, plan: string): Promise<void> {
  machine.say(plan);
  if (machine.env['YES'] === '1') return;
  const answer = await machine.ask('Continue? [y/N] ');
  if (answer === null) throw new SetupError('There is no terminal to ask on. To agree, add YES=1.');
  if (!/^y(es)?$/i.test(answer.trim())) throw new SetupError('Nothing was changed.');
}

export async function runOnThisMachine(
  main: (machine: Machine) => void | Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'fleet-reload-'));
  // Ignore Ctrl-C and hangups. They also reach the running command, which fails, so `main` can
  // clean up. SIGTERM is not ignored, because it may be sent to this process alone.
  for (const signal of ['SIGINT', 'SIGHUP']) process.on(signal, () => {});
  try {
    await main({
      platform: process.platform,
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      env: process.env,
      folder,
      run: (program, ...args) => void execute(program, args, 'inherit'),
      runQuietly,
      read: (program, ...args) => execute(program, args, 'pipe').trim(),
      succeeds: (program, ...args) => spawnSync(pathOf(program), args).status === 0,
      say: console.log,
      ask,
    });
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(error.message);
    process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The variables KUBECTL, HELM and KIND override the PATH. */
export function pathOf(program: string, env: Machine['env'] = process.env): string {
  return { kubectl: env['KUBECTL'], helm: env['HELM'], kind: env['KIND'] }[program] || program;
}

function runQuietly(program: string, ...args: readonly string[]): void {
  const options = { encoding: 'utf8', maxBuffer: Infinity } as const;
  const { status, stdout, stderr, error } = spawnSync(pathOf(program), args, options);
  if (status === 0) return;
  const cause = error?.message ?? `${stdout}${stderr}`.trim().split('\n').slice(-40).join('\n');
  throw new SetupError(`This command failed: ${program} ${args.join(' ')}\n${cause}`);
}

function execute(program: string, args: readonly string[], output: 'inherit' | 'pipe'): string {
  const { status, stdout, stderr, error } = spawnSync(pathOf(program), args, {
    stdio: ['inherit', output, output],
    encoding: 'utf8',
  });
  if (status === 0) return stdout;
  const cause = error?.message ?? stderr?.trim().split('\n').at(-1) ?? '';
  throw new SetupError(`This command failed: ${program} ${args.join(' ')}\n${cause}`.trim());
}

async function ask(question: string): Promise<string | null> {
  if (!process.stdin.isTTY) return null;
  using terminal = createInterface({ input: process.stdin, output: process.stdout });
  // Ctrl-C and Ctrl-D reject the question.
  return await terminal.question(question).catch(() => '');
}
