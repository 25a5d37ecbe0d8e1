/**
 * Tunnels through the admin's HTTP proxy. Only listed hosts use the proxy, so traffic inside the
 * cluster never does.
 */

import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import type { buildConnector } from 'undici';
import { list } from '../process/process.ts';
import { reasonOf } from '../text/one-line.ts';

export type EgressProxy = {
  /** Such as `http://proxy.example.com:3128`. */
  readonly url: string;
  /**
   * Whole host names. There are no patterns, because the proxy resolves a name where we cannot
   * check it.
   */
  readonly hosts: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
};

/**
 * Does not read HTTPS_PROXY, which applies to all hosts, and which some platforms add to every pod.
 */
export function readEgressProxy(env: NodeJS.ProcessEnv): EgressProxy | undefined {
  const url = env['EGRESS_PROXY_URL'];
  if (!url) return undefined;
  const login = Buffer.from(env['EGRESS_PROXY_LOGIN']?.trim() ?? '').toString('base64');
  return {
    url,
    hosts: list(env['EGRESS_PROXY_HOSTS'] ?? ''),
    headers: login === '' ? {} : { 'proxy-authorization': `Basic ${login}` },
  };
}

/** Uses `connect` for hosts that are not listed, and for TLS inside a tunnel. */
export function connectThrough(
  proxy: EgressProxy,
  connect: buildConnector.connector,
  signal: AbortSignal,
): buildConnector.connector {
  return (options, done) => {
    if (!proxy.hosts.includes(options.hostname)) return connect(options, done);
    const usesTls = options.protocol === 'https:';
    const port = options.port || (usesTls ? 443 : 80);
    openTunnel(proxy, `${options.hostname}:${port}`, signal)
      .then((httpSocket) =>
        usesTls ? connect({ ...options, httpSocket }, done) : done(null, httpSocket),
      )
      .catch((error: unknown) => done(new Error(`through the proxy: ${reasonOf(error)}`), null));
  };
}

async function openTunnel({ url, headers }: EgressProxy, host: string, signal: AbortSignal) {
  const options = { method: 'CONNECT', path: host, headers: { ...headers, host }, agent: false };
  const sent = request(url, { ...options, signal }).end();
  const [{ statusCode }, socket] = (await once(sent, 'connect')) as [IncomingMessage, Socket];
  if (statusCode === 200) return socket;
  socket.destroy();
  throw new Error(`CONNECT was refused with ${statusCode}`);
}
