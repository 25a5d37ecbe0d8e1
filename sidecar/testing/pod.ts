/**
 * A pod without Kubernetes, for tests: a temporary folder for its volumes, the sidecar and an app
 * as real processes, and a fake operator.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { until } from '../../test/support/until.ts';
import { type App, startApp } from './app.ts';
import { type TestCa, testCa } from './certificate.ts';
import { type OperatorDouble, operatorDouble } from './operator-double.ts';

export type Pod = {
  readonly root: string;
  readonly ca: TestCa;
  readonly operator: OperatorDouble;
  readonly appName: string;
  /** The path at which the app sees this key. */
  file(source: string, key: string): string;
  /** Starts the sidecar's process. `env` adds to its default variables, or overrides them. */
  start(env?: Readonly<Record<string, string>>): Promise<Sidecar>;
  startApp(): Promise<App>;
  close(): Promise<void>;
};

export type Sidecar = {
  readonly process: ChildProcess;
  readonly log: () => readonly { readonly msg: string; readonly [field: string]: unknown }[];
  /** The raw stdout and stderr so far. `log` returns the same lines, parsed. */
  readonly text: () => string;
  /** Calls the HTTP startup probe. */
  startup(): Promise<{ readonly status: number; readonly text: string }>;
  /** Lets time pass in a sidecar that has loaded hold-time.ts. */
  turnClock(ms: number): void;
  /** Resolves when the process has exited. */
  ended(): Promise<void>;
  kill(signal: NodeJS.Signals): Promise<void>;
};

/** `command` has the arguments with which `program` runs the sidecar. */
export async function aPod(
  sources: readonly string[] = ['configmaps/web'],
  command: readonly string[] = [path.resolve(import.meta.dirname, '../main.ts')],
  parentFolder: string = os.tmpdir(),
  program: string = process.execPath,
): Promise<Pod> {
  const root = fs.mkdtempSync(path.join(parentFolder, 'sidecar-pod-'));
  const ca = await testCa();
  const operator = await operatorDouble(ca);
  const file = (source: string, key: string) => path.join(root, 'volumes', source, 'files', key);
  for (const source of sources) fs.mkdirSync(file(source, ''), { recursive: true });
  for (const folder of ['token', 'ca', 'state']) fs.mkdirSync(path.join(root, folder));
  fs.writeFileSync(path.join(root, 'token/token'), 'a-token\n');
  fs.writeFileSync(path.join(root, 'ca/ca.crt'), ca.ca);
  const running: { stop(): Promise<void> }[] = [];
  // The sidecar searches the host's /proc, so the name must be unique. Linux keeps 15 characters.
  const appName = `app${process.pid}x${podCount++}`.slice(-15);

  return {
    root,
    ca,
    operator,
    appName,
    file,
    async start(env = {}) {
      const child = spawn(program, [...command], {
        stdio: ['pipe', 'pipe', 'pipe'],
        env: {
          PATH: process.env['PATH'],
          FLEETRELOAD_ROOT: root,
          FLEETRELOAD_OPERATOR: operator.address,
          FLEETRELOAD_HEALTH_PORT: '0',
          ...env,
        },
      });
      let text = '';
      child.stdout.on('data', (data: Buffer) => (text += data));
      child.stderr.on('data', (data: Buffer) => (text += data));
      const log = () =>
        text
          .split('\n')
          .slice(0, -1)
          .map((line) => JSON.parse(line));
      const hasExited = () => child.exitCode !== null || child.signalCode !== null;
      const ended = async () => {
        if (!hasExited()) await once(child, 'exit');
      };
      const stop = async () => {
        if (hasExited()) return;
        child.kill('SIGKILL');
        await ended();
      };
      running.push({ stop });
      await until(
        'the sidecar has started or ended',
        () => hasExited() || log().some(({ msg }) => msg === 'started'),
      ).catch((cause: unknown) => {
        throw new Error(`the sidecar did not start. Its output: ${text}`, { cause });
      });
      return {
        process: child,
        log,
        text: () => text,
        async startup() {
          const port = log().find(({ msg }) => msg === 'started')?.healthPort;
          // A connection that is kept alive could time out just when the next probe uses it.
          const headers = { connection: 'close' };
          const response = await fetch(`http://127.0.0.1:${port}/startup`, { headers });
          return { status: response.status, text: await response.text() };
        },
        turnClock: (ms) => void child.stdin.write(`${ms}\n`),
        ended,
        async kill(signal) {
          child.kill(signal);
          await ended();
        },
      };
    },
    async startApp() {
      const app = await startApp(root, file('configmaps/web', 'app.conf'), appName);
      running.push(app);
      return app;
    },
    async close() {
      await Promise.all(running.map((each) => each.stop()));
      await operator.close();
      fs.rmSync(root, { recursive: true, force: true });
    },
  };
}

let podCount = 0;
