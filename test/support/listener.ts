import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { machine } from './machine.ts';

/** A request that the listener received. */
export type ReceivedRequest = {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly isAnswered: boolean;
};

/**
 * An HTTP server on the host that stands in for a chat service or a collector. Pods can reach it.
 */
export type Listener = {
  readonly url: (path: string) => string;
  /** The requests for this path, oldest first. */
  readonly received: (path: string) => readonly ReceivedRequest[];
  /** With false, the server reads each request and then drops the connection without a response. */
  readonly setAnswering: (shouldAnswer: boolean) => void;
  /** Stops listening, so that connections are refused. */
  readonly close: () => void;
  /** Listens again at the same address. */
  readonly reopen: () => Promise<void>;
};

export async function createListener(answer = '{}'): Promise<Listener> {
  const received: ReceivedRequest[] = [];
  let isAnswering = true;
  const server = createServer(({ url: path = '', headers: sent, socket }, response) => {
    const headers = Object.fromEntries(
      Object.entries(sent).map(([name, value]) => [name, String(value)]),
    );
    // An aborted request is not recorded.
    void text(response.req).then(
      (body) => {
        received.push({ path, headers, body, isAnswered: isAnswering });
        if (isAnswering) response.end(answer);
        else socket.destroy();
      },
      () => {},
    );
  });
  const host = machine();
  const listen = (at: number) => new Promise<void>((resolve) => server.listen(at, host, resolve));
  await listen(0);
  const { port } = server.address() as AddressInfo;
  return {
    url: (path) => `http://${host}:${port}${path}`,
    received: (path) => received.filter((each) => each.path === path),
    setAnswering: (shouldAnswer) => void (isAnswering = shouldAnswer),
    close: () => {
      server.close();
      server.closeAllConnections();
    },
    reopen: () => listen(port),
  };
}
