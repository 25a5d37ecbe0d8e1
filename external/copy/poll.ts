/**
 * One poll of an ExternalConfig, and the status after it. An ExternalConfig names config on a
 * server outside Kubernetes. Its target is the ConfigMap or Secret that gets the server's content.
 */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import pLimit from 'p-limit';
import type { ExternalConfig } from '../../crds/external-config.ts';
import { API_VERSION, MESSAGE_MAX, timeOf } from '../../crds/kind.ts';
import { dataKey } from '../../crds/names.ts';
import type { InTurn } from '../../lib/http/http-client.ts';
import { type Kube, pathOf } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { cut } from '../../lib/text/cut.ts';
import { firstLine } from '../../lib/text/one-line.ts';
import { PROTECT_LABEL, SECRETS_ADVICE } from '../../lib/workloads/pod-marks.ts';
import {
  type ReadDependencies,
  readServer,
  UNEXPECTED_NOT_MODIFIED,
} from '../client/read-server.ts';
import { type Content, type Refused, refused, refuseIfTooLarge } from '../presets/preset.ts';
import { openServer } from '../presets/table.ts';
import { isTargetOf, type Target, targetOf, toStoredData, writeTarget } from './write-target.ts';

export type PollDependencies = ReadDependencies & {
  readonly kube: Pick<Kube, 'get' | 'list' | 'create' | 'replace'>;
  /** A write keeps the whole old object in memory, so few may run at once. Default: no limit. */
  readonly inWriteSlot?: InTurn;
};

/**
 * The state after a successful poll. The next poll asks only for changes, unless the ConfigMap or
 * the spec has changed.
 */
export type LastPoll = {
  /** Undefined: there is no ConfigMap yet. */
  readonly resourceVersion: string | undefined;
  readonly generation: number | undefined;
  /**
   * The server's marker for the last content, such as an ETag. Null: the next poll reads the whole
   * content.
   */
  readonly since: string | null;
  /** For a server with sessions: the {@link digestCopy} of the session's last content. */
  readonly copyDigest?: string | undefined;
};

/** `content` is null if the server has no change. */
export type Copied = {
  readonly kind: 'copied';
  readonly lastPoll: LastPoll;
  readonly content: Content | null;
  readonly isWritten: boolean;
  /** The server asks for this pause before the next request. */
  readonly restMs: number;
};

/**
 * The next poll must follow at once: the content is not read yet, or another writer changed the
 * target first.
 */
type Again = { readonly kind: 'again'; readonly lastPoll: LastPoll };

/** Asks the server once, and writes the ConfigMap or Secret if the content has changed. */
export async function poll(
  config: ExternalConfig,
  lastPoll: LastPoll | null,
  dependencies: PollDependencies,
  signal: AbortSignal,
): Promise<Copied | Again | Refused> {
  try {
    return await copyOnce(config, lastPoll, dependencies, signal);
  } catch (error) {
    const result = explainKubeError(error, config);
    return result.kind === 'refused' ? { ...result, isBeforeRequest: true } : result;
  }
}

/** Throws a KubeError if the API server refuses a read before the request to the server. */
async function copyOnce(
  config: ExternalConfig,
  lastPoll: LastPoll | null,
  dependencies: PollDependencies,
  signal: AbortSignal,
): Promise<Copied | Again | Refused> {
  const { label: targetName, path } = targetOf(config);
  const { name, namespace, generation } = config.metadata;
  const target = await readTargetVersion(path, config, dependencies.kube);
  const advice = 'delete it, or name another one in spec.to';
  if (target?.isOwned === false)
    return refused(
      'TargetTaken',
      `${targetName} already exists, and ${name} did not create it: ${advice}`,
    );
  const versions = { resourceVersion: target?.resourceVersion, generation };
  const server = openServer(config.spec.from);
  const copyDigest =
    server.hasSession && (await readCopyDigest(config, versions, dependencies.kube));
  // A session outlasts a change that leaves the copy as it is, such as a new label.
  const isSameCopy = copyDigest !== undefined && copyDigest === lastPoll?.copyDigest;
  const lastSince = isSameCopy ? lastPoll.since : validSince(lastPoll, versions);
  const response = await readServer(server, lastSince, namespace, dependencies, signal);
  if (response.kind === 'refused') return response;
  // `news`: the server has sent no content yet, and the next request reads it.
  if (response.kind === 'news')
    return { kind: 'again', lastPoll: { ...versions, since: response.since } };
  const { restMs = 0 } = response;
  if (response.kind === 'same') {
    const since = response.since ?? lastSince;
    if (since === null || target === null) return UNEXPECTED_NOT_MODIFIED;
    return {
      kind: 'copied',
      lastPoll: { ...versions, since, ...(copyDigest && { copyDigest }) },
      content: null,
      isWritten: false,
      restMs,
    };
  }
  const fault = refuseInvalidData(response.content.data);
  if (fault !== null) return fault;
  const content = withSafeLabels(response.content, config);
  const inWriteSlot: InTurn = dependencies.inWriteSlot ?? pLimit(1);
  const written = await inWriteSlot(async () => {
    const before = await dependencies.kube.get<Target>(path);
    // Do not write if the target changed during the request. Another replica may have written newer
    // content.
    return before?.metadata.resourceVersion === target?.resourceVersion
      ? await writeTarget(dependencies.kube, config, before, content)
      : pollAgain(config);
  }).catch((error: unknown) => explainKubeError(error, config));
  if ('kind' in written) return written;
  const { resourceVersion, isWritten } = written;
  const session = server.hasSession && {
    copyDigest: digestCopy(config, { data: toStoredData(config, content.data) }),
  };
  return {
    kind: 'copied',
    lastPoll: { resourceVersion, generation, since: response.since, ...session },
    content,
    isWritten,
    restMs,
  };
}

/** The marker of the last poll. Null if the target or the spec has changed since. */
function validSince(lastPoll: LastPoll | null, current: Omit<LastPoll, 'since'>): string | null {
  if (lastPoll === null) return null;
  const isSameTarget = lastPoll.resourceVersion === current.resourceVersion;
  const isSameSpec = lastPoll.generation === current.generation;
  return isSameTarget && isSameSpec ? lastPoll.since : null;
}

/** Undefined if the target does not exist, or has changed again. */
async function readCopyDigest(
  config: ExternalConfig,
  { resourceVersion }: Pick<LastPoll, 'resourceVersion'>,
  kube: PollDependencies['kube'],
): Promise<string | undefined> {
  const target = await kube.get<Target>(targetOf(config).path);
  if (target === null || target.metadata.resourceVersion !== resourceVersion) return undefined;
  return digestCopy(config, target);
}

/** Identifies the content of a target, together with its server. */
function digestCopy(
  { spec: { from, to } }: ExternalConfig,
  { data, binaryData }: Pick<Target, 'data' | 'binaryData'>,
): string {
  return hash('sha256', JSON.stringify({ from, to, data, binaryData }));
}

/** The content, with a version and an author that may be shown in the status. */
function withSafeLabels(
  { data, version, changedBy, isEtag }: Content,
  config: ExternalConfig,
): Content {
  // An ETag may be a digest of the Secret. Anybody who can read the status could test passwords
  // against it.
  const mayShowVersion = !isEtag || config.spec.to.secret === undefined;
  return {
    data,
    version: mayShowVersion ? sanitize(version) : null,
    changedBy: sanitize(changedBy),
  };
}

/** Throws any other error again. */
function explainKubeError(error: unknown, config: ExternalConfig): Again | Refused {
  if (!(error instanceof KubeError)) throw error;
  const { label: targetName, isSecret } = targetOf(config);
  const { name } = config.metadata;
  // Another client has just written or deleted the target.
  if (error.status === 409 || error.status === 404) return pollAgain(config);
  // The API server's own message is never shown, because it may quote the content of the object.
  if (error.reason === 'Forbidden') {
    const advice = isSecret
      ? SECRETS_ADVICE
      : `that needs the label ${PROTECT_LABEL} on the namespace, and room in its quota`;
    return refused('NotWritten', `permission is missing for ${targetName}: ${advice}`);
  }
  return refused(
    'NotWritten',
    `the API server answered ${error.reason} for what ${name} reads and writes: ${targetName} stays as it is`,
  );
}

/**
 * Returns null if the target does not exist. Only two fields are kept: a thousand polls may wait,
 * and metadata may take megabytes.
 */
async function readTargetVersion(
  path: string,
  config: ExternalConfig,
  kube: PollDependencies['kube'],
) {
  const target = await kube.get<Pick<Target, 'metadata'>>(path, { metadataOnly: true });
  return (
    target && {
      resourceVersion: target.metadata.resourceVersion,
      isOwned: isTargetOf(config, target),
    }
  );
}

/** Without `since`, the next poll reads the whole content. */
function pollAgain({ metadata: { generation } }: ExternalConfig): Again {
  return { kind: 'again', lastPoll: { resourceVersion: undefined, generation, since: null } };
}

const MAX_LABEL_LENGTH = 120;

/** Text from a server reaches terminals and logs, so only a short first line is kept. */
function sanitize(text: string | null): string | null {
  return firstLine(text ?? '', MAX_LABEL_LENGTH) || null;
}

const Key = dataKey('a key');

function refuseInvalidData(data: Content['data']): Refused | null {
  const keys = Object.keys(data);
  const bytes = keys.reduce((sum, key) => sum + key.length + Buffer.byteLength(data[key] ?? ''), 0);
  const invalidKey = keys.find((key) => !Key.safeParse(key).success);
  if (keys.length === 0) return refused('Empty', 'the server has no keys there');
  if (invalidKey === undefined) return refuseIfTooLarge(bytes);
  const quotedKey = JSON.stringify(invalidKey.slice(0, 60));
  return refused(
    'Unreadable',
    `${quotedKey} cannot be a key of a ConfigMap or Secret: letters, digits, -, _ and . can`,
  );
}

export const EXTERNAL_CONFIGS = { apiVersion: API_VERSION, plural: 'externalconfigs' };

export function configAt(namespace: string, name: string, subresource?: 'status'): string {
  return pathOf(EXTERNAL_CONFIGS, { namespace, name, subresource });
}

/** Returns the merge patch for the status after a poll, or null if the status stays the same. */
export function statusAfter(
  config: ExternalConfig,
  result: Copied | Refused,
  now: number,
): object | null {
  const before: Readonly<Record<string, unknown>> = config.status ?? {};
  const last = config.status?.conditions?.find(({ type }) => type === 'Ready');
  const status = result.kind === 'copied' ? 'True' : 'False';
  const ready = {
    type: 'Ready',
    status,
    observedGeneration: config.metadata.generation,
    lastTransitionTime: last?.status === status ? last.lastTransitionTime : timeOf(now),
    reason: result.kind === 'copied' ? 'Copied' : result.reason,
    message: cut(
      result.kind === 'copied'
        ? `${targetOf(config).label} is in sync with the server`
        : result.message,
      MESSAGE_MAX,
    ),
  };
  const patch = {
    // kstatus reads only this one, and not that of the condition.
    observedGeneration: ready.observedGeneration,
    conditions: [ready],
    ...(result.kind === 'copied' && contentStatus(result, now)),
  };
  const hasChanged = Object.entries(patch).some(
    ([field, value]) => !isDeepStrictEqual(value, before[field] ?? null),
  );
  return hasChanged ? patch : null;
}

function contentStatus({ content, isWritten }: Copied, now: number) {
  if (content === null) return {};
  return {
    version: content.version,
    changedBy: content.changedBy,
    ...(isWritten && { lastChangeTime: timeOf(now) }),
  };
}
