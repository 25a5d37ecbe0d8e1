/**
 * An app that is starting until the test calls /finish on port 9090. Only then does it open port
 * 8080, and reload. An earlier SIGHUP ends it. With CATCHES_EARLY it catches that signal and exits,
 * as a Go program does.
 */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const read = () => readFileSync('/config/version', 'utf8');
let version = read();

const app = createServer(({ method }, response) => {
  if (method === 'POST') version = read();
  response.writeHead(200, { connection: 'close' }).end(version);
});

function onSignal(): void {
  if (!app.listening) process.exit(2);
  version = read();
}

process.title = 'late';
if (process.env['CATCHES_EARLY']) process.on('SIGHUP', onSignal);

createServer(({ url }, response) => {
  if (url === '/finish' && !app.listening) {
    process.on('SIGHUP', onSignal);
    app.listen(8080);
  }
  response.writeHead(200, { connection: 'close' }).end(() => url === '/exit' && process.exit(1));
}).listen(9090);
