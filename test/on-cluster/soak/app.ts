/**
 * An app that reads its config only at startup. It exits on `bad`, and never becomes Ready on
 * `unhealthy`. If DATABASE is set, it is Ready only while that URL responds.
 */

import { readFileSync } from 'node:fs';
import { createServer, get } from 'node:http';

const text = readFileSync('/config/text', 'utf8');
if (text.startsWith('bad')) {
  console.error(`no such setting: ${text}`);
  process.exit(3);
}
const database = process.env['DATABASE'];
const checkDatabase = () =>
  new Promise<boolean>((resolve) => {
    if (database === undefined) return resolve(true);
    const request = get(database, { timeout: 500, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    request.on('timeout', () => request.destroy()).on('error', () => resolve(false));
  });
createServer((_request, response) => {
  void checkDatabase().then((isDatabaseUp) =>
    response
      .writeHead(isDatabaseUp && !text.startsWith('unhealthy') ? 200 : 503, { connection: 'close' })
      .end(text),
  );
}).listen(8080);
process.once('SIGTERM', () => process.exit(0));
