import http from 'node:http';
import type { Socket } from 'node:net';
import type { Startup } from './startup-probe.ts';

/**
 * Nobody needs longer, or more at once, than the kubelet, which asks within a few ms: whoever else reaches the pod shall neither fill the sidecar's
 * small memory nor keep the kubelet out.
 */
const REQUEST_MS = 2000;
const CONNECTIONS = 32;
const LISTEN_AGAIN_MS = 1000;

/**
 * For pods whose probe asks a port: those of a manifest by hand.
 * GET /startup: 200 once files are in place and the app may start, else 503 with what is waited for. GET /healthz: 200.
 * A port that is taken is said by `failed` and tried again each second: the app is not to suffer from it.
 */
export function health(port: number, startup: Startup, listening: (port: number) => void, failed: (error: Error) => void): http.Server {
  const limits = { headersTimeout: REQUEST_MS, requestTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS / 2 };
  const server = http.createServer(limits, (request, response) => {
    const [status, text] = answer(request, startup);
    response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`);
  });
  const open = new Set<Socket>();
  server.on('connection', (socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    const [oldest] = open;
    if (open.size > CONNECTIONS) oldest?.destroy();
  });
  server.on('listening', () => {
    const address = server.address();
    listening(typeof address === 'object' && address !== null ? address.port : port);
  });
  server.on('error', (error) => {
    failed(error);
    if (!server.listening) setTimeout(() => server.listen(port), LISTEN_AGAIN_MS);
  });
  return server.listen(port);
}

function answer({ url, method }: http.IncomingMessage, startup: Startup): [number, string] {
  if (method !== 'GET' && method !== 'HEAD') return [405, 'GET only'];
  if (url === '/healthz') return [200, 'ok'];
  if (url !== '/startup') return [404, 'not found'];
  const { ready, because } = startup();
  return ready ? [200, 'ok'] : [503, because];
}
