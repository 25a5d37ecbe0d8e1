/**
 * Plays an AI gateway: clients ask for a model by its name at port 4000, and an admin with a token
 * changes the models at port 4001.
 */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

let running = read(readFileSync('/models/models.json', 'utf8'));

function read(json) {
  const { version, models } = JSON.parse(json);
  for (const [name, { address, temperature }] of Object.entries(models)) {
    if (!URL.canParse(address)) throw new Error(`${name}: ${address} is no address`);
    if (!(temperature >= 0 && temperature <= 2))
      throw new Error(`${name}: the temperature must be from 0 to 2`);
  }
  return { version, models };
}

const answers = ({ address }) =>
  fetch(address, { method: 'POST', body: 'Are you there?' }).then(
    ({ ok }) => ok,
    () => false,
  );

const clients = {
  '/healthz': () => [200, 'ready'],
  '/echo': () => [200, 'I am.'],
  '/version': () => [200, running.version],
  '/health/models': async () => {
    for (const [name, model] of Object.entries(running.models))
      if (!(await answers(model))) return [503, `${name} does not answer`];
    return [200, 'all models answer'];
  },
};

const admins = {
  '/models/version': () => [200, running.version],
  '/config': async (request) => {
    try {
      running = read(await text(request));
      return [201, 'created'];
    } catch (error) {
      return [400, error.message];
    }
  },
};

function serve(port, pages, mayEnter) {
  createServer(async (request, response) => {
    const page = mayEnter(request.headers) ? pages[request.url] : () => [401, 'who are you?'];
    const [status, says] = await (page ?? (() => [404, 'nothing here']))(request);
    response.writeHead(status).end(`${says}\n`);
  }).listen(port);
}

serve(4000, clients, () => true);
serve(4001, admins, ({ authorization }) => authorization === `Bearer ${process.env.ADMIN_TOKEN}`);

process.on('SIGTERM', () => process.exit(0));
