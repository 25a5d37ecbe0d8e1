/**
 * An app that reads its config only as it starts: a file, one that is mounted alone, and a variable. `bad` ends it, `slow` never makes it Ready. It says all three over HTTP, and
 * a greeting, where there is one: that it reads again when it is asked to reload.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const said = [
  readFileSync('/config/version', 'utf8'),
  readFileSync('/alone/version', 'utf8'),
  process.env['VERSION'],
].join(' ');
if (said.includes('bad')) {
  console.error(`no such setting: ${said}`);
  process.exit(3);
}
const read = () =>
  existsSync('/config/greeting') ? ` ${readFileSync('/config/greeting', 'utf8')}` : '';
let greeting = read();
const server = createServer(({ url }, response) => {
  if (url === '/reload') greeting = read();
  response
    .writeHead(said.includes('slow') ? 503 : 200, { connection: 'close' })
    .end(said + greeting);
}).listen(8080);
// Who is sent here while the node still has this address is answered.
process.once('SIGTERM', () => setTimeout(() => server.close(() => process.exit(0)), 2_000));
