/**
 * A test app that `localhost/node:24` runs from a ConfigMap. It reloads and logs `told` on POST
 * /-/reload, or on a file swap if WATCHES=true. RELOAD_MS slows the reload down. GET /version
 * returns the running version, and GET /healthz is the readiness probe. A config can make the app
 * refuse the reload, become unready later, or report errors only at /health/config and /metrics.
 */

import { readFileSync, watch } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

type Config = {
  readonly version: string;
  readonly refuse?: string;
  /** The reload does not end before POST /-/finish. */
  readonly waitsForFinish?: boolean;
  readonly unreadyAfterMs?: number;
  readonly health?: string;
  readonly errors?: number;
  /** The share of requests for /orders that fail. */
  readonly failing?: number;
  /** The status of the other requests for /orders, and the time that each takes. */
  readonly status?: number;
  readonly delayMs?: number;
  /** The app logs no requests. /metrics has a usual counter, and the start of the process. */
  readonly onlyCounts?: boolean;
};

let config = read();
const totals = { requests_total: 0, errors_total: 0 };
let loadedAt = performance.now();
const finish = Promise.withResolvers<void>();
const server = createServer((request, response) => {
  const answer = (status: number, body: string) => void response.writeHead(status).end(body);
  switch (`${request.method} ${request.url}`) {
    case 'POST /-/reload':
      return void reload().then(
        () => answer(200, 'taken\n'),
        (error: Error) => answer(500, `${error.message}\nand this is its second line\n`),
      );
    case 'POST /-/finish':
      finish.resolve();
      return answer(200, '');
    case 'GET /version':
      return answer(200, JSON.stringify({ version: config.version }));
    case 'GET /healthz':
      return answer(
        performance.now() - loadedAt < (config.unreadyAfterMs ?? Number.POSITIVE_INFINITY)
          ? 200
          : 503,
        '',
      );
    case 'GET /health/config':
      return answer(200, JSON.stringify({ config: config.health ?? 'ok' }));
    case 'GET /orders?outage':
    case 'GET /orders': {
      const { failing = 0, delayMs = 0 } = config;
      const fails = request.url?.endsWith('outage') || Math.random() < failing;
      const status = fails ? 500 : (config.status ?? 200);
      totals.requests_total += 1;
      if (status === 500) totals.errors_total += 1;
      if (!config.onlyCounts) console.log(`GET /orders ${status} ${delayMs} ms`);
      return void setTimeout(answer, delayMs, status, '');
    }
    case 'GET /stranger':
      // This line has no level and no status.
      console.log(`peer ${request.socket.remotePort} was refused by swordfish`);
      return answer(200, '');
    case 'GET /metrics': {
      if (config.onlyCounts) return answer(200, usualMetrics());
      const series = Object.entries({ ...totals, app_errors: config.errors ?? 0 });
      return answer(
        200,
        series.map(([name, value]) => `${name}{pod="${process.env.HOSTNAME}"} ${value}\n`).join(''),
      );
    }
    default:
      return answer(404, '');
  }
});
server.listen(8080);
// Like an app that watches a mounted ConfigMap, it silently keeps its old config if the new one is
// bad.
if (process.env.WATCHES === 'true')
  watch('/config', (_, name) => name === '..data' && void reload().catch(() => undefined));
process.on('SIGTERM', () => process.exit(0));

async function reload(): Promise<void> {
  const next = read();
  console.log(`told ${next.version}`);
  await sleep(Number(process.env.RELOAD_MS));
  if (next.waitsForFinish) await finish.promise;
  if (next.refuse !== undefined) throw new Error(next.refuse);
  config = next;
  loadedAt = performance.now();
}

function usualMetrics(): string {
  return `process_start_time_seconds ${performance.timeOrigin / 1000}
http_requests_total{code="200"} ${totals.requests_total - totals.errors_total}
http_requests_total{code="500"} ${totals.errors_total}
`;
}

function read(): Config {
  return JSON.parse(readFileSync('/config/app.json', 'utf8')) as Config;
}
