import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

/** Handles one request. Returns the status, and the value to send as JSON (default: `{}`). */
export type Answers = (
  method: string,
  path: string,
  body: string,
  request: IncomingMessage,
) => readonly [status: number, json?: unknown];

/** Starts an HTTP server on the loopback, and returns its port. It closes when the test ends. */
export async function listening(t: TestContext, answers: Answers): Promise<number> {
  const server = http.createServer((request, response) => {
    void text(request).then((body) => {
      const [status, json = {}] = answers(request.method ?? '', request.url ?? '', body, request);
      response.writeHead(status).end(JSON.stringify(json));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}
