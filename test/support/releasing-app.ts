/**
 * An app that serves its version and its config. It reads the config at startup and on POST
 * /-/reload. It exits if either contains `bad`. With `wrong`, it stays Ready but /order fails.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

let config = read();
createServer(({ method, url }, response) => {
  if (method === 'POST') config = read();
  response.setHeader('connection', 'close');
  // An HTTP gate quotes the answer in the status, and error pages are usually HTML.
  if (url === '/order' && config.includes('wrong')) response.writeHead(500).end(`<p>${config}</p>`);
  else response.end(config);
}).listen(8080);
process.once('SIGTERM', () => process.exit(0));

function read(): string {
  const files = readdirSync('/config').filter((name) => !name.startsWith('..'));
  const texts = files.toSorted().map((name) => readFileSync(`/config/${name}`, 'utf8'));
  const settings = [process.env['VERSION'], ...texts.toReversed()].join(' ');
  if (!settings.includes('bad')) return settings;
  console.error(`no such setting: ${settings}`);
  process.exit(3);
}
