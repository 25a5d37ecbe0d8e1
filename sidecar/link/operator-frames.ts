/**
 * Validates the JSON frames that the operator sends to the sidecar: `assign` (the revision to run),
 * `question` (an HTTP check of the app, for a gate), and `ca` (the CA of the operator's next
 * certificate), among others. Also builds `hello`, the sidecar's first frame.
 */

import { hash } from 'node:crypto';
import {
  type Assign,
  type Check,
  contentOf,
  type Epoch,
  type FileEntry,
  type FromOperator,
  type GateQuestion,
  type Handle,
  type Hello,
  MAX_LIST_BYTES,
  MAX_PROBE_TIMEOUT_MS,
  MAX_PROBES,
  MAX_PROBES_LENGTH,
  MAX_REVISION_BYTES,
  MAX_REVISION_FILES,
  MAX_SEEN_CONTENTS,
  MAX_TEXT_BYTES,
  PROTOCOL_VERSION,
  type ProbeRequest,
  pickRefusal,
  type SeenSource,
  type Try,
  type Verify,
} from '../../lib/protocol/protocol.ts';
import { MAX_READ_WATCH_MS } from '../../lib/protocol/reads.ts';
import { parseJson, pickFields } from '../../lib/text/json.ts';
import {
  type Fields,
  integer,
  list,
  object,
  PLAIN_HTTP,
  path,
  readAccess,
  readKeyReference,
  readPodCommand,
  sourcePath,
  string,
} from '../handles/frame-fields.ts';
import { readHandle } from '../handles/index.ts';
import { type Journal, revisionsIn } from '../state/journal.ts';

/**
 * Parses a text frame of the operator. Returns null for an unknown type. Throws if it is malformed:
 * the message goes into the close frame. Keys are validated later, when files are staged. So an
 * invalid key causes a refusal, and does not close the stream.
 */
export function parseOperatorFrame(text: string): FromOperator | null {
  if (text.length > MAX_TEXT_BYTES)
    throw new Error(`a text frame of more than ${MAX_TEXT_BYTES} bytes`);
  const frame = object(requireJson(text), 'frame');
  switch (frame['type']) {
    case 'assign':
      return readAssign(frame);
    case 'question':
      return readQuestion(frame);
    case 'run':
      return { type: 'run', ...readPodCommand(frame), ...readIdAndTimeout(frame) };
    case 'check':
      return readCheck(frame);
    case 'seen':
      return { type: 'seen', sources: list(frame['sources'], 'sources', 64).map(readSeenSource) };
    case 'ca':
      return { type: 'ca', pem: string(frame['pem'], 'pem', MAX_TEXT_BYTES) };
  }
  return null;
}

function requireJson(text: string): unknown {
  const json = parseJson(text);
  if (json === undefined) throw new Error('a text frame that is not valid JSON');
  return json;
}

function readAssign(frame: Fields): Assign {
  const content = string(frame['content'], 'content', 128);
  // A long list of files is sent separately: see `createFileListReceiver`.
  const files = frame['list'] === undefined ? readFiles(frame['files'], content) : [];
  return {
    type: 'assign',
    epoch: readEpoch(frame['epoch']),
    revision: string(frame['revision'], 'revision', 253),
    content,
    attempt: string(frame['attempt'], 'attempt', 64),
    sources: list(frame['sources'], 'sources', 64).map(sourcePath),
    files,
    ...(frame['list'] !== undefined && { list: readListReference(object(frame['list'], 'list')) }),
    ...(frame['enclosed'] !== undefined && {
      enclosed: readEnclosed(object(frame['enclosed'], 'enclosed')),
    }),
    handle: readHandleAndVerify(object(frame['handle'], 'handle')),
    timeoutMs: integer(frame['timeoutMs'], 'timeoutMs', 1, 24 * 3600 * 1000),
    ...(frame['openRequestMs'] !== undefined && {
      openRequestMs: integer(frame['openRequestMs'], 'openRequestMs', 1, 24 * 3600 * 1000),
    }),
    containerId: readContainerId(frame),
    appRuns: frame['appRuns'] !== false,
    ...(frame['isYetToBeReady'] === true && { isYetToBeReady: true }),
    ...(frame['isGoingBack'] === true && { isGoingBack: true }),
    ...readProbes(frame['probes']),
    ...(frame['watchReadsMs'] !== undefined && {
      watchReadsMs: integer(frame['watchReadsMs'], 'watchReadsMs', 0, MAX_READ_WATCH_MS),
    }),
  };
}

/** If a newer operator sends an unknown kind, no probe is repeated, and the kubelet decides. */
function readProbes(value: unknown): Pick<Assign, 'probes'> {
  if (value === undefined) return {};
  const probes = list(value, 'probes', MAX_PROBES).map(readProbe);
  return probes.every((probe) => probe !== null) ? { probes } : {};
}

function readProbe(value: unknown): ProbeRequest | null {
  const fields = object(value, 'probe');
  const kind = (['tcp', 'http', 'https', 'grpc', 'exec'] as const).find(
    (it) => it === fields['kind'],
  );
  if (kind === undefined) return null;
  const timeoutMs = integer(fields['timeoutMs'], 'timeoutMs', 1, MAX_PROBE_TIMEOUT_MS);
  if (kind === 'exec')
    return { kind, timeoutMs, sidecar: string(fields['sidecar'], 'sidecar', MAX_PROBES_LENGTH) };
  const port = integer(fields['port'], 'port', 1, 65535);
  if (kind === 'tcp') return { kind, port, timeoutMs };
  if (kind === 'grpc')
    return {
      kind,
      port,
      timeoutMs,
      service: string(fields['service'], 'service', MAX_PROBES_LENGTH),
    };
  const headers = list(fields['headers'], 'headers', MAX_PROBES_LENGTH)
    .map((header) => object(header, 'header'))
    .map((header) => ({
      name: string(header['name'], 'name', MAX_PROBES_LENGTH),
      value: string(header['value'], 'value', MAX_PROBES_LENGTH),
    }));
  return { kind, port, timeoutMs, path: path(fields['path']), headers };
}

function readCheck(frame: Fields): Check {
  return {
    type: 'check',
    digest: string(frame['digest'], 'digest', 64),
    handle: readHandleAndVerify(object(frame['handle'], 'handle')),
    containerId: readContainerId(frame),
    graceMs: integer(frame['graceMs'], 'graceMs', 0, 24 * 3600 * 1000),
    ...(frame['startLeftMs'] !== undefined && {
      startLeftMs: integer(
        frame['startLeftMs'],
        'startLeftMs',
        -MAX_READ_WATCH_MS,
        MAX_READ_WATCH_MS,
      ),
    }),
  };
}

function readSeenSource(value: unknown): SeenSource {
  const fields = object(value, 'source');
  const contents = list(fields['contents'], 'contents', MAX_SEEN_CONTENTS)
    .map((content) => object(content, 'content'))
    .map((content) => ({
      digest: string(content['digest'], 'digest', 64),
      hasPassed: content['hasPassed'] === true,
    }));
  return { source: sourcePath(fields['source']), contents };
}

function readContainerId({ containerId }: Fields): string | null {
  return containerId === null ? null : string(containerId, 'containerId', 256);
}

function readFiles(value: unknown, content: string): readonly FileEntry[] {
  const files = list(value, 'files', MAX_REVISION_FILES).map(readFileEntry);
  if (contentOf(files) !== content) throw new Error('content is not that of the files');
  return files;
}

function readListReference(fields: Fields): NonNullable<Assign['list']> {
  return {
    sha256: readDigest(fields),
    bytes: integer(fields['bytes'], 'bytes', 1, MAX_LIST_BYTES),
  };
}

function readDigest(fields: Fields): string {
  const sha256 = string(fields['sha256'], 'sha256', 64);
  if (!/^[0-9a-f]{64}$/.test(sha256)) throw new Error('sha256 is not 64 hex digits');
  return sha256;
}

function readQuestion(frame: Fields): GateQuestion {
  return {
    type: 'question',
    ...readIdAndTimeout(frame),
    port: integer(frame['port'], 'port', 1, 65535),
    path: path(frame['path']),
    access: readAccess(frame).access ?? PLAIN_HTTP,
  };
}

function readIdAndTimeout(frame: Fields): Pick<GateQuestion, 'id' | 'timeoutMs'> {
  return {
    id: integer(frame['id'], 'id', 0, Number.MAX_SAFE_INTEGER),
    timeoutMs: integer(frame['timeoutMs'], 'timeoutMs', 1, 60_000),
  };
}

function readFileEntry(value: unknown): FileEntry {
  const fields = object(value, 'file');
  return {
    source: sourcePath(fields['source']),
    key: string(fields['key'], 'key', 1024),
    sha256: readDigest(fields),
    bytes: integer(fields['bytes'], 'bytes', 0, MAX_REVISION_BYTES),
    mode: integer(fields['mode'], 'mode', 0, 0o777),
  };
}

/**
 * Parses file contents that came inside the frame, as base64 by sha256. The digests are checked
 * later, when the files are written.
 */
function readEnclosed(fields: Fields): Assign['enclosed'] {
  return Object.fromEntries(
    Object.entries(fields).map(([sha256, bytes]) => [
      sha256,
      string(bytes, 'enclosed', MAX_TEXT_BYTES),
    ]),
  );
}

/**
 * A newer operator may send a kind of `verify` that this sidecar does not know. The handle then
 * gets the kind `unknown`, so the stream stays open, and the assignment is refused with the advice
 * to restart the pod.
 */
function readHandleAndVerify(fields: Fields): Handle {
  const verify = fields['verify'] === null ? null : readVerify(object(fields['verify'], 'verify'));
  return verify === 'unknown' ? { kind: verify, verify: null } : readHandle(fields, verify);
}

function readVerify(fields: Fields): Verify | 'unknown' {
  switch (fields['kind']) {
    case 'workers':
      return { kind: 'workers' };
    case 'http': {
      const { equals } = fields;
      return {
        kind: 'http',
        port: integer(fields['port'], 'port', 1, 65535),
        path: path(fields['path']),
        jsonPath: fields['jsonPath'] === null ? null : string(fields['jsonPath'], 'jsonPath', 1024),
        equals: equals === 'Revision' ? equals : readKeyReference(equals, 'equals'),
        ...readAccess(fields),
      };
    }
  }
  return 'unknown';
}

function readEpoch(value: unknown): Epoch {
  const [transitions, sequence] = list(value, 'epoch', 2);
  return [
    integer(transitions, 'epoch', 0, Number.MAX_SAFE_INTEGER),
    integer(sequence, 'epoch', 0, Number.MAX_SAFE_INTEGER),
  ];
}

type PendingList = {
  readonly assign: Assign;
  readonly list: NonNullable<Assign['list']>;
  readonly pieces: Uint8Array[];
  rest: number;
};

/**
 * Completes assignments whose list of files is too long for one frame. Such an assignment has only
 * the size and the digest of the list. The sidecar requests the list, and the operator sends it in
 * binary frames.
 */
export function createFileListReceiver(
  journal: () => Journal,
  requestList: (assign: Assign) => void,
) {
  let pending: PendingList | null = null;
  return {
    /**
     * Returns the assignment with its files if they are known. Otherwise it requests the list, and
     * returns null.
     */
    complete: (assign: Assign): Assign | null => {
      const { list } = assign;
      pending = null;
      if (list === undefined) return assign;
      const known = revisionsIn(journal()).find(({ content }) => content === assign.content);
      if (known !== undefined) return { ...assign, files: known.files };
      pending = { assign, list, pieces: [], rest: list.bytes };
      requestList(assign);
      return null;
    },
    isWaiting: () => pending !== null,
    /**
     * Adds a piece of the list. Returns null until the list is complete. Throws if its digest is
     * wrong.
     */
    take: (piece: Uint8Array): Assign | null => {
      if (pending === null) return null;
      const { assign, list, pieces } = pending;
      pieces.push(piece);
      pending.rest -= piece.length;
      if (pending.rest > 0) return null;
      pending = null;
      const bytes = Buffer.concat(pieces);
      if (hash('sha256', bytes) !== list.sha256)
        throw new Error('the list of files is not the one that was announced');
      return { ...assign, files: readFiles(requireJson(bytes.toString('utf8')), assign.content) };
    },
    /** Forgets a partial list after the link was lost. The operator sends the assignment again. */
    drop: () => {
      pending = null;
    },
  };
}

const VERSION = '0.2.0';

/**
 * Builds the sidecar's first frame. It reports the journal (the persistent state), so that a new
 * leader learns what this pod runs. `now` is monotonic, in ms. `storedCaDigest` is the sha256 of
 * the last CA certificate that the operator sent, or null. The operator need not send that CA
 * again.
 */
export function buildHello(journal: Journal, now: number, storedCaDigest: string | null): Hello {
  const { epoch, good: lastGood, unsure, refused, booted, try: currentTry } = journal;
  // `unsure`: the app may not run the last good files, so the sidecar reports none.
  const running = unsure ? null : lastGood;
  const msSince = (at: number) => Math.max(0, now - at);
  const idOf = (it: Try): Try => pickFields(it, ['content', 'revision', 'attempt']);
  return {
    type: 'hello',
    protocol: PROTOCOL_VERSION,
    sidecar: VERSION,
    epoch,
    running: running && {
      ...pickFields(running, ['content', 'revision', 'proof']),
      agoMs: msSince(running.at),
    },
    refused: refused && {
      ...idOf(refused),
      agoMs: msSince(refused.at),
      ...pickRefusal(refused),
    },
    // The step `leave` undoes a try that a newer assignment has replaced. Such a try is not
    // reported.
    trying: currentTry === null || currentTry.step === 'leave' ? null : idOf(currentTry.assign),
    booted,
    trusts: storedCaDigest,
  };
}
