import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { until } from '../support/until.ts';

type Server = {
  /** The argument of install.sh. */
  readonly name: string;
  readonly args: (folder: string) => readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** It answers this address as soon as it is ready, or takes a connection at tcp://. Or a function that asks it. */
  readonly ready: string | (() => Promise<{ readonly ok: boolean }>);
};

/** On the loopback, in a folder of its own. It ends with the test, or by `stop`. */
export async function startServer(t: TestContext, { name, args, env, ready }: Server): Promise<{ readonly stop: () => Promise<void> }> {
  const program = installed(name);
  const folder = mkdtempSync(join(tmpdir(), `fleet-${name}-`));
  const child = spawn(program, args(folder), { stdio: 'ignore', cwd: folder, env: { ...process.env, ...env } });
  const stop = async () => {
    if (child.exitCode === null && child.signalCode === null && child.kill()) await once(child, 'exit');
  };
  t.after(async () => {
    await stop();
    rmSync(folder, { recursive: true });
  });
  const answers = () =>
    (typeof ready === 'function' ? ready() : ready.startsWith('tcp:') ? accepts(new URL(ready)) : fetch(ready)).then(
      ({ ok }) => ok,
      () => false,
    );
  await until(`${name} is ready`, answers, 150_000);
  return { stop };
}

/** Installs it, where it is not there yet. */
export function installed(name: string): string {
  return execFileSync(`${import.meta.dirname}/install.sh`, [name], { encoding: 'utf8' }).trim();
}

async function accepts({ hostname, port }: URL): Promise<{ readonly ok: true }> {
  const socket = connect(Number(port), hostname);
  await once(socket, 'connect').finally(() => socket.destroy());
  return { ok: true };
}
