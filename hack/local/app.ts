/** The demo's web app. It reads its config when it starts, and on a request for /reload. */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

/** After `maxHealthChecks`, the health check fails, as behind a rate limit that is too low. */
type Config = { readonly version: string; readonly maxHealthChecks?: number };

const readConfig = () =>
  JSON.parse(readFileSync(`${process.env['ROOT']}/config/app.json`, 'utf8')) as Config;
let config = readConfig();
let healthChecks = 0;

function answer(path: string | undefined): string {
  if (path === '/reload') {
    config = readConfig();
    healthChecks = 0;
  }
  if (path === '/healthz' && ++healthChecks > (config.maxHealthChecks ?? Infinity))
    throw new Error('too many health checks');
  return `${config.version} ${process.env['POD_NAME']}`;
}

createServer(({ url }, response) => {
  try {
    response.end(answer(url));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
}).listen(8080);
