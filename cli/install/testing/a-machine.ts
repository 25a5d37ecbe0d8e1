import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { PROBE_ANSWER } from '../../../lib/access/webhook-probe.ts';
import type { Machine } from '../machine.ts';
import { SetupError } from '../setup-error.ts';

type Options = {
  readonly platform?: string;
  readonly env?: Machine['env'];
  /** The output of each command that contains the key. */
  readonly outputs?: Readonly<Record<string, string>>;
  readonly failing?: RegExp;
  readonly answer?: string | null;
};

/**
 * A machine with all tools and the context kind-dev. It records the commands that change something.
 */
export function aMachine(t: TestContext, options: Options = {}) {
  const { platform = 'linux', env = {}, failing, answer = 'y' } = options;
  const outputs = Object.entries({
    'current-context': 'kind-dev',
    'engine.sh': 'docker',
    '--dry-run=server': PROBE_ANSWER,
    'get deployments': '{"items":[]}',
    ...options.outputs,
  });
  const folder = mkdtempSync(join(tmpdir(), 'machine-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const commands: string[] = [];
  const messages: string[] = [];
  const machine: Machine = {
    platform,
    architecture: 'amd64',
    env: { ...env },
    root: '.',
    folder,
    run: (...words) => {
      commands.push(words.join(' ').replaceAll(`${folder}/`, ''));
      if (!machine.succeeds(...words)) throw new SetupError(`${words[0]} failed`);
      const idFile = words.find((word) => word.startsWith('--iidfile='))?.split('=')[1];
      if (idFile) writeFileSync(idFile, 'sha256:0123456789abcdef');
    },
    runWatching: async (onTick, ...words) => {
      onTick();
      onTick();
      await Promise.try(() => machine.run(...words));
    },
    runQuietly: (...words) => machine.run(...words),
    read: (...words) => outputs.find(([key]) => words.join(' ').includes(key))?.[1] ?? '',
    succeeds: (...words) => !failing?.test(words.join(' ')),
    download: (program) => Promise.resolve(`/cache/${program}`),
    pause: () => Promise.resolve(),
    say: (text) => void messages.push(text),
    ask: () => Promise.resolve(answer),
  };
  return { machine, commands, messages };
}
