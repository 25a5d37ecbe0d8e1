/** A local server stands in for the makers' servers. */

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { download, HASHES } from './download.ts';

type Files = Record<string, string | Buffer | ((response: ServerResponse) => void)>;

const PROGRAM = '#!/bin/sh\necho it runs\n';
const KUBECTL = 'https://dl.k8s.io/release/v1.34.3/bin/linux/arm64/kubectl';
const KUBECTL_FILES = { [KUBECTL]: PROGRAM, [`${KUBECTL}.sha256`]: sha256(PROGRAM) };

for (const { program, platform, url, checksums, member } of [
  {
    program: 'etcd',
    platform: 'linux',
    url: 'https://github.com/etcd-io/etcd/releases/download/v3.6.5/etcd-v3.6.5-linux-arm64.tar.gz',
    checksums: 'SHA256SUMS',
    member: 'etcd-v3.6.5-linux-arm64/etcd',
  },
  {
    program: 'coredns',
    platform: 'linux',
    url: 'https://github.com/coredns/coredns/releases/download/v1.13.1/coredns_1.13.1_linux_arm64.tgz',
    checksums: 'coredns_1.13.1_linux_arm64.tgz.sha256',
    member: 'coredns',
  },
  {
    program: 'helm',
    platform: 'darwin',
    url: 'https://get.helm.sh/helm-v4.1.3-darwin-arm64.tar.gz',
    checksums: 'helm-v4.1.3-darwin-arm64.tar.gz.sha256sum',
    member: 'darwin-arm64/helm',
  },
  {
    program: 'crane',
    platform: 'darwin',
    url: 'https://github.com/google/go-containerregistry/releases/download/v0.22.1/go-containerregistry_Darwin_arm64.tar.gz',
    checksums: 'checksums.txt',
    member: 'crane',
  },
  {
    program: 'kind',
    platform: 'darwin',
    url: 'https://github.com/kubernetes-sigs/kind/releases/download/v0.31.0/kind-darwin-arm64',
    checksums: 'kind-darwin-arm64.sha256sum',
  },
])
  test(`${program} is downloaded for ${platform}, and runs`, async (t) => {
    const file = member ? anArchive(t, member) : PROGRAM;
    const { context } = await serve(t, {
      [url]: file,
      [`${dirname(url)}/${checksums}`]: `${sha256('')}  other.zip\n${sha256(file)}  ${basename(url)}\n`,
    });
    const path = await download(program, { ...context, platform });
    assert.equal(execFileSync(path, { encoding: 'utf8' }), 'it runs\n');
  });

test('two downloads at once leave one file, and a third needs no network', async (t) => {
  const { context } = await serve(t, KUBECTL_FILES);
  const [path] = await Promise.all([download('kubectl', context), download('kubectl', context)]);
  assert.deepEqual(fs.readdirSync(dirname(path)), ['kubectl']);
  assert.equal(fs.readFileSync(path, 'utf8'), PROGRAM);
  assert.equal(await download('kubectl', { ...context, fetch: assert.fail }), path);
});

const FAULTS: readonly (readonly [string, Files, RegExp])[] = [
  ['a changed file', { [KUBECTL]: 'other' }, /its SHA-256 is \w{64}, and should be \w{64}/],
  ['a login page', { [`${KUBECTL}.sha256`]: '<html>' }, /has no checksum/],
  ['a refusal', { [KUBECTL]: (response) => response.writeHead(403).end() }, /HTTP 403/],
  [
    'a broken connection',
    { [KUBECTL]: (response) => response.write('#!/bin', () => response.destroy()) },
    /closed|ECONNRESET/,
  ],
];
for (const [fault, files, cause] of FAULTS)
  test(`${fault} leaves no file, and the error says what to install`, async (t) => {
    const { context } = await serve(t, { ...KUBECTL_FILES, ...files });
    const result = download('kubectl', context);
    await assert.rejects(result, cause);
    await assert.rejects(result, /install kubectl 1\.34\.3/);
    assert.deepEqual(fs.readdirSync(context.cache), []);
  });

test('a file with a committed hash needs no checksum from its server', async (t) => {
  const { context } = await serve(t, { [KUBECTL]: PROGRAM });
  const hashes = { 'kubectl-1.34.3-linux-arm64': sha256(PROGRAM) };
  assert.equal(fs.readFileSync(await download('kubectl', { ...context, hashes }), 'utf8'), PROGRAM);
});

// This also fails if a version changes, and its hashes do not.
for (const [file, hash] of Object.entries(HASHES))
  test(`a replaced ${file} is refused, whatever its server's checksum says`, async (t) => {
    const [program = '', , platform = '', architecture = ''] = file.split('-');
    const fetch = async (url: string) => new Response(/sha256/i.test(url) ? sha256('a') : 'a');
    const context = { platform, architecture, cache: aFolder(t), hashes: HASHES, fetch };
    await assert.rejects(download(program, context), new RegExp(`should be ${hash}`));
  });

test('a platform without a release file is named', async (t) => {
  const { context } = await serve(t, {});
  await assert.rejects(
    download('kube-apiserver', { ...context, platform: 'darwin' }),
    /No download of kube-apiserver is known for darwin\/arm64/,
  );
});

test('the command uses HTTPS_PROXY', async (t) => {
  const { context, server, origin } = await serve(t, {});
  const tunnels: unknown[] = [];
  server.on('connect', (request, socket) => {
    tunnels.push(request.url);
    socket.on('error', () => {}).end('HTTP/1.1 403 Forbidden\r\n\r\n');
  });
  const command = ['hack/install/download.ts', 'helm'];
  const env = { HTTPS_PROXY: origin, XDG_CACHE_HOME: context.cache };
  await assert.rejects(promisify(execFile)(process.execPath, command, { env }), {
    code: 1,
    stderr: /403.*install helm/,
  });
  assert.deepEqual(tunnels, ['get.helm.sh:443']);
});

async function serve(t: TestContext, files: Files) {
  const server = createServer((request, response) => {
    const file = files[request.url?.slice(1) ?? ''];
    if (typeof file === 'function') file(response);
    else response.writeHead(file ? 200 : 404).end(file);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const context = {
    platform: 'linux',
    architecture: 'arm64',
    cache: aFolder(t),
    hashes: {},
    fetch: (url: string) => fetch(`${origin}/${url}`),
  };
  return { context, server, origin };
}

function anArchive(t: TestContext, member: string): Buffer {
  const folder = aFolder(t);
  fs.mkdirSync(join(folder, dirname(member)), { recursive: true });
  fs.writeFileSync(join(folder, member), PROGRAM);
  fs.writeFileSync(join(folder, 'LICENSE'), 'not the program');
  execFileSync('tar', ['-czf', 'archive', 'LICENSE', member], { cwd: folder });
  return fs.readFileSync(join(folder, 'archive'));
}

function aFolder(t: TestContext): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'download-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

function sha256(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
