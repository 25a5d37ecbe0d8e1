/**
 * The startup probe over HTTP. Only a sidecar that was written into a manifest uses it. An injected
 * sidecar opens no port: see startup-probe.ts.
 */

import http from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Startup } from './startup-probe.ts';

/**
 * These limits are enough for the kubelet. They stop other clients from filling the sidecar's
 * memory, or blocking the probe.
 */
const PROBE_TIMEOUT_MS = 2000;
const MAX_CONNECTIONS = 32;
const LISTEN_AGAIN_MS = 1000;

/**
 * Serves HTTP probes, for pods that were not injected. GET /healthz returns 200.
 * GET /startup returns 200 once the app may start. Until then it returns 503 with the reason.
 * If the port is in use, the server calls `onError` and retries each second, so that the sidecar
 * keeps running.
 */
export function serveHealth(
  port: number,
  startup: Startup,
  onListening: (port: number) => void,
  onError: (error: Error) => void,
) {
  const limits = {
    headersTimeout: PROBE_TIMEOUT_MS,
    requestTimeout: PROBE_TIMEOUT_MS,
    connectionsCheckingInterval: PROBE_TIMEOUT_MS / 2,
  };
  const server = http.createServer(limits, (request, response) => {
    const [status, text] = answer(request, startup);
    response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`);
  });
  const openSockets = new Set<Socket>();
  server.on('connection', (socket) => {
    openSockets.add(socket);
    socket.once('close', () => openSockets.delete(socket));
    const [oldest] = openSockets;
    if (openSockets.size > MAX_CONNECTIONS) oldest?.destroy();
  });
  server.on('listening', () => onListening((server.address() as AddressInfo).port));
  server.on('error', (error) => {
    onError(error);
    if (!server.listening) setTimeout(() => server.listen(port), LISTEN_AGAIN_MS);
  });
  return server.listen(port);
}

function answer({ url, method }: http.IncomingMessage, startup: Startup): [number, string] {
  if (method !== 'GET' && method !== 'HEAD') return [405, 'GET only'];
  if (url === '/healthz') return [200, 'ok'];
  if (url !== '/startup') return [404, 'not found'];
  const { ready, message } = startup();
  return ready ? [200, 'ok'] : [503, message];
}
