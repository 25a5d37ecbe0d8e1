// The dashboard's local HTTP server. It serves the page's files to the browser, and data only to
// requests with the secret token.

import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describeError } from '../terminal/outcome.ts';

/** The data endpoints behind one page: the dashboard of one cluster, or the overview of several. */
export type Site = {
  /** The GET handlers, by path. */
  readonly getHandlers: ReadonlyMap<string, (query: URLSearchParams) => Promise<object>>;
  /** The POST handlers, by path. Each handler gets the parsed JSON body. */
  readonly postHandlers?: ReadonlyMap<string, (body: unknown) => Promise<object>>;
  /** Writes lines of JSON until the signal aborts. */
  readonly stream?: (write: Write, signal: AbortSignal) => Promise<void>;
};

/**
 * Picks the site for the kubeconfig context in the request's `x-context` header, which may be
 * empty.
 */
export type SiteOf = (context: string) => Site;

/**
 * `files` are the texts of the static files by name, such as `page.css`. They have no data of the
 * cluster, so they need no token.
 */
type Content = { readonly siteOf: SiteOf; readonly files: ReadonlyMap<string, string> };

/** Resolves when the connection can take more data. Rejects if the connection has ended. */
export type Write = (line: string) => Promise<void>;

export type ServeOptions = {
  readonly port: number;
  readonly canAct?: boolean;
  readonly signal: AbortSignal;
};

export type Dashboard = { readonly port: number; readonly url: string };

/**
 * The page may load from and connect to this server only. The browser enforces that, even if a name
 * in the cluster contains markup.
 */
const headersFor = (contentType: string) => ({
  'content-type': `${contentType}; charset=utf-8`,
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cross-origin-opener-policy': 'same-origin',
  'cache-control': 'no-store',
});

const MAX_BODY_BYTES = 10_000;

/**
 * Listens on 127.0.0.1 only, until the signal aborts. Other websites in the same browser can still
 * reach it: `isSameOrigin` and `hasToken` keep them out. `path` is the first page.
 */
export async function serve(
  siteOf: SiteOf,
  path: string,
  options: ServeOptions,
): Promise<Dashboard> {
  const token = randomBytes(24).toString('base64url');
  const files = new Map<string, string>(
    Object.entries(BUNDLED_PAGE_JSON === undefined ? readPage() : JSON.parse(BUNDLED_PAGE_JSON)),
  );
  const server = createServer((request, response) => {
    handleRequest({ siteOf, files }, token, request, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else sendJson(response, 502, { message: describeError(error) });
    });
  });
  await once(server.listen(options.port, '127.0.0.1'), 'listening');
  options.signal.addEventListener('abort', () => server.close().closeAllConnections(), {
    once: true,
  });
  const { port } = server.address() as AddressInfo;
  // The token is in the URL's fragment, which the browser never sends, so no log has it.
  return { port, url: `http://127.0.0.1:${port}${path}#token=${token}` };
}

async function handleRequest(
  { siteOf, files }: Content,
  token: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = URL.parse(request.url ?? '/', 'http://127.0.0.1');
  if (url === null || !isSameOrigin(request))
    return sendJson(response, 403, { message: 'only requests from the dashboard are allowed' });
  const fileName = url.pathname.slice(1) || 'index.html';
  if (request.method === 'GET' && files.has(fileName))
    return void response
      .writeHead(200, headersFor(CONTENT_TYPES[extname(fileName)] ?? 'text/plain'))
      .end(files.get(fileName));
  if (!hasToken(request, token))
    return sendJson(response, 401, {
      message:
        'This address has no valid token. Each start of the dashboard has a new one: open the address that the terminal shows.',
    });
  const site = siteOf(decodeURIComponent(String(request.headers['x-context'] ?? '')));
  await routeRequest(site, url, request, response);
}

/** Calls the site's handler for a request whose origin and token have been checked. */
async function routeRequest(
  site: Site,
  url: URL,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { pathname } = url;
  const postHandler = site.postHandlers?.get(pathname);
  if (request.method === 'POST' && postHandler !== undefined) {
    if (Number(request.headers['content-length'] ?? MAX_BODY_BYTES) >= MAX_BODY_BYTES)
      return sendJson(response, 413, { message: 'that is too long' });
    return sendJson(response, 200, await postHandler(JSON.parse(await text(request))));
  }
  const getHandler = site.getHandlers.get(pathname);
  if (request.method === 'GET' && getHandler !== undefined)
    return sendJson(response, 200, await getHandler(url.searchParams));
  if (request.method === 'GET' && pathname === '/live' && site.stream)
    return await stream(site.stream, response);
  sendJson(response, 404, { message: 'there is nothing here' });
}

/**
 * Whether the request comes from our own page. The check of `Host` stops DNS rebinding. The check
 * of `Origin` stops other websites.
 */
function isSameOrigin({ headers, socket }: IncomingMessage): boolean {
  const hosts = ['127.0.0.1', 'localhost'].map((name) => `${name}:${socket.localPort}`);
  const { host = '', origin } = headers;
  return hosts.includes(host) && (origin === undefined || origin === `http://${host}`);
}

/**
 * The token is in a header, which no other website can send. A cookie would go to every port of
 * this machine.
 */
function hasToken({ headers }: IncomingMessage, token: string): boolean {
  // `timingSafeEqual` needs equal lengths, so the digests are compared.
  return timingSafeEqual(
    hash('sha256', headers.authorization ?? '', 'buffer'),
    hash('sha256', `Bearer ${token}`, 'buffer'),
  );
}

async function stream(
  writeLines: NonNullable<Site['stream']>,
  response: ServerResponse,
): Promise<void> {
  const disconnected = new AbortController();
  response.once('close', () => disconnected.abort());
  response.writeHead(200, headersFor('application/x-ndjson'));
  const write: Write = async (line) => {
    if (!response.write(`${line}\n`))
      await once(response, 'drain', { signal: disconnected.signal });
  };
  await writeLines(write, disconnected.signal);
  response.end();
}

function sendJson(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, headersFor('application/json')).end(JSON.stringify(body));
}

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.mjs': 'text/javascript',
  '.svg': 'image/svg+xml',
};

/**
 * The released plugin is one file. Its build replaces this expression with the page's files, as
 * JSON by name.
 */
const BUNDLED_PAGE_JSON = process.env['FLEETRELOAD_PAGE'];

/** The texts of the page's files, by name. */
export function readPage(): Readonly<Record<string, string>> {
  const folder = join(import.meta.dirname, 'page');
  const names = readdirSync(folder).filter((name) => extname(name) in CONTENT_TYPES);
  const morphdom = new URL(import.meta.resolve('morphdom/dist/morphdom-esm.js'));
  return {
    ...Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')])),
    'morphdom.mjs': readFileSync(morphdom, 'utf8'),
  };
}
