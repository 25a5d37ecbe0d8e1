/** Runs kubectl and Helm. The variables KUBECTL and HELM have their paths, and KUBECONFIG selects the cluster. */

import { execFile, spawn } from 'node:child_process';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

const KUBECTL = process.env.KUBECTL ?? 'kubectl';
// kubectl logs local times without a time zone.
const ENV = { ...process.env, TZ: 'UTC' };

/** Returns kubectl's stdout. Throws an error with the end of its stderr. */
export async function kubectl(...args: readonly string[]): Promise<string> {
  return (await run(KUBECTL, args)).stdout;
}

export async function helm(...args: readonly string[]): Promise<void> {
  await run(process.env.HELM ?? 'helm', args);
}

/** `answeredAt` is when the API server responded to the PATCH, in ms since 1970. It comes from kubectl's log. */
export type Applied = { readonly answeredAt: number; readonly resourceVersion: string };

/** `kubectl apply -f FILE` of one object. */
export async function apply(file: string): Promise<Applied> {
  const { stdout, stderr } = await run(KUBECTL, ['apply', '-f', file, '-v=6', '-o', 'jsonpath={.metadata.resourceVersion}']);
  const answers = stderr.split('\n').filter((line) => /verb="PATCH".* status="200 OK"/.test(line));
  const time = /^I(\d\d)(\d\d) ([\d:.]+) /.exec(answers.at(-1) ?? '');
  if (!time) throw new Error(`kubectl apply -f ${file} patched nothing:\n${stderr.split('\n').slice(-8).join('\n')}`);
  const [, month, day, clock] = time;
  return { answeredAt: Date.parse(`${new Date().getUTCFullYear()}-${month}-${day}T${clock}Z`), resourceVersion: stdout.trim() };
}

/** Calls `onLine` for each line of a long-running kubectl, such as a watch. Restarts kubectl until `signal` aborts. */
export function follow(args: readonly string[], onLine: (line: string) => void, signal: AbortSignal): void {
  if (signal.aborted) return;
  const child = spawn(KUBECTL, args, { env: ENV, stdio: ['ignore', 'pipe', 'ignore'], signal });
  child.on('error', (error) => {
    if (!signal.aborted) throw error;
  });
  child.on('close', () => setTimeout(() => follow(args, onLine, signal), 500).unref());
  createInterface(child.stdout).on('line', onLine);
}

async function run(program: string, args: readonly string[]): Promise<{ readonly stdout: string; readonly stderr: string }> {
  try {
    return await promisify(execFile)(program, args, { env: ENV, maxBuffer: 64 << 20 });
  } catch (cause) {
    const stderr = (cause as { stderr?: string }).stderr?.trim().split('\n').slice(-8).join('\n') ?? String(cause);
    throw new Error(`${basename(program)} ${args.join(' ')}: ${stderr}`, { cause });
  }
}
