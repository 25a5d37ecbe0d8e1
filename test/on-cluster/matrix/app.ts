/**
 * The app that the matrix tests deploy (see cells.ts). It serves its config value. With the value
 * `crashes`, it exits after 8 s. With `errors`, it stays Ready but every request for /orders fails.
 */

import { readFileSync, watch, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

const counts = { 200: 0, 500: 0 };
let config = '';
let crash: NodeJS.Timeout | undefined;

function load(): void {
  const value = process.env['VALUE'] ?? readFileSync('/config/value', 'utf8');
  if (value === config) return;
  config = value;
  // The termination message tells the test which config a crashed container was running.
  writeFileSync('/dev/termination-log', config);
  clearTimeout(crash);
  if (config === 'crashes') crash = setTimeout(() => process.exit(1), 8_000);
}

function takeOrder(): 200 | 500 {
  const status = config === 'errors' ? 500 : 200;
  counts[status]++;
  console.log(
    JSON.stringify({
      level: status === 500 ? 'error' : 'info',
      msg: status === 500 ? 'no such backend' : 'order taken',
      status,
    }),
  );
  return status;
}

load();
// The files of a pinned pod never change.
watch('/config', load);
createServer(({ url }, response) => {
  const samples = Object.entries(counts).map(
    ([code, count]) => `http_requests_total{code="${code}"} ${count}\n`,
  );
  if (url === '/metrics') response.end(`# TYPE http_requests_total counter\n${samples.join('')}`);
  else if (url === '/orders') response.writeHead(takeOrder()).end(config);
  else response.end(config);
}).listen(8080);
