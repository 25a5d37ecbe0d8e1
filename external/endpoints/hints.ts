/**
 * The endpoint for webhooks. A webhook is only a hint that the server of an ExternalConfig has
 * changed, and starts a poll. If the ExternalConfig sets `contains`, only a body with that text
 * starts a poll.
 */

import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { unescape } from 'node:querystring';
import type { ExternalConfig } from '../../crds/external-config.ts';
import { readSecret } from '../../lib/access/secret-keys.ts';
import { type OpenPort, type Reply, serveRequests } from '../../lib/http/endpoints.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { createExpiring } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { Problem } from '../../lib/text/problem.ts';

type Options = {
  readonly port: number;
  readonly kube: Pick<Kube, 'get'>;
  readonly configs: (key: string) => ExternalConfig | undefined;
  /** Called with `NAMESPACE/NAME`. */
  readonly onHint: (key: string) => void;
  readonly clock: Clock;
};

/** The state of checking a request's body against one configured webhook. */
type WebhookCheck = {
  readonly mac: ReturnType<typeof createHmac>;
  readonly contains: string;
  /** Whether `contains` has appeared in the body so far. */
  isFound: boolean;
};

/**
 * The key in a webhook's Secret. The name is fixed, so that this endpoint cannot be used to guess
 * the values of other Secrets.
 */
const HINT_KEY = 'webhookSecret';
/** A Secret is cached for this long. */
const SECRET_CACHE_MS = 5_000;
const MAX_SECRETS = 1_000;
/**
 * The body is searched in pieces that overlap by the longest `contains`: 256 characters, each up to
 * 12 bytes when URL-encoded.
 */
const OVERLAP_BYTES = 256 * 12;
const SHA256_BLOCK_BYTES = 64;
const UNSIGNED: Reply = [
  401,
  'there is no such ExternalConfig with refreshOn.webhook, or its Secret did not sign this',
];

/**
 * `POST /refresh/NAMESPACE/NAME` starts a poll. The request needs a signature in the format of
 * GitHub, Gitea or MLflow. The body is only searched for `contains`. So a lost, repeated or forged
 * request changes only the time of a poll.
 */
export async function serveHints({
  port,
  kube,
  configs,
  onHint,
  clock,
}: Options): Promise<OpenPort> {
  const secrets = createExpiring<Promise<Buffer | null>>(MAX_SECRETS, clock.now);
  return await serveRequests(port, clock, async (request) => {
    const [, key = ''] = /^\/refresh\/([^/?]+\/[^/?]+)$/.exec(request.url ?? '') ?? [];
    const signature = signatureIn(request.headers);
    const config = configs(key);
    if (request.method !== 'POST' || signature === null || config === undefined) return UNSIGNED;
    // One check for each webhook of the ExternalConfig. The body is streamed through all of them,
    // and never kept whole.
    const checks: WebhookCheck[] = [];
    const webhooks = (config.spec.refreshOn ?? []).flatMap(({ webhook }) => webhook ?? []);
    for (const { secret, contains = '' } of webhooks) {
      const value = await getSecret(config.metadata.namespace, secret.name);
      if (value !== null)
        checks.push({
          mac: createHmac('sha256', value).update(signature.signedPrefix),
          contains,
          isFound: contains === '',
        });
    }
    const isForm = /^application\/x-www-form-urlencoded\b/i.test(
      request.headers['content-type'] ?? '',
    );
    let searchWindow = Buffer.alloc(0);
    for await (const batch of inBatches(request)) {
      searchWindow = Buffer.concat([searchWindow.subarray(-OVERLAP_BYTES), batch]);
      const form = isForm && checks.some(({ isFound }) => !isFound) ? decodeForm(searchWindow) : '';
      for (const check of checks) {
        check.mac.update(batch);
        check.isFound ||= searchWindow.includes(check.contains) || form.includes(check.contains);
      }
    }
    const signed = checks.filter(({ mac }) => timingSafeEqual(mac.digest(), signature.mac));
    if (signed.length === 0) return UNSIGNED;
    if (!signed.some(({ isFound }) => isFound))
      return [200, 'the server is not asked: the body does not have the text of contains'];
    onHint(key);
    return [202, 'the server will be asked'];
  });

  function getSecret(namespace: string, name: string): Promise<Buffer | null> {
    const id = `${namespace}/${name}`;
    const cached = secrets.get(id);
    if (cached !== undefined) return cached;
    const value = readSecret(kube, namespace, { secret: { name, key: HINT_KEY } }).then((read) =>
      read instanceof Problem ? null : shortKey(read.value),
    );
    secrets.set(id, value, clock.now() + SECRET_CACHE_MS);
    return value;
  }
}

/**
 * HMAC hashes a key that is longer than one block (RFC 2104). Doing that here gives the same
 * signatures, and avoids caching a Secret of up to 1 MB.
 */
function shortKey(secret: string): Buffer {
  return Buffer.byteLength(secret) > SHA256_BLOCK_BYTES
    ? hash('sha256', secret, 'buffer')
    : Buffer.from(secret);
}

/**
 * Joins small chunks into batches. Each search rereads the overlap, so an attacker could otherwise
 * waste CPU by sending the body one byte at a time.
 */
export async function* inBatches(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let batch: Buffer[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    batch.push(piece);
    bytes += piece.length;
    if (bytes < OVERLAP_BYTES) continue;
    yield Buffer.concat(batch);
    [batch, bytes] = [[], 0];
  }
  yield Buffer.concat(batch);
}

/**
 * By default, GitHub sends a URL-encoded form, with text such as `refs%2Fheads%2Fmain`. `unescape`
 * tolerates an escape sequence that is cut off at the edge of a batch.
 */
function decodeForm(bytes: Buffer): string {
  return unescape(bytes.toString().replaceAll('+', ' '));
}

/** Reads a GitHub-style or MLflow signature. It covers `signedPrefix`, followed by the body. */
function signatureIn(
  headers: IncomingHttpHeaders,
): { readonly mac: Buffer; readonly signedPrefix: string } | null {
  const text = (name: string) => String(headers[name] ?? '');
  const [, hex] = /^sha256=([0-9a-f]{64})$/.exec(text('x-hub-signature-256')) ?? [];
  if (hex !== undefined) return { mac: Buffer.from(hex, 'hex'), signedPrefix: '' };
  const [, base64] = /^v1,([A-Za-z0-9+/]{43}=)$/.exec(text('x-mlflow-signature')) ?? [];
  if (base64 === undefined) return null;
  return {
    mac: Buffer.from(base64, 'base64'),
    signedPrefix: `${text('x-mlflow-delivery-id')}.${text('x-mlflow-timestamp')}.`,
  };
}
