import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { parse } from 'yaml';
import { applyDefinitions } from './definitions.ts';
import { HANG_MS } from './until.ts';

type Ran = { readonly stdout: string; readonly stderr: string; readonly code: number };

/**
 * Runs kubectl in one namespace of a real cluster that has our CRDs. Needs KUBECONFIG and KUBECTL.
 */
export type ApiUser = {
  readonly namespace: string;
  /** Returns stdout, stderr and the exit code. */
  readonly run: (args: readonly string[], stdin?: string) => Promise<Ran>;
  /** Returns stdout. Throws with stderr if the command fails. */
  readonly kubectl: (args: readonly string[], stdin?: string) => Promise<string>;
  /** The object as the API server made it. */
  readonly create: (
    object: string,
    ...flags: readonly string[]
  ) => Promise<ReturnType<typeof parse>>;
  /** The object as the API server has it after a merge patch. */
  readonly patch: (
    kind: 'rp' | 'rl',
    name: string,
    change: unknown,
    ...flags: readonly string[]
  ) => Promise<ReturnType<typeof parse>>;
  /** The header and the rows of `kubectl get ARGS`. */
  readonly columns: (...args: readonly string[]) => Promise<readonly (readonly string[])[]>;
  /**
   * Normalizes a validation error for comparison. API servers before 1.35 omit the invalid value
   * and word length errors differently, so both are removed for those versions.
   */
  readonly alike: (refusal: string) => string;
  /** Deletes the namespace. */
  readonly leave: () => Promise<void>;
};

/** Installs the CRDs, and creates a namespace for one test file. */
export async function anApiUser(): Promise<ApiUser> {
  // Without KUBECONFIG, kubectl would use the developer's own cluster.
  assert.ok(process.env.KUBECONFIG, 'set KUBECONFIG: see test/cluster/up.sh');
  const namespace = `api-${randomBytes(4).toString('hex')}`;
  const run = (args: readonly string[], stdin = '') =>
    runKubectl(['--namespace', namespace, ...args], stdin);
  const kubectl = async (args: readonly string[], stdin = '') => {
    const { stdout, stderr, code } = await run(args, stdin);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await applyDefinitions();
  await kubectl(['create', 'namespace', namespace]);
  const { minor } = JSON.parse(await kubectl(['get', '--raw', '/version']));
  return {
    namespace,
    run,
    kubectl,
    create: async (object, ...flags) =>
      parse(await kubectl(['create', '-o', 'json', '-f', '-', ...flags], object)),
    patch: async (kind, name, change, ...flags) =>
      parse(
        await kubectl([
          'patch',
          kind,
          name,
          '--type=merge',
          '-o',
          'json',
          '-p',
          JSON.stringify(change),
          ...flags,
        ]),
      ),
    columns: async (...args) =>
      (await kubectl(['get', ...args]))
        .trimEnd()
        .split('\n')
        .map((line) => line.trim().split(/ {2,}/)),
    alike: (refusal) => (Number(minor) < 35 ? withoutDetails(refusal) : refusal),
    leave: async () => {
      await kubectl(['delete', 'namespace', namespace, '--wait=false']);
    },
  };
}

function withoutDetails(refusal: string): string {
  return refusal
    .replaceAll(/(?<=Invalid value: )("(\\.|[^"\\])*"|null|-?[0-9.]+): /g, '')
    .replaceAll('Duplicate value: map[string]interface {}', 'Duplicate value: ')
    .replaceAll(
      /(?<=Too long: )(may not be more than|may not be longer than|must have at most) ([0-9]+)( bytes)?/g,
      '$2',
    );
}

/**
 * Retries until `attempt` succeeds, because the API server takes a moment to apply changes to its
 * own configuration.
 */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  const until = Date.now() + HANG_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > until) throw error;
      await delay(100);
    }
  }
}

function runKubectl(args: readonly string[], stdin: string): Promise<Ran> {
  return new Promise((resolve) => {
    const child = execFile(process.env.KUBECTL ?? 'kubectl', args, (error, stdout, stderr) =>
      resolve({ stdout, stderr, code: error === null ? 0 : 1 }),
    );
    child.stdin?.end(stdin);
  });
}
