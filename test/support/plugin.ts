import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { bundle } from '../../hack/images/programs.ts';

export type Ended = {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

type How = {
  /** Sees what it printed so far; true interrupts it as Ctrl-C does. */
  readonly until?: (stdout: string) => boolean;
  /** Nobody waits for it any more. */
  readonly givenUp?: AbortSignal;
  readonly maxMs?: number;
  /** On stdin. */
  readonly input?: string;
  /** As another user: a file in place of $KUBECONFIG. */
  readonly kubeconfig?: string;
};

let made: Promise<string> | undefined;

/** The plugin as one file, as users have it: it starts in a third of the time that its modules take. */
export function program(): Promise<string> {
  made ??= bundle('cli/main.ts', 'esm').then((text) => {
    const folder = mkdtempSync(join(tmpdir(), 'kubectl-reload-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    const file = join(folder, 'kubectl-reload.mjs');
    writeFileSync(file, text);
    return file;
  });
  return made;
}

/** `kubectl reload ARGS`, as a user runs it. One that is given up, or is not there in time, is killed: its status is null. */
export async function plugin(
  args: readonly string[],
  { until, givenUp, maxMs = 120_000, input = '', kubeconfig }: How = {},
): Promise<Ended> {
  const env = { ...process.env, ...(kubeconfig !== undefined && { KUBECONFIG: kubeconfig }) };
  const file = await program();
  const timed = { timeout: maxMs, killSignal: 'SIGKILL' } as const;
  const child = spawn(process.execPath, [file, ...args], {
    ...timed,
    stdio: ['pipe', 'pipe', 'pipe'],
    env,
  });
  // Who ends before it has read that is no matter of the story: how it ended says enough.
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
  const stderr = await text(child.stderr);
  return { status: await ended, stdout: seen, stderr };
}
