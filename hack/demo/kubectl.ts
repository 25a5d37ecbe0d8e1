/**
 * Runs kubectl and Helm for the demos, and waits for results. The variables KUBECTL and HELM have
 * their paths, and KUBECONFIG selects the cluster.
 */

import { execFile, spawn } from 'node:child_process';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';

const KUBECTL = process.env.KUBECTL ?? 'kubectl';

/** Returns kubectl's stdout. Throws an error with the end of its stderr. */
export async function kubectl(...args: readonly string[]): Promise<string> {
  return (await run(KUBECTL, args)).stdout;
}

export async function helm(...args: readonly string[]): Promise<void> {
  await run(process.env.HELM ?? 'helm', args);
}

/** The status is empty until the operator has seen the policy. */
export async function readPolicyStatus(
  name: string,
  namespace: string,
): Promise<ReloadPolicyStatus> {
  const json = await kubectl(
    'get',
    'reloadpolicy',
    name,
    '-n',
    namespace,
    '-o',
    'jsonpath={.status}',
  );
  return JSON.parse(json || '{}') as ReloadPolicyStatus;
}

/** Throws, with the policy's status, if the policy is not Healthy on a stable revision in time. */
export async function waitUntilAdopted(
  name: string,
  namespace: string,
  seconds: number,
): Promise<void> {
  const isAdopted = ({ phase, stableRevision }: ReloadPolicyStatus) =>
    phase === 'Healthy' && stableRevision !== undefined;
  if (await until(async () => isAdopted(await readPolicyStatus(name, namespace)) || null, seconds))
    return;
  throw new Error(
    `the policy is not Healthy: ${JSON.stringify(await readPolicyStatus(name, namespace))}`,
  );
}

export async function patchPolicy(name: string, namespace: string, spec: object): Promise<void> {
  await kubectl(
    'patch',
    'reloadpolicy',
    name,
    '-n',
    namespace,
    '--type=merge',
    '-p',
    JSON.stringify({ spec }),
  );
}

/** `kubectl apply` of manifests that are in no file. */
export async function applyText(manifests: string): Promise<void> {
  await run(KUBECTL, ['apply', '-f', '-'], manifests);
}

/** Installs the chart, and waits for the operator. `values` are more arguments for Helm. */
export async function installOperator(...values: readonly string[]): Promise<void> {
  const options = ['-n', 'fleet-reload-system', '--create-namespace', '--wait', '--timeout=5m'];
  await helm('install', 'fleet-reload', 'charts/fleet-reload', ...values, ...options);
}

/** `answeredAt` is when kubectl returned the API server's response, in ms since 1970. */
export type Applied = { readonly answeredAt: number; readonly resourceVersion: string };

/** `kubectl apply -f FILE` of one object. */
export async function apply(file: string): Promise<Applied> {
  const output = '--output=jsonpath={.metadata.resourceVersion}';
  const resourceVersion = await kubectl('apply', '-f', file, output);
  return { answeredAt: Date.now(), resourceVersion };
}

/**
 * Calls `onLine` for each line of a long-running kubectl, such as a watch. Restarts kubectl until
 * `signal` aborts.
 */
export function follow(
  args: readonly string[],
  onLine: (line: string) => void,
  signal: AbortSignal,
): void {
  if (signal.aborted) return;
  const child = spawn(KUBECTL, args, { stdio: ['ignore', 'pipe', 'ignore'], signal });
  child.on('error', (error) => {
    if (!signal.aborted) throw error;
  });
  child.on('close', () => setTimeout(() => follow(args, onLine, signal), 500).unref());
  createInterface(child.stdout).on('line', onLine);
}

async function run(program: string, args: readonly string[], stdin = '') {
  try {
    const running = promisify(execFile)(program, args, { maxBuffer: 64 << 20 });
    // If the program ends before it has read its input, its exit code reports the failure.
    running.child.stdin?.on('error', () => {}).end(stdin);
    return await running;
  } catch (cause) {
    const stderr =
      (cause as { stderr?: string }).stderr?.trim().split('\n').slice(-8).join('\n') ??
      String(cause);
    throw new Error(`${basename(program)} ${args.join(' ')}: ${stderr}`, { cause });
  }
}

/**
 * Polls until `ask` returns a value other than null or undefined, and returns that value. Returns
 * null after the timeout.
 */
export async function until<T>(
  ask: () => T | null | undefined | Promise<T | null | undefined>,
  seconds: number,
): Promise<T | null> {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await sleep(50)) {
    const answer = await ask();
    if (answer !== null && answer !== undefined) return answer;
  }
  return null;
}
