import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { bundleLauncher } from '../../hack/release/packages.ts';
import { HANG_MS } from './until.ts';
import { withoutProgress } from './walkthrough.ts';

export type Ended = {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

type Options = {
  /** Called with the output so far. Returning true interrupts the command, like Ctrl-C. */
  readonly until?: (stdout: string) => boolean;
  /** Aborting this signal kills the command. */
  readonly givenUp?: AbortSignal;
  readonly maxMs?: number;
  /** The text for stdin. */
  readonly input?: string;
  /** Overrides $KUBECONFIG, to run as another user. */
  readonly kubeconfig?: string;
};

let bundled: Promise<string> | undefined;

/**
 * The plugin as one file, as users have it: it starts in a third of the time that its modules take.
 */
export function program(): Promise<string> {
  bundled ??= bundleLauncher().then((text) => {
    const folder = mkdtempSync(join(tmpdir(), 'kubectl-reload-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    const file = join(folder, 'kubectl-reload.mjs');
    writeFileSync(file, text);
    return file;
  });
  return bundled;
}

/**
 * Runs `kubectl reload ARGS`. A command that is aborted or times out is killed, and its status is
 * null.
 */
export async function plugin(
  args: readonly string[],
  { until, givenUp, maxMs = HANG_MS, input = '', kubeconfig }: Options = {},
): Promise<Ended> {
  const env = { ...process.env, ...(kubeconfig !== undefined && { KUBECONFIG: kubeconfig }) };
  const file = await program();
  const timed = { timeout: maxMs, killSignal: 'SIGKILL' } as const;
  const child = spawn(process.execPath, [file, ...args], {
    ...timed,
    stdio: ['pipe', 'pipe', 'pipe'],
    env,
  });
  // The child may exit before it reads stdin. Its exit status reports any failure.
  child.stdin.on('error', () => {}).end(input);
  const kill = () => child.kill('SIGKILL');
  if (givenUp?.aborted) kill();
  givenUp?.addEventListener('abort', kill);
  let seen = '';
  child.stdout.setEncoding('utf8').on('data', (piece: string) => {
    seen += piece;
    if (until?.(seen)) child.kill('SIGINT');
  });
  const ended = new Promise<number | null>((resolve) => void child.on('close', resolve));
  const stderr = withoutProgress(await text(child.stderr));
  return { status: await ended, stdout: seen, stderr };
}
