/**
 * An app that reads its config at startup from a volume, a subPath mount and a variable, and serves
 * all three values. It exits on `bad`, and never becomes Ready on `slow`. It also serves an
 * optional greeting, which it reads again on /reload.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const settings = [
  readFileSync('/config/version', 'utf8'),
  readFileSync('/alone/version', 'utf8'),
  process.env['VERSION'],
  ...(process.env['SERVED_SECRET'] ? [process.env['SERVED_SECRET']] : []),
].join(' ');
if (settings.includes('bad')) {
  console.error(`no such setting: ${settings}`);
  process.exit(3);
}
const readGreeting = () =>
  existsSync('/config/greeting') ? ` ${readFileSync('/config/greeting', 'utf8')}` : '';
let greeting = readGreeting();
const server = createServer(({ url }, response) => {
  if (url === '/reload') greeting = readGreeting();
  response
    .writeHead(settings.includes('slow') ? 503 : 200, { connection: 'close' })
    .end(settings + greeting);
}).listen(8080);
// Keep serving while the node may still route requests to this pod.
process.once('SIGTERM', () => setTimeout(() => server.close(() => process.exit(0)), 2_000));
