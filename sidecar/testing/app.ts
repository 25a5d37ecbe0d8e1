/** A real process for tests of reloads by signal: a shell script that behaves like nginx. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { until } from '../../test/support/until.ts';

export type App = {
  readonly process: ChildProcess;
  readonly name: string;
  /** The first line of app.conf each time the app read it: at its start, and on each SIGHUP. */
  told(): string[];
  stop(): Promise<void>;
};

/**
 * Starts a master process called `name`, with one worker. On SIGHUP it reads the file `config`, and
 * acts on how that begins:
 * - `bad`: keeps the old worker.
 * - `die`: exits.
 * - `both`: starts a new worker, and keeps the old one.
 * - anything else: replaces the worker.
 */
export async function startApp(folder: string, config: string, name: string): Promise<App> {
  // A process is named after its executable, so the app runs in a renamed copy of the shell.
  const shell = path.join(folder, name);
  const log = path.join(folder, `${name}.log`);
  if (!fs.existsSync(shell)) fs.copyFileSync(fs.realpathSync('/bin/sh'), shell);
  fs.chmodSync(shell, 0o755);
  fs.rmSync(log, { force: true });
  const child = spawn(shell, ['-c', SCRIPT, name, config, log], { stdio: 'ignore' });
  const readLog = () =>
    fs.existsSync(log) ? fs.readFileSync(log, 'utf8').split('\n').slice(0, -1) : [];
  const stop = async () => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill('SIGTERM');
    await once(child, 'exit');
  };
  await until('the app has started', () => readLog().length > 0).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return { process: child, name, told: readLog, stop };
}

/** Apart from the workers, it uses only shell builtins: any child would look like a worker. */
const SCRIPT = `
start() { sleep 1000 & worker=$!; workers="$workers $worker"; }
reload() {
  read -r config < "$1"
  echo "$config" >> "$2"
  case "$config" in
    bad*) ;;
    die*) kill $workers; exit 1 ;;
    both*) start ;;
    *) old=$workers; workers=; start; kill $old 2>/dev/null ;;
  esac
}
trap 'reload "$1" "$2"' HUP
trap 'kill $workers; exit 0' TERM
start
read -r config < "$1"
echo "$config" >> "$2"
while :; do wait; done
`;
