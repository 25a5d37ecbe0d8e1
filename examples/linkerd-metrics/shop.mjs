/**
 * A shop that asks a warehouse for each order. POST /reload has it read its config anew: it is
 * Ready with every one.
 */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const read = () => JSON.parse(readFileSync('/config/shop.json', 'utf8'));
let running = read();

const pages = {
  'GET /healthz': () => [200, 'ready'],
  'GET /stock': () => [200, 'all there'],
  'GET /version': () => [200, running.version],
  'POST /reload': () => ((running = read()), [200, 'reloaded']),
  'GET /order': async () => {
    const isThere = await fetch(running.warehouse).then(
      ({ ok }) => ok,
      () => false,
    );
    return isThere ? [200, 'ordered'] : [502, 'the warehouse has no answer'];
  },
};

createServer(async ({ method, url }, response) => {
  const [status, says] = await (pages[`${method} ${url}`] ?? (() => [404, 'nothing here']))();
  response.writeHead(status).end(`${says}\n`);
}).listen(8080);

process.on('SIGTERM', () => process.exit(0));
