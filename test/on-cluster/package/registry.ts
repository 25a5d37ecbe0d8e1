/**
 * Debian's registry, with a login. It listens on a socket, behind a proxy that counts the writes
 * and issues the tokens. The proxy has the same loopback address on this machine and on the node.
 */

import { execFile, execFileSync, spawn } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SignJWT } from 'jose';
import { layOut, writeFiles } from '../../../cli/install/archive.ts';
import { ARCHITECTURES } from '../../../cli/install/assemble.ts';
import { buildDebianBase } from '../../../hack/release/debian-base.ts';
import { until } from '../../support/until.ts';

export const LOGIN = { Username: 'user', Secret: 'sesame' };
export const AUTH = btoa(`${LOGIN.Username}:${LOGIN.Secret}`);

export type Registry = {
  /** Such as `127.0.0.1:41234`. */
  readonly host: string;
  /** The number of requests so far that could have changed its content. */
  writes(): number;
  /** Runs crane with the registry's login, and returns its output. */
  crane(...args: readonly string[]): Promise<string>;
  /** Lets the node of the cluster CLUSTER reach the registry. */
  exposeOnNode(): Promise<void>;
};

/** Returns the folder with crane and docker-registry. The first call on a machine installs them. */
export async function findTools(): Promise<string> {
  const { stdout } = await promisify(execFile)(join(import.meta.dirname, 'tools.sh'));
  return stdout.trim().split('\n').at(-1) ?? '';
}

/** With `token`, the registry takes no password. Clients trade it for a token, as at Docker Hub. */
export async function startRegistry(
  t: { after(cleanup: () => void): void },
  tools: string,
  login: 'password' | 'token',
): Promise<Registry> {
  const folder = fs.mkdtempSync(join(tmpdir(), 'registry-'));
  const at = (name: string) => join(folder, name);
  let writes = 0;
  const serve: http.RequestListener = (request, response) => {
    const { method, url: path = '', headers } = request;
    if (path.startsWith('/token')) return void issueToken(folder, request, response);
    if (method !== 'GET' && method !== 'HEAD') writes += 1;
    const forwarded = http.request({ socketPath: at('registry'), method, path, headers }, (it) =>
      it.pipe(response.writeHead(it.statusCode ?? 502, it.headers)),
    );
    request.pipe(forwarded.on('error', () => response.destroy()));
  };
  const onMachine = http.createServer(serve).listen(0, '127.0.0.1');
  const forNode = http.createServer(serve).listen(at('proxy'));
  await once(onMachine, 'listening');
  const { port } = onMachine.address() as AddressInfo;
  const host = `127.0.0.1:${port}`;

  const config = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: at('data') } },
    http: { net: 'unix', addr: at('registry') },
    auth: login === 'token' ? writeTokenKeys(folder, host) : writePassword(folder),
  };
  fs.writeFileSync(at('registry.json'), JSON.stringify(config));
  fs.writeFileSync(at('config.json'), JSON.stringify({ auths: { [host]: { auth: AUTH } } }));
  const registry = spawn(join(tools, 'docker-registry'), ['serve', at('registry.json')], {
    stdio: 'ignore',
  });
  t.after(() => {
    registry.kill();
    for (const server of [onMachine, forNode]) server.close().closeAllConnections();
    fs.rmSync(folder, { recursive: true });
  });
  await until('the registry listens', () => fs.existsSync(at('registry')));

  return {
    host,
    writes: () => writes,
    async crane(...args) {
      const env = { DOCKER_CONFIG: folder };
      return (await promisify(execFile)(join(tools, 'crane'), args, { env })).stdout;
    },
    async exposeOnNode() {
      const cluster = join(import.meta.dirname, '../../cluster/cluster');
      const program = [process.execPath, '--eval', FORWARD, String(port), at('proxy')];
      const forwarder = spawn(cluster, ['in', ...program], { stdio: ['pipe', 'pipe', 'inherit'] });
      t.after(() => void forwarder.kill());
      let isListening = false;
      forwarder.stdout.once('data', () => (isListening = true));
      await until('the node reaches the registry', () => isListening);
    },
  };
}

const FORWARD = `net
  .createServer((client) => stream.pipeline(client, net.connect(process.argv[2]), client, () => {}))
  .listen(Number(process.argv[1]), '127.0.0.1', () => console.log('listening'))`;

function writePassword(folder: string): object {
  const path = join(folder, 'htpasswd');
  const bcrypt = `print "${LOGIN.Username}:", crypt("${LOGIN.Secret}", q($2b$04$) . "." x 22)`;
  fs.writeFileSync(path, execFileSync('perl', ['-e', bcrypt]));
  return { htpasswd: { realm: 'test', path } };
}

function writeTokenKeys(folder: string, host: string): object {
  const flags = '-x509 -newkey rsa:2048 -nodes -subj /CN=test -keyout key.pem -out cert.pem';
  execFileSync('openssl', ['req', ...flags.split(' ')], { cwd: folder, stdio: 'pipe' });
  const rootcertbundle = join(folder, 'cert.pem');
  return {
    token: { realm: `http://${host}/token`, service: 'test', issuer: 'test', rootcertbundle },
  };
}

/** Grants each scope that a client with the password asks for. */
async function issueToken(
  folder: string,
  { url = '', headers }: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  if (headers.authorization !== `Basic ${AUTH}`) return void response.writeHead(401).end();
  const access = new URL(url, 'http://test').searchParams.getAll('scope').map((scope) => {
    const [type, name, actions = ''] = scope.split(':');
    return { type, name, actions: actions.split(',') };
  });
  const certificate = new X509Certificate(fs.readFileSync(join(folder, 'cert.pem')));
  const token = await new SignJWT({ access, iss: 'test', aud: 'test', sub: LOGIN.Username })
    .setProtectedHeader({ alg: 'RS256', x5c: [certificate.raw.toString('base64')] })
    .setExpirationTime('1h')
    .sign(createPrivateKey(fs.readFileSync(join(folder, 'key.pem'))));
  response.end(JSON.stringify({ token }));
}

/** Pushes the base of a release, as a mirror would hold the default one. Returns its name. */
export async function pushBase(registry: Registry, folder: string): Promise<string> {
  const ref = `${registry.host}/mirror/base:1`;
  const process = { entrypoint: [], user: '', dir: '/' };
  const bases = ARCHITECTURES.map((it) => ({
    ...buildDebianBase(it, join(folder, it)),
    ...process,
  }));
  writeFiles(join(folder, 'layout'), layOut(bases, ref));
  await registry.crane('push', join(folder, 'layout'), ref);
  return ref;
}
