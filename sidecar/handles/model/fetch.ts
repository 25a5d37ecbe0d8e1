/**
 * Downloads the files of an ML model over HTTPS, into a volume that the model server reads. Each
 * file is checked against its sha256.
 */

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { FIXED_LOGINS, loginKeys, signingKeys } from '../../../crds/access.ts';
import { authorization, signS3Request } from '../../../lib/http/auth-headers.ts';
import { errorSummary, seconds } from '../../../lib/text/one-line.ts';
import { Problem } from '../../../lib/text/problem.ts';
import {
  eachName,
  type Folder,
  inParentFolder,
  isFolder,
  makeFolders,
  open,
  openFolder,
  openSubfolder,
  pathIn,
  remove,
  removeAll,
  withVolumeErrors,
  writePiece,
} from '../../files/folder.ts';
import {
  type Fields,
  integer,
  list,
  object,
  oneOf,
  readAuth,
  readKeyReference,
  string,
} from '../frame-fields.ts';
import type { HandleContext } from '../kind.ts';
import { readMountedKeys } from '../mounted-login.ts';
import { idOf, isVersionOf, type Model, type ModelFile } from './pointer.ts';

export type FetchSpec = ReturnType<typeof readFetch>;

/** Parses `handle.model.fetch` of a frame. */
export function readFetch(fields: Fields) {
  const bucket = fields['bucket'] == null ? null : object(fields['bucket'], 'bucket');
  const auth = readAuth(fields['auth']);
  return {
    /** The name of the pod's volume, for messages. */
    volume: string(fields['volume'], 'volume', 63),
    /** The hosts that files may come from, including the targets of redirects. */
    hosts: list(fields['hosts'], 'hosts', 64).map((host) => string(host, 'host', 253)),
    /** The maximum size of one version, in bytes. */
    most: integer(fields['most'], 'most', 1, Number.MAX_SAFE_INTEGER),
    ca: readKeyReference(fields['ca'], 'ca'),
    auth: auth && { type: oneOf(auth.type, 'type', FIXED_LOGINS), secret: auth.secret },
    /** If set, requests are signed for an S3 bucket with the keys in this Secret. */
    bucket: bucket && {
      region: string(bucket['region'], 'region', 64),
      secret: string(bucket['secret'], 'secret', 253),
    },
  };
}

/** `throwIfStopped` throws after the timeout, or if the work was cancelled. */
type FetchContext = Pick<HandleContext, 'models' | 'logins' | 'signal'> & {
  readonly throwIfStopped: () => void;
};

/**
 * The sidecar's folder in the volume. It has partial downloads, and each complete file under its
 * sha256. The folder of a version has hard links to these files, so versions share equal files.
 */
const STORE = '.fleet-reload';
const MAX_REDIRECTS = 5;
const RETRY_DELAY_MS = 500;
const IDLE_TIMEOUT_MS = 30_000;
/** A download fails after this many tries in a row that received no bytes. */
const MAX_FAILURES = 3;
/**
 * A partial download is deleted after this long without a write. Until then a retry may resume it,
 * or another pod may be writing it.
 */
const ABANDONED_AFTER_MS = 60 * 60_000;

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDWR } = fs.constants;

/**
 * Downloads the files of a version into the volume, and returns their size in bytes. Earlier
 * downloads are reused or resumed. Nothing is written outside the volume, even if the app has
 * created symlinks in it.
 */
export async function fetchModel(
  model: Model,
  spec: FetchSpec,
  context: FetchContext,
): Promise<number> {
  const { volume, most: maxBytes } = spec;
  using root = diskOperation(volume, () => openFolder(context.models));
  diskOperation(volume, () => makeFolders(root, [STORE]));
  using store = diskOperation(volume, () => openSubfolder(root, STORE));
  let bytesLeft = maxBytes;
  for (const file of model.files) {
    const stored = fs.lstatSync(pathIn(store, file.sha256), { throwIfNoEntry: false });
    const bytes = stored?.isFile()
      ? stored.size
      : await download(file, store, { ...spec, most: bytesLeft }, context);
    bytesLeft -= bytes;
    if (bytesLeft < 0)
      throw new Error(`the files have more than ${maxBytes} bytes (handle.model.fetch.maxSize)`);
    diskOperation(volume, () => link(root, store, `${idOf(model)}/${file.path}`, file.sha256));
  }
  return maxBytes - bytesLeft;
}

/**
 * Deletes the downloaded versions that are not in `keep`, and abandoned downloads. Folders that the
 * sidecar did not create stay.
 */
export function deleteUnusedModels(
  name: string,
  keep: readonly string[],
  { models }: Pick<FetchContext, 'models'>,
): void {
  using root = openFolder(models);
  if (!isFolder(root, STORE)) return;
  using store = openSubfolder(root, STORE);
  const names: string[] = [];
  eachName(store, (each) => names.push(each));
  for (const id of names.filter((each) => isVersionOf(name, each) && !keep.includes(each))) {
    removeAll(root, id);
    remove(store, id);
  }
  // A file that no version uses has only one link left.
  for (const sha256 of names.filter((each) => /^[0-9a-f]{64}$/.test(each)))
    if (fs.lstatSync(pathIn(store, sha256)).nlink === 1) remove(store, sha256);
  for (const part of names.filter((each) => each.endsWith('.part'))) {
    const stats = fs.lstatSync(pathIn(store, part), { throwIfNoEntry: false });
    if (stats?.isFile() && Date.now() - stats.mtimeMs > ABANDONED_AFTER_MS) remove(store, part);
  }
}

/** Creates a hard link at `path` to the stored file with this sha256. */
function link(root: Folder, store: Folder, path: string, sha256: string): void {
  const folders = path.split('/').slice(0, -1);
  const [id = ''] = folders;
  // This marker file records that the sidecar created the version's folder, and may delete it.
  if (!isFolder(root, id))
    fs.closeSync(fs.openSync(pathIn(store, id), O_RDWR | O_CREAT | O_NOFOLLOW, 0o600));
  makeFolders(root, folders);
  inParentFolder(root, path, (folder, name) => {
    const existing = fs.lstatSync(pathIn(folder, name), { throwIfNoEntry: false });
    const isLinked = existing?.ino === fs.lstatSync(pathIn(store, sha256)).ino;
    if (isLinked) return;
    remove(folder, name);
    fs.linkSync(pathIn(store, sha256), pathIn(folder, name));
  });
}

/**
 * Only a complete file gets its sha256 as its name. After a broken connection, the download resumes
 * at the last byte.
 */
async function download(
  file: ModelFile,
  store: Folder,
  spec: FetchSpec,
  context: FetchContext,
): Promise<number> {
  const part = `${file.sha256}.part`;
  using opened = diskOperation(spec.volume, () =>
    open(pathIn(store, part), O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK, 0o644),
  );
  const partial = await resumeDownload(opened.fd);
  let failures = 0;
  while (!(await receive(file, partial, spec, context))) {
    context.throwIfStopped();
    failures = partial.hasProgressed ? 0 : failures + 1;
    if (failures >= MAX_FAILURES)
      throw new Error(`${file.path} could not be fetched: ${partial.message}`);
    await sleep(RETRY_DELAY_MS);
  }
  const actual = partial.hash.digest('hex');
  if (actual !== file.sha256) {
    remove(store, part);
    throw new Error(
      `${file.path} has the sha256 ${actual} in place of ${file.sha256}: it was discarded`,
    );
  }
  diskOperation(spec.volume, () => {
    fs.fsyncSync(opened.fd);
    fs.renameSync(pathIn(store, part), pathIn(store, file.sha256));
  });
  return partial.bytes;
}

/**
 * A partial file and its digest so far. `hasProgressed`: the last try received bytes. `message`:
 * the error of the last try.
 */
type Download = Awaited<ReturnType<typeof resumeDownload>>;

async function resumeDownload(fd: number) {
  const partial = { fd, hash: createHash('sha256'), bytes: 0, hasProgressed: false, message: '' };
  const piece = Buffer.allocUnsafe(64 * 1024);
  const read = () => fs.readSync(fd, piece, 0, piece.length, partial.bytes);
  for (let length = read(); length > 0; length = read()) {
    partial.hash.update(piece.subarray(0, length));
    partial.bytes += length;
    // Hashing gigabytes takes time. Yield, so that the sidecar can answer the operator.
    if (partial.bytes % (16 * 1024 * 1024) === 0) await sleep(0);
  }
  return partial;
}

function restartDownload(partial: Download): void {
  fs.ftruncateSync(partial.fd);
  partial.hash = createHash('sha256');
  partial.bytes = 0;
}

/**
 * Returns true if the file is complete, and false if the connection failed. Throws PermanentError
 * if a retry cannot help.
 */
async function receive(
  file: ModelFile,
  partial: Download,
  spec: FetchSpec,
  context: FetchContext,
): Promise<boolean> {
  partial.hasProgressed = false;
  let response: IncomingMessage | undefined;
  try {
    // Messages show only the host, because the query may contain a signature.
    const url = new URL(file.uri);
    response = await requestFile(url, partial.bytes, spec, context);
    const { statusCode = 0, headers } = response;
    // 416 Range Not Satisfiable: the server has no bytes beyond ours. Either the file is complete,
    // or it has changed on the server. The caller's digest check shows which.
    if (statusCode === 416 && partial.bytes > 0) return true;
    if (statusCode !== 200 && statusCode !== 206) throw statusError(statusCode, url, file);
    const isContinued =
      statusCode === 206 && headers['content-range']?.startsWith(`bytes ${partial.bytes}-`);
    if (!isContinued) diskOperation(spec.volume, () => restartDownload(partial));
    const expected =
      headers['content-length'] === undefined
        ? null
        : partial.bytes + Number(headers['content-length']);
    const tooLarge = () =>
      new PermanentError(
        `${file.path} is larger than the ${spec.most} bytes that are left of handle.model.fetch.maxSize`,
      );
    if (expected !== null && expected > spec.most) throw tooLarge();
    for await (const piece of response as AsyncIterable<Buffer>) {
      context.throwIfStopped();
      if (partial.bytes + piece.length > spec.most) throw tooLarge();
      diskOperation(spec.volume, () => writePiece(partial.fd, piece));
      partial.hash.update(piece);
      partial.bytes += piece.length;
      partial.hasProgressed = true;
    }
    return expected === null || partial.bytes === expected;
  } catch (error) {
    if (error instanceof PermanentError) throw error;
    context.throwIfStopped();
    partial.message = errorSummary(error);
    return false;
  } finally {
    response?.destroy();
  }
}

function statusError(statusCode: number, url: URL, file: ModelFile): Error {
  const message = `${url.host} answered ${statusCode}`;
  // These codes mean that the host is overloaded or unhealthy, so a retry may help.
  const isTemporary = statusCode >= 500 || statusCode === 408 || statusCode === 429;
  if (isTemporary) return new Error(message);
  return new PermanentError(`${file.path} could not be downloaded: ${message}`);
}

/** An error that a retry cannot fix. */
class PermanentError extends Error {}

/** Runs a file operation. A disk error is permanent, so the download is not retried. */
function diskOperation<T>(volume: string, work: () => T): T {
  try {
    return withVolumeErrors(volume, work);
  } catch (error) {
    throw new PermanentError(errorSummary(error), { cause: error });
  }
}

/**
 * Follows redirects only to HTTPS, and only to the policy's hosts. Only the first host gets the
 * login.
 */
async function requestFile(
  firstUrl: URL,
  offset: number,
  spec: FetchSpec,
  { logins, signal }: FetchContext,
): Promise<IncomingMessage> {
  const { hosts, ca, auth, bucket } = spec;
  const readValues = (keys: Parameters<typeof readMountedKeys>[1]) => {
    const mounted = readMountedKeys(logins, keys);
    if (mounted instanceof Problem) throw new PermanentError(mounted.message);
    return mounted.values;
  };
  const certificates = ca === null ? {} : { ca: readValues([ca]) as string[] };
  const login =
    auth === null ? {} : { Authorization: authorization(auth.type, readValues(loginKeys(auth))) };
  // Each request gets a new signature: a presigned URL could expire during a long download.
  const signature =
    bucket === null
      ? {}
      : signS3Request(firstUrl, bucket.region, readValues(signingKeys(bucket.secret)), new Date());
  let url = firstUrl;
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    if (url.protocol !== 'https:')
      throw new PermanentError(
        `${firstUrl.host} leads to ${url.protocol}//${url.host}, and only HTTPS is followed`,
      );
    if (!hosts.includes(url.hostname))
      throw new PermanentError(`${url.hostname} is not one of handle.model.fetch.hosts`);
    const headers = {
      'Accept-Encoding': 'identity',
      ...(offset > 0 && { Range: `bytes=${offset}-` }),
      ...(url.host === firstUrl.host && { ...login, ...signature }),
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { ...certificates, headers, signal, agent: false, timeout: IDLE_TIMEOUT_MS };
      const request = https.get(url, options, resolve).on('error', reject);
      request.on('timeout', () =>
        request.destroy(new Error(`no data received for ${seconds(IDLE_TIMEOUT_MS)}`)),
      );
    });
    const { statusCode = 0, headers: responseHeaders } = response;
    if (statusCode < 300 || statusCode >= 400 || responseHeaders.location === undefined)
      return response;
    response.destroy();
    url = new URL(responseHeaders.location, url);
  }
  throw new PermanentError(`${firstUrl.host} redirects more than ${MAX_REDIRECTS} times`);
}
