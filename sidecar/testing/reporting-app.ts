/**
 * A test app that reports which config it runs: `node reporting-app.ts FOLDER LOG [watch]`.
 * - It reads FOLDER/app.conf at its start and on each reload, and adds the text to LOG as a line.
 * - A POST, such as to /-/reload, reloads it. With `watch`, a rename of `..data` does so instead.
 * - A reload keeps the old config if the new one begins with `bad`.
 * - GET /version returns the running config. The port is the first line on stdout.
 */

import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';

const [folder = '', log = '', mode] = process.argv.slice(2);
let runningConfig = readConfig();
fs.writeFileSync(log, `${runningConfig}\n`);

function readConfig(): string {
  return fs.readFileSync(path.join(folder, 'app.conf'), 'utf8').trim();
}

function reload(): void {
  const config = readConfig();
  fs.appendFileSync(log, `${config}\n`);
  if (!config.startsWith('bad')) runningConfig = config;
}

// The test's cleanup also triggers the watch, so app.conf may be gone.
if (mode === 'watch')
  fs.watch(
    folder,
    (_, name) => name === '..data' && fs.existsSync(path.join(folder, 'app.conf')) && reload(),
  );

const server = http.createServer((request, response) => {
  if (request.url === '/version') return response.end(runningConfig);
  if (request.method === 'POST' && mode === undefined) reload();
  return response.writeHead(204).end();
});
server.listen(0, '127.0.0.1', () => console.log((server.address() as AddressInfo).port));
