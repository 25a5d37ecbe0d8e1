/**
 * Runs 13 processes of one program, and records their logs and metrics pages. The processes stand for pods.
 * A round sends the requests of 10 s, waits for all answers, and then reads. So a busy machine does not change the recording.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { INTERVAL_SECONDS } from '../../lib/gates/errors/errors-gate.ts';
import { type Config, PROGRAMS } from './programs.ts';

/** For each pod, what it showed at the end of each interval. `page` is null if the program has none, or did not answer. */
export type Recording = Readonly<
  Record<string, readonly { readonly log: string; readonly page: string | null }[]>
>;

export const ROUNDS = 48;
/** In these intervals the database fails for all pods. */
export const OUTAGE = [30, 31, 32];
export const HEALTHY = ['a', 'b', 'c', 'd', 'e', 'f'];
const REQUESTS_PER_SECOND = 4;
const BACKGROUND = 0.005;

/** `failing`: the share of its requests that the database fails. */
const PODS: Readonly<Record<string, Partial<Config> & { readonly failing?: number }>> = {
  ...Object.fromEntries(HEALTHY.map((name) => [name, {}])),
  worse: { failing: 4 * BACKGROUND },
  cold: { failing: 0.3 },
  rare: { failing: 0.05 },
  upstream: { databasePort: 9 },
  password: { password: 'wrong' },
  timeout: { timeoutMs: 200 },
  route: { route: '/gone' },
};

/** The processes listen on the ports from `firstPort`. */
export async function record(
  program: string,
  installed: string,
  firstPort: number,
): Promise<Recording> {
  let round = 0;
  const database = await startDatabase(() => round);
  const pods = Object.entries(PODS).map(([name, edit], i) => {
    const config = {
      port: firstPort + 2 * i,
      databasePort: database.port,
      password: name,
      timeoutMs: 120_000,
      route: '/cart',
      ...edit,
    };
    return { name, ...startPod(program, installed, config) };
  });
  try {
    for (const { port, child } of pods)
      while ((await get(`http://127.0.0.1:${port}/orders`)) === null) {
        if (child.exitCode !== null)
          throw new Error(`${program} ended: ${pods.find((it) => it.child === child)?.readLog()}`);
        await sleep(500);
      }
    const recording = Object.fromEntries(
      pods.map(({ name }) => [name, [] as Recording[string][number][]]),
    );
    for (; round <= ROUNDS; round += 1) {
      await Promise.all(pods.map(({ port }) => sendLoad(port, round)));
      // A program may write its log a moment after its answer.
      await sleep(200);
      const read = pods.map(async ({ name, page, readLog }) =>
        recording[name]?.push({ log: readLog(), page: page ? await get(page) : null }),
      );
      await Promise.all(read);
    }
    return recording;
  } finally {
    for (const { stop } of pods) stop();
    database.server.close().closeAllConnections();
  }
}

function startPod(program: string, installed: string, config: Config) {
  const folder = mkdtempSync(join(tmpdir(), 'judge-'));
  const { command: [file = '', ...args] = [], page } =
    PROGRAMS[program]?.(config, installed, folder) ?? {};
  const log = openSync(join(folder, 'log'), 'a');
  const child = spawn(file, args, { stdio: ['ignore', log, log] });
  let readUpTo = 0;
  /** The whole lines since the last call. */
  const readLog = () => {
    const bytes = readFileSync(join(folder, 'log'));
    return bytes.toString('utf8', readUpTo, (readUpTo = bytes.lastIndexOf('\n') + 1));
  };
  return {
    port: config.port,
    page,
    child,
    readLog,
    stop: () => (child.kill('SIGKILL'), rmSync(folder, { recursive: true })),
  };
}

/** A fifth of the answers take 0.4 s. In one round of 25, a pod has a burst: 15 % of its requests fail, as after a lost connection. */
async function startDatabase(roundNow: () => number) {
  const bursts = new Set(
    Object.keys(PODS).flatMap((name) =>
      Array.from({ length: 2 }, () => `${name} ${Math.ceil(Math.random() * ROUNDS)}`),
    ),
  );
  const server = http.createServer(({ headers }, response) => {
    const name = String(headers['x-password']);
    const pod = PODS[name];
    if (pod === undefined) return void response.writeHead(401).end('wrong password');
    const failing = OUTAGE.includes(roundNow() - 1)
      ? 1
      : (pod.failing ?? BACKGROUND) + (bursts.has(`${name} ${roundNow()}`) ? 0.15 : 0);
    setTimeout(
      () => response.writeHead(Math.random() < failing ? 503 : 200).end('an order'),
      Math.random() < 0.2 ? 400 : 0,
    );
  });
  await once(server.listen({ port: 0, host: '127.0.0.1', backlog: 4096 }), 'listening');
  server.keepAliveTimeout = 0;
  return { server, port: (server.address() as AddressInfo).port };
}

/** A pod's load drifts between 0.4 and 1.6 times the mean. A fifth goes to `/cart`, and 2 % to a page that never existed. */
function sendLoad(port: number, round: number): Promise<unknown> {
  const mean = REQUESTS_PER_SECOND * INTERVAL_SECONDS * (1 + 0.6 * Math.sin(port + round / 4));
  const draws = Array.from({ length: mean * (0.75 + Math.random() / 2) }, Math.random);
  return Promise.all(
    draws.map((draw) =>
      get(
        `http://127.0.0.1:${port}${draw < 0.2 ? '/cart' : draw < 0.22 ? '/favicon.ico' : '/orders'}`,
      ),
    ),
  );
}

/** The body of any answer, or null. */
function get(url: string): Promise<string | null> {
  return new Promise((resolve) => {
    const request = http.get(url, { signal: AbortSignal.timeout(300_000) }, (response) => {
      response.toArray().then(
        (chunks) => resolve(chunks.join('')),
        () => resolve(null),
      );
    });
    request.on('error', () => resolve(null));
  });
}
