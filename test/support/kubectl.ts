import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { hasDefaultTimings, withDefaultTimings } from './timings.ts';
import { HANG_MS } from './until.ts';

/**
 * `HANG_MS` as a duration for kubectl, Helm and manifests. Use it for a timeout that must not
 * expire.
 */
export const HANG_TIMEOUT = `${HANG_MS / 1000}s`;

/** True if other stories use the same operator and cluster at this moment. */
export function isShared(): boolean {
  return process.env['OPERATOR'] === 'shared';
}

export function assertOwnCluster(action: string): void {
  assert.ok(
    !isShared(),
    `This story runs beside others, so it must not ${action}. Move it to test/on-cluster/disruptive.`,
  );
}

/** Runs `kubectl ARGS` with `input` on stdin. Returns stdout, or throws with stderr. */
export function kubectl(args: readonly string[], input = ''): Promise<string> {
  const isRewritten = args[0] === 'apply' && hasDefaultTimings();
  const stdin = isRewritten ? withDefaultTimings(input) : input;
  return run(process.env.KUBECTL ?? 'kubectl', args, stdin);
}

/** Runs `helm template ARGS`, which needs no cluster. */
export function helmTemplate(...args: readonly string[]): Promise<string> {
  return run(process.env.HELM ?? 'helm', ['template', ...args], '');
}

/** Runs `kubectl auth can-i ARGS`. Throws if kubectl answers neither yes nor no. */
export function canI(args: readonly string[]): Promise<boolean> {
  return new Promise((resolve, reject) => {
    // The exit code is 1 both for "no" and for a failure, so only stdout tells them apart.
    execFile(
      process.env.KUBECTL ?? 'kubectl',
      ['auth', 'can-i', ...args],
      (error, stdout, stderr) => {
        if (/^(yes|no)\b/.test(stdout)) resolve(stdout.startsWith('yes'));
        else reject(new Error(`auth can-i ${args.join(' ')}: ${stderr.trim()}`, { cause: error }));
      },
    );
  });
}

/**
 * The verbs of test/cluster/cluster, such as `kill apiserver`, on the cluster that CLUSTER names.
 */
export function onCluster(...verb: readonly string[]): Promise<string> {
  if (verb[0] === 'kill' || verb[0] === 'freeze') assertOwnCluster(verb.join(' '));
  return run(
    `${import.meta.dirname}/../cluster/cluster`,
    ['--name', process.env.CLUSTER ?? 'fleet', ...verb],
    '',
  );
}

/** Builds an image with test/cluster/images.sh, and imports it into the cluster. */
export async function importImage(name: string): Promise<void> {
  await run(
    `${import.meta.dirname}/../cluster/images.sh`,
    ['--name', process.env.CLUSTER ?? 'fleet', name],
    '',
  );
}

function run(program: string, args: readonly string[], input: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { maxBuffer: 64 << 20 }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else
        reject(new Error(`${args.join(' ')}: ${stderr.trim() || error.message}`, { cause: error }));
    });
    // The child may exit before it reads stdin. Its exit status reports any failure.
    child.stdin?.on('error', () => {});
    child.stdin?.end(input);
  });
}
