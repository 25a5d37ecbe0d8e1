import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

/** What a server answers: a status, and what becomes its JSON. */
export type Answers = (
  method: string,
  path: string,
  body: string,
  request: IncomingMessage,
) => readonly [status: number, said?: unknown];

/** A server on the loopback that ends with the test; its port. */
export async function listening(t: TestContext, answers: Answers): Promise<number> {
  const server = http.createServer((request, response) => {
    void text(request).then((body) => {
      const [status, said = {}] = answers(request.method ?? '', request.url ?? '', body, request);
      response.writeHead(status).end(JSON.stringify(said));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}
