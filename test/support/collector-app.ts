/**
 * A stand-in for an app that is down while it reloads, such as a telemetry collector. A reload
 * takes RELOAD_MS, and HANDLE says what starts it. The version `bad` never serves.
 */

import { readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

/** GET /reloads lists these. All pods run on one machine, so their times can be compared. */
export type AppReload = { readonly version: string; readonly from: number; until: number | null };

const read = () => readFileSync('/config/version', 'utf8');
const reloads: AppReload[] = [];
const first = read();

function servedVersion(): string | null {
  const { version, until } = reloads.at(-1) ?? { version: first, until: 0 };
  return until === null || version === 'bad' ? null : version;
}

/** An exec probe looks for this file. */
function updateMarker(): void {
  if (servedVersion() === null) rmSync('/dev/shm/serving', { force: true });
  else writeFileSync('/dev/shm/serving', '');
}

function reload(): void {
  const entry: AppReload = { version: read(), from: Date.now(), until: null };
  reloads.push(entry);
  updateMarker();
  setTimeout(() => {
    entry.until = Date.now();
    updateMarker();
  }, Number(process.env.RELOAD_MS));
}

process.title = 'collector';
process.on('SIGTERM', () => process.exit(0));
if (process.env.HANDLE === 'signal') process.on('SIGHUP', reload);
if (process.env.HANDLE?.endsWith('Watch'))
  watch('/config', (_, name) => name === '..data' && reload());

createServer((request, response) => {
  if (request.url === '/reloads') return void response.end(JSON.stringify(reloads));
  if (request.method === 'POST') {
    reload();
    return void response.end();
  }
  const version = servedVersion();
  response.writeHead(version === null ? 503 : 200).end(version ?? 'down');
}).listen(8080, updateMarker);
