/**
 * A private folder, and the processes that run in it. Both go when this process ends, however it
 * ends.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export type Workspace = ReturnType<typeof createWorkspace>;

/** The deadline of a wait. It only turns a hang into a failure. */
export const HANG_MS = 300_000;

/**
 * Each line of this script's input lists the processes that run. The kernel closes that input even
 * after `kill -9`, which no handler of ours could see.
 */
const CLEAN_UP = `
  while read -r line; do pids=$line; done
  kill -KILL $pids
  [ -n "$KEEP" ] || rm -rf "$1" || { sleep 1; rm -rf "$1"; }`;

export function createWorkspace() {
  // Not os.tmpdir(): the path of a Unix socket must be short.
  const folder = fs.mkdtempSync('/tmp/fleet-reload-');
  const cleaner = spawn('bash', ['--norc', '-c', CLEAN_UP, 'clean-up', folder], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const children = new Set<ChildProcess>();
  const reportChildren = () =>
    cleaner.stdin.write(`${[...children].map(({ pid }) => pid).join(' ')}\n`);
  const end = new AbortController();
  const logFile = (name: string) => join(folder, `${name}.log`);
  /** Returns the complete lines. */
  const readLog = (name: string) => fs.readFileSync(logFile(name), 'utf8').split('\n').slice(0, -1);
  exitWithParent();

  return {
    folder,
    /**
     * Such as `127.41.7`. All of 127.0.0.0/8 is loopback on Linux, so each run has its own
     * addresses.
     */
    subnet: `127.${randomInt(1, 255)}.${randomInt(256)}`,
    signal: end.signal,
    /** Makes each wait throw this error. */
    fail: (error: unknown) => end.abort(error),
    readLog,

    /** Returns the file's whole path. */
    write(name: string, content: string | Buffer): string {
      end.signal.throwIfAborted();
      const file = join(folder, name);
      fs.mkdirSync(dirname(file), { recursive: true });
      fs.writeFileSync(file, content);
      return file;
    },

    /** The process gets no variable but those in `env`. `name` names its log. */
    start(name: string, program: string, args: readonly string[], env: NodeJS.ProcessEnv) {
      end.signal.throwIfAborted();
      const log = fs.openSync(logFile(name), 'a');
      const child = spawn(program, args, { cwd: folder, env, stdio: ['ignore', log, log] });
      fs.closeSync(log);
      children.add(child);
      reportChildren();
      child.on('error', (error) => end.abort(error));
      return child.on('exit', () => {
        children.delete(child);
        if (cleaner.stdin.writable) reportChildren();
      });
    },

    /** For a process that must run until the end. */
    failOnExit(name: string, child: ChildProcess): void {
      child.on('exit', (code, signal) => {
        if (end.signal.aborted) return;
        const lastLines = readLog(name).slice(-8).join('\n');
        end.abort(new Error(`${name} ended with ${code ?? signal}. Its log ends:\n${lastLines}`));
      });
    },

    /** Polls until `ask` has a truthy answer, and returns it. An error counts as no answer. */
    async waitFor<T>(what: string, ask: () => Promise<T>): Promise<NonNullable<T>> {
      let lastError = '';
      for (const deadline = Date.now() + HANG_MS; Date.now() < deadline; await sleep(250)) {
        end.signal.throwIfAborted();
        const answer = await ask().catch((error: Error) => void (lastError = error.message));
        if (answer) return answer;
      }
      throw new Error(`The wait for ${what} timed out. KEEP=1 keeps the logs. ${lastError}`.trim());
    },

    async close(): Promise<void> {
      end.abort();
      cleaner.stdin.end();
      await once(cleaner, 'exit');
      if (process.env['KEEP']) console.log(`The logs are in ${folder}.`);
    },
  };
}

/** `kill -9` of make sends no signal to us. */
function exitWithParent(): void {
  const parent = process.ppid;
  setInterval(() => process.ppid === parent || process.exit(1), 500).unref();
}
