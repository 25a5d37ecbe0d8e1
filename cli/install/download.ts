/**
 * Downloads programs from their makers' releases into our cache, and verifies their checksums.
 * Each program is alone in its folder.
 */

import { execFileSync } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { SetupError } from './setup-error.ts';

const VERSIONS = {
  kubernetes: '1.34.3',
  etcd: '3.6.5',
  coredns: '1.13.1',
  helm: '4.1.3',
  helm3: '3.19.0',
  kind: '0.31.0',
  crane: '0.22.1',
};

/**
 * The SHA-256 of each release file. A file that is not listed is checked against its own server,
 * which detects damage, but not a replaced release. See docs/design/publishing.md.
 */
export const HASHES: Readonly<Record<string, string>> = {
  'kubectl-1.34.3-linux-amd64': 'ab60ca5f0fd60c1eb81b52909e67060e3ba0bd27e55a8ac147cbc2172ff14212',
  'kubectl-1.34.3-linux-arm64': '46913a7aa0327f6cc2e1cc2775d53c4a2af5e52f7fd8dacbfbfd098e757f19e9',
  'kubectl-1.34.3-darwin-amd64': '657afbd0e653c4ce3af1b5a645a4eaba282cf8eb2bcda7191ff60866e50e4d7f',
  'kubectl-1.34.3-darwin-arm64': 'e51367d2107d605f4edd7c2fb25897b0c0695a7de1a9f9d04cd6c9356b890b14',
  'kubelet-1.34.3-linux-amd64': '0e759f40bbc717c05227ae3994b77786f58f59ffa0137a34958c6b26fa5bcbbd',
  'kubelet-1.34.3-linux-arm64': '765b740e3ad9c590852652a2623424ec60e2dddce2c6280d7f042f56c8c98619',
  'etcd-3.6.5-linux-amd64': '66bad39ed920f6fc15fd74adcb8bfd38ba9a6412f8c7852d09eb11670e88cac3',
  'etcd-3.6.5-linux-arm64': '7010161787077b07de29b15b76825ceacbbcedcb77fe2e6832f509be102cab6b',
  'helm-4.1.3-linux-amd64': '02ce9722d541238f81459938b84cf47df2fdf1187493b4bfb2346754d82a4700',
  'helm-4.1.3-linux-arm64': '5db45e027cc8de4677ec869e5d803fc7631b0bab1c1eb62ac603a62d22359a43',
  'helm-4.1.3-darwin-amd64': '742132e11cc08a81c97f70180cd714ae8376f8c896247a7b14ae1f51838b5a0b',
  'helm-4.1.3-darwin-arm64': '21c02fe2f7e27d08e24a6bf93103f9d2b25aab6f13f91814b2cfabc99b108a5e',
  'kind-0.31.0-linux-amd64': 'eb244cbafcc157dff60cf68693c14c9a75c4e6e6fedaf9cd71c58117cb93e3fa',
  'kind-0.31.0-linux-arm64': '8e1014e87c34901cc422a1445866835d1e666f2a61301c27e722bdeab5a1f7e4',
  'kind-0.31.0-darwin-amd64': 'a8b3cf77b2ad77aec5bf710d1a2589d9117576132af812885cad41e9dede4d4e',
  'kind-0.31.0-darwin-arm64': '88bf554fe9da6311c9f8c2d082613c002911a476f6b5090e9420b35d84e70c5c',
  'crane-0.22.1-linux-amd64': '0ab7a1d6932a213aed964ce97666c3077fe691c8606413674a8b3e0b9ec4cda0',
  'crane-0.22.1-linux-arm64': '898c0cff975f898a33e8c4580bdafb0e7c02c7faa33374e946762f97c4ab7110',
  'crane-0.22.1-darwin-amd64': '6fedd06a648c11335f0e8b9547e4783002c30e9336047fec292942cd518bb799',
  'crane-0.22.1-darwin-arm64': '2231fc8df8806d20d680ff1225db44e095a55dd6ac1ae8eced4faf4b278b78fb',
};

type Release = {
  readonly version: string;
  readonly url: string;
  readonly checksumUrl: string;
  /** The program's path in the file, if the file is a .tar.gz archive. */
  readonly member?: string;
};

export type DownloadContext = {
  readonly platform: string;
  /** As Kubernetes names it, such as `amd64`. */
  readonly architecture: string;
  readonly cache: string;
  readonly hashes: typeof HASHES;
  fetch(url: string): Promise<Pick<Response, 'ok' | 'status' | 'arrayBuffer'>>;
};

/** Returns the path of the program. May run twice at once. */
export async function download(program: string, context: DownloadContext): Promise<string> {
  const { platform, architecture, cache } = context;
  const release = findRelease(program, platform, architecture);
  if (release === null)
    throw new SetupError(
      `No download of ${program} is known for ${platform}/${architecture}. Install ${program} yourself.`,
    );
  const folder = `${program}-${release.version}-${platform}-${architecture}`;
  const path = join(cache, 'downloads', folder, program);
  if (existsSync(path)) return path;
  try {
    const expected = context.hashes[folder] ?? (await fetchChecksum(release, context));
    writeAtomically(path, unpack(await fetchVerified(release, expected, context), release));
    return path;
  } catch (error) {
    throw new SetupError(
      `The download of ${release.url} failed: ${describeCause(error)}. ` +
        `Check the network (HTTPS_PROXY, NODE_EXTRA_CA_CERTS), or install ${program} ${release.version} yourself.`,
    );
  }
}

function findRelease(program: string, os: string, arch: string): Release | null {
  const isClient = ['kubectl', 'helm', 'kind', 'crane'].includes(program);
  const isSupported = os === 'linux' || (os === 'darwin' && isClient);
  if (!isSupported || !['amd64', 'arm64'].includes(arch)) return null;
  if (program.startsWith('kube')) {
    const version = VERSIONS.kubernetes;
    const url = `https://dl.k8s.io/release/v${version}/bin/${os}/${arch}/${program}`;
    return { version, url, checksumUrl: `${url}.sha256` };
  }
  if (program === 'etcd') {
    const version = VERSIONS.etcd;
    const base = `https://github.com/etcd-io/etcd/releases/download/v${version}`;
    const name = `etcd-v${version}-${os}-${arch}`;
    const url = `${base}/${name}.tar.gz`;
    return { version, url, checksumUrl: `${base}/SHA256SUMS`, member: `${name}/etcd` };
  }
  if (program === 'coredns') {
    const version = VERSIONS.coredns;
    const url = `https://github.com/coredns/coredns/releases/download/v${version}/coredns_${version}_${os}_${arch}.tgz`;
    return { version, url, checksumUrl: `${url}.sha256`, member: 'coredns' };
  }
  if (program === 'helm' || program === 'helm3') {
    const version = VERSIONS[program];
    const url = `https://get.helm.sh/helm-v${version}-${os}-${arch}.tar.gz`;
    return { version, url, checksumUrl: `${url}.sha256sum`, member: `${os}-${arch}/helm` };
  }
  if (program === 'kind') {
    const version = VERSIONS.kind;
    const url = `https://github.com/kubernetes-sigs/kind/releases/download/v${version}/kind-${os}-${arch}`;
    return { version, url, checksumUrl: `${url}.sha256sum` };
  }
  if (program === 'crane') {
    const version = VERSIONS.crane;
    const base = `https://github.com/google/go-containerregistry/releases/download/v${version}`;
    const system = `${os === 'linux' ? 'Linux' : 'Darwin'}_${arch === 'amd64' ? 'x86_64' : arch}`;
    const url = `${base}/go-containerregistry_${system}.tar.gz`;
    return { version, url, checksumUrl: `${base}/checksums.txt`, member: 'crane' };
  }
  return null;
}

async function fetchChecksum(release: Release, context: DownloadContext): Promise<string> {
  const checksums = await fetchBytes(release.checksumUrl, context);
  const expected = findChecksum(checksums.toString(), basename(release.url));
  if (expected === null) throw new Error(`${release.checksumUrl} has no checksum for it`);
  return expected;
}

/** Keeps the file in memory, so that a download that is killed leaves nothing on the disk. */
async function fetchVerified(
  release: Release,
  expected: string,
  context: DownloadContext,
): Promise<Buffer> {
  const file = await fetchBytes(release.url, context);
  const actual = createHash('sha256').update(file).digest('hex');
  if (actual !== expected) throw new Error(`its SHA-256 is ${actual}, and should be ${expected}`);
  return file;
}

async function fetchBytes(url: string, context: DownloadContext): Promise<Buffer> {
  const response = await context.fetch(url);
  const body = Buffer.from(await response.arrayBuffer());
  if (!response.ok) throw new Error(`HTTP ${response.status} for ${basename(url)}`);
  return body;
}

/** Kubernetes publishes a bare hash. The others publish the output of `sha256sum`. */
function findChecksum(checksums: string, file: string): string | null {
  const lines = [...checksums.matchAll(/^([0-9a-f]{64})(?: +\*?(\S+))? *$/gm)];
  return lines.find(([, , name = file]) => basename(name) === file)?.[1] ?? null;
}

function unpack(file: Buffer, { member }: Release): Buffer {
  if (member === undefined) return file;
  const options = { input: file, stdio: 'pipe', maxBuffer: Infinity } as const;
  return execFileSync('tar', ['-xzOf', '-', member], options);
}

function writeAtomically(path: string, program: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  const temporary = `${path}.${randomUUID()}`;
  try {
    writeFileSync(temporary, program, { mode: 0o755, flush: true });
    renameSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** The error of `fetch` says only "fetch failed". The innermost cause says why. */
function describeCause(error: unknown): string {
  if (error instanceof AggregateError) return describeCause(error.errors[0]);
  if (!(error instanceof Error)) return String(error);
  return error.cause ? describeCause(error.cause) : error.message.trim().replaceAll('\n', '; ');
}

/** Downloads for this machine. It honours HTTPS_PROXY, NO_PROXY and NODE_EXTRA_CA_CERTS. */
export async function downloadHere(
  program: string,
  architecture: string,
  signal: AbortSignal,
): Promise<string> {
  const { EnvHttpProxyAgent, fetch } = await import('undici');
  const dispatcher = new EnvHttpProxyAgent();
  const caches = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache');
  const context = {
    platform: process.platform,
    architecture,
    cache: process.env['FLEET_CACHE'] || join(caches, 'fleet-reload'),
    hashes: HASHES,
    fetch: (url: string) => fetch(url, { dispatcher, signal }),
  };
  try {
    return await download(program, context);
  } finally {
    await dispatcher.destroy();
  }
}
