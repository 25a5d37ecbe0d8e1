/** Parses the AdmissionReview of a new pod, and builds the response with its JSON Patch. */

import { isDeepStrictEqual } from 'node:util';
import jsonPatch, { type Operation } from 'fast-json-patch';
import { z } from 'zod';
import { PROBE_ANSWER, PROBE_LABEL, type ProbeTarget } from '../../lib/access/webhook-probe.ts';
import { cut } from '../../lib/text/cut.ts';
import { isMap, parseJson } from '../../lib/text/json.ts';
import { Problem } from '../../lib/text/problem.ts';

/** The fields of an AdmissionReview that the webhook uses. The pod is as it was sent. */
export type PodReview = {
  readonly uid: string;
  /** The request's namespace: the pod itself often has none yet. */
  readonly namespace: string;
  /** In a dry run the webhook must have no side effects. */
  readonly dryRun: boolean;
  readonly pod: Readonly<Record<string, unknown>>;
};

const API_VERSION = 'admission.k8s.io/v1';
const KIND = 'AdmissionReview';

/**
 * `z.array` would create an issue for each wrong element, and an attacker can send a hundred
 * thousand.
 */
const Containers = z.custom((value) => Array.isArray(value) && value.every(isMap));

const Review = z.object({
  apiVersion: z.literal(API_VERSION),
  kind: z.literal(KIND),
  request: z.object({
    uid: z.string().min(1).max(128),
    resource: z.object({
      group: z.literal(''),
      version: z.literal('v1'),
      resource: z.literal('pods'),
    }),
    subResource: z.literal('').optional(),
    operation: z.literal('CREATE'),
    namespace: z.string().min(1).max(63),
    dryRun: z.boolean().optional(),
    // The shape is checked here, because a review may also come from an attacker.
    object: z.looseObject({
      metadata: z.looseObject({}),
      spec: z.looseObject({ containers: Containers }),
    }),
  }),
});

/**
 * Parses a review, or returns a Problem. Its message quotes nothing, because the pod may have
 * secrets in its environment.
 */
export function parseReview(body: string): PodReview | Problem {
  const parsed = Review.safeParse(parseJson(body));
  if (!parsed.success)
    return new Problem(
      `no review of a new pod: ${parsed.error.issues.map(({ path }) => path.join('.') || 'the body').join(', ')}`,
    );
  const { uid, namespace, dryRun = false, object } = parsed.data.request;
  return { uid, namespace, dryRun, pod: object };
}

/** The most characters in a warning. */
const MAX_WARNING_LENGTH = 1024;

/**
 * Builds the AdmissionReview response as JSON. It allows the write, unless there is a `refusal`.
 */
export function buildResponse(
  { uid }: Pick<PodReview, 'uid'>,
  patch: readonly Operation[],
  warning: string | null,
  refusal: string | null = null,
): string {
  const response = {
    uid,
    allowed: refusal === null,
    ...(refusal !== null && { status: { code: 403, message: refusal } }),
    ...(patch.length > 0 && {
      patchType: 'JSONPatch',
      patch: Buffer.from(JSON.stringify(patch)).toString('base64'),
    }),
    ...(warning !== null && { warnings: [cut(warning, MAX_WARNING_LENGTH)] }),
  };
  return JSON.stringify({ apiVersion: API_VERSION, kind: KIND, response });
}

const ProbeReview = z.object({
  request: z.object({
    uid: Review.shape.request.shape.uid,
    object: z.object({ metadata: z.object({ labels: z.object({ [PROBE_LABEL]: z.string() }) }) }),
  }),
});

/** Marks the object of a probe, which shows its sender that the API server has reached us. */
export async function answerProbe(
  body: string,
  reachesLeader: () => Promise<boolean>,
): Promise<ReviewReply> {
  const { data } = ProbeReview.safeParse(parseJson(body));
  if (data === undefined) return { status: 400, body: 'the body is not a review' };
  const isForLeader =
    data.request.object.metadata.labels[PROBE_LABEL] === ('leader' satisfies ProbeTarget);
  if (isForLeader && !(await reachesLeader()))
    return { status: 200, body: buildResponse(data.request, [], null) };
  const path = `/metadata/labels/${jsonPatch.escapePathComponent(PROBE_LABEL)}`;
  const patch = [{ op: 'add', path, value: PROBE_ANSWER }] as const;
  return { status: 200, body: buildResponse(data.request, patch, null) };
}

/**
 * A controller's client retries a request ten times. That covers the 20 s for which a pod may be
 * deferred: see defer-pods.ts.
 */
const RETRY_AFTER_SECONDS = 2;

/** Builds a response that makes the client send the same request again. */
export function buildRetryResponse({ uid }: Pick<PodReview, 'uid'>, message: string): string {
  const details = { retryAfterSeconds: RETRY_AFTER_SECONDS };
  const status = { code: 429, reason: 'TooManyRequests', message, details };
  const response = { uid, allowed: false, status };
  return JSON.stringify({ apiVersion: API_VERSION, kind: KIND, response });
}

/** Each operation repeats its path, so a small pod could make a patch of 100 MB. */
const MAX_OPERATIONS = 1_000;
const MAX_PATH_LENGTH = 256;

/**
 * The JSON Patch from one pod to another; empty if they are equal. Equal fields are not written
 * again, so a number that is too large for JavaScript stays as the API server has it. If the patch
 * would be too large, it replaces whole fields, such as `/spec/initContainers`.
 */
export function patchOf(before: object, after: object): readonly Operation[] {
  const patch = jsonPatch.compare(before, after);
  if (patch.length <= MAX_OPERATIONS && patch.every(({ path }) => path.length <= MAX_PATH_LENGTH))
    return patch;
  return jsonPatch.compare(blankChangedFields(before, after, 2) as object, after);
}

/**
 * Copies `before`, with NaN for each changed field at `depth`. No JSON value equals NaN, so
 * `compare` replaces such a field as a whole.
 */
function blankChangedFields(before: unknown, after: unknown, depth: number): unknown {
  if (depth === 0 || !isMap(before) || !isMap(after))
    return isDeepStrictEqual(before, after) ? before : Number.NaN;
  return Object.fromEntries(
    Object.entries(before).map(([key, value]) => [
      key,
      blankChangedFields(value, after[key], depth - 1),
    ]),
  );
}

export type ReviewReply = { readonly status: 200 | 400 | 500; readonly body: string };
