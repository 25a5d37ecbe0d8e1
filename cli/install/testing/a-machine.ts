import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { PROBE_ANSWER } from '../../../lib/access/webhook-probe.ts';
import type { Machine } from '../machine.ts';
import { SetupError } from '../setup-error.ts';
import { fakeFetch, writeFakeParts } from './fake-parts.ts';

type Options = {
  readonly platform?: string;
  readonly env?: Machine['env'];
  /** The output of each command that contains the key. */
  readonly outputs?: Readonly<Record<string, string>>;
  readonly failing?: RegExp;
  readonly answer?: string | null;
  /** npm delivers packages that are not those of the lockfile. */
  readonly hasEvilNpm?: boolean;
};

/** What `helm template` prints of the webhook. `more` has further fields of its pod. */
export function aWebhook(args = ['--sidecar-image=example.com/sidecar:1'], more = {}): string {
  const containers = [{ name: 'webhook', image: 'example.com/operator:1', args }];
  return `kind: Deployment\nspec: ${JSON.stringify({ template: { spec: { containers, ...more } } })}`;
}

/** A trial pod whose container has this state, whichever image it tries. */
export function aTrialPod(state: object): string {
  const containerStatuses = ['operator', 'sidecar'].map((name) => ({ name, state }));
  return JSON.stringify({ status: { containerStatuses } });
}

/**
 * A machine with all tools and the context kind-dev. It records the commands that change something.
 */
export function aMachine(t: TestContext, options: Options = {}) {
  const { platform = 'linux', env = {}, failing, answer = 'y' } = options;
  const outputs = Object.entries({
    'current-context': 'kind-dev',
    'engine.sh': 'docker',
    '.Server.Arch': 'amd64',
    '--dry-run=server': PROBE_ANSWER,
    '--raw=/version': '{"gitVersion":"v1.34.3-eks-1"}',
    '--show-only': aWebhook(),
    'get namespace ': 'namespace/ours',
    'trial-pod.json': 'pod/try',
    'get pod/try': aTrialPod({ terminated: { exitCode: 0 } }),
    ...options.outputs,
  });
  const folder = mkdtempSync(join(tmpdir(), 'machine-'));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'charts/fleet-reload'), { recursive: true });
  writeFakeParts(folder);
  const commands: string[] = [];
  const messages: string[] = [];
  const machine: Machine = {
    platform,
    architecture: 'amd64',
    env: { ...env },
    root: folder,
    folder,
    run: (...words) => {
      commands.push(words.join(' ').replaceAll(`${folder}/`, ''));
      if (!machine.succeeds(...words)) throw new SetupError(`${words[0]} failed`);
      fakeFetch(folder, words, options.hasEvilNpm ?? false);
      const idFile = words.find((word) => word.startsWith('--iidfile='))?.split('=')[1];
      if (idFile) writeFileSync(idFile, 'sha256:0123456789abcdef');
    },
    runWatching: async (onTick, ...words) => {
      onTick();
      onTick();
      await Promise.try(() => machine.run(...words));
    },
    runQuietly: (...words) => machine.run(...words),
    read: (...words) => {
      if (!machine.succeeds(...words)) throw new SetupError(`${words.join(' ')} failed`);
      return outputs.find(([key]) => words.join(' ').includes(key))?.[1] ?? '';
    },
    succeeds: (...words) => !failing?.test(words.join(' ')),
    download: (program) => Promise.resolve(`/cache/${program}`),
    pause: () => Promise.resolve(),
    say: (text) => void messages.push(text),
    ask: () => Promise.resolve(answer),
  };
  return { machine, commands, messages };
}
