import { createServer, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { createListener, type Limits } from '../../lib/http/listener.ts';
import type { Clock } from '../../lib/process/process.ts';

export type Served = { readonly port: number; readonly close: () => void };
export type Reply = readonly [status: number, text: string];

const LIMITS: Limits = {
  perSecond: 50,
  burst: 100,
  atOnce: 32,
  atOnceFromOne: 8,
  waiting: 512,
  waitingFromOne: 32,
  withinMs: 10_000,
  unhurriedMs: 1_000,
};

/** An HTTP port that strangers can reach: one request for each connection, with bounds on their number and time. If `reply` throws, the answer is 503. */
export async function serve(port: number, clock: Clock, reply: (request: IncomingMessage) => Promise<Reply>): Promise<Served> {
  const server = createServer((request, response) => {
    const answer = ([status, text]: Reply) => response.writeHead(status, { connection: 'close' }).end(`${text}\n`);
    reply(request).then(answer, () => answer([503, 'the request cannot be checked now']));
  });
  server.maxRequestsPerSocket = 1;
  const acceptSocket = (socket: Socket) => {
    server.emit('connection', socket);
    socket.resume();
  };
  const listener = await createListener({ port, limits: LIMITS, clock, enter: acceptSocket });
  return { port: listener.port, close: () => void listener.close() };
}
