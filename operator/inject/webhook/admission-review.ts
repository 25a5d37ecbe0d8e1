import { z } from 'zod';
import { cut } from '../../../crds/because.ts';

/** The API server's question about a pod that somebody creates. The pod is as it was sent. */
export type Asked = {
  readonly uid: string;
  /** The request's namespace: the pod itself often has none yet. */
  readonly namespace: string;
  /** We may only answer, and change nothing ourselves. */
  readonly dryRun: boolean;
  readonly pod: Readonly<Record<string, unknown>>;
};

const API_VERSION = 'admission.k8s.io/v1';
const KIND = 'AdmissionReview';

/** `z.array` would make an issue of each wrong element, and a stranger sends a hundred thousand. */
const Containers = z.custom((value) => Array.isArray(value) && value.every(isObject));

const Review = z.object({
  apiVersion: z.literal(API_VERSION),
  kind: z.literal(KIND),
  request: z.object({
    uid: z.string().min(1).max(128),
    resource: z.object({ group: z.literal(''), version: z.literal('v1'), resource: z.literal('pods') }),
    subResource: z.literal('').optional(),
    operation: z.literal('CREATE'),
    namespace: z.string().min(1).max(63),
    dryRun: z.boolean().optional(),
    // The API server has checked that this is a pod. A stranger who reaches us has not.
    object: z.looseObject({ metadata: z.looseObject({}), spec: z.looseObject({ containers: Containers }) }),
  }),
});

/** Reads a review. A string says what is wrong with it, and quotes nothing: the pod may have secrets in its environment. */
export function askedIn(body: string): Asked | string {
  const parsed = Review.safeParse(jsonIn(body));
  if (!parsed.success) return `no review of a new pod: ${parsed.error.issues.map(({ path }) => path.join('.') || 'the body').join(', ')}`;
  const { uid, namespace, dryRun = false, object } = parsed.data.request;
  return { uid, namespace, dryRun, pod: object };
}

/** Where there are several warnings, no more is shown of each. */
const WARNING_MAX = 1024;

/** The answer always allows the pod: it can run without a sidecar. */
export function answerTo({ uid }: Asked, patch: readonly Operation[], warning: string | null): string {
  const response = {
    uid,
    allowed: true,
    ...(patch.length > 0 && { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') }),
    ...(warning !== null && { warnings: [cut(warning, WARNING_MAX)] }),
  };
  return JSON.stringify({ apiVersion: API_VERSION, kind: KIND, response });
}

function jsonIn(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return null;
  }
}

/** A step of a JSON patch (RFC 6902). */
export type Operation =
  | { readonly op: 'add' | 'replace'; readonly path: string; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: string };

/**
 * The steps from one JSON value to another; none where they are equal. Equal parts are not written again: so a number that is too large for JavaScript stays as
 * the API server has it.
 */
export function patchOf(before: unknown, after: unknown, path = ''): readonly Operation[] {
  if (Object.is(before, after)) return [];
  const whole = [{ op: 'replace', path, value: after } as const];
  if (path.length > LONGEST_PATH) return isSame(before, after) ? [] : whole;
  const steps =
    Array.isArray(before) && Array.isArray(after)
      ? ofLists(before, after, path)
      : isObject(before) && isObject(after)
        ? ofObjects(before, after, path)
        : whole;
  return steps.length > MOST_STEPS ? whole : steps;
}

/** Each step repeats its path, so a small pod could make a patch of 100 MB. Beyond these limits, a value is replaced as a whole. */
const LONGEST_PATH = 128;
const MOST_STEPS = 1_000;

type JsonObject = Readonly<Record<string, unknown>>;

function ofObjects(before: JsonObject, after: JsonObject, path: string): readonly Operation[] {
  return keysOf(before, after).flatMap((key): readonly Operation[] => {
    // In JSON there are no undefined values: such a key is not there.
    const [was, is] = [own(before, key), own(after, key)];
    const at = `${path}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
    if (was === undefined) return is === undefined ? [] : [{ op: 'add', path: at, value: is }];
    return is === undefined ? [{ op: 'remove', path: at }] : patchOf(was, is, at);
  });
}

/** Keeps equal elements at both ends. From [a, b] to [s, a', b], `a` is replaced by `s`, and `a'` is added. */
function ofLists(before: readonly unknown[], after: readonly unknown[], path: string): readonly Operation[] {
  const most = Math.min(before.length, after.length);
  let head = 0;
  while (head < most && isSame(before[head], after[head])) head += 1;
  let tail = 0;
  while (tail < most - head && isSame(before.at(-1 - tail), after.at(-1 - tail))) tail += 1;

  const paired = Array.from({ length: most - head - tail }, (_, i) => head + i);
  const added = after.slice(most - tail, after.length - tail).map((value, i): Operation => {
    return { op: 'add', path: `${path}/${most - tail + i}`, value };
  });
  // Elements are removed from the end, so that the others keep their index.
  const removed = Array.from({ length: Math.max(0, before.length - most) }, (_, i): Operation => {
    return { op: 'remove', path: `${path}/${before.length - tail - 1 - i}` };
  });
  return [...paired.flatMap((i) => patchOf(before[i], after[i], `${path}/${i}`)), ...added, ...removed];
}

/** Whether there is nothing to patch. Stops at the first difference. */
function isSame(before: unknown, after: unknown): boolean {
  if (Object.is(before, after)) return true;
  if (Array.isArray(before) && Array.isArray(after))
    return before.length === after.length && before.every((was, i) => isSame(was, after[i]));
  if (!isObject(before) || !isObject(after)) return false;
  return keysOf(before, after).every((key) => isSame(own(before, key), own(after, key)));
}

/** Each key once. To visit a key twice would double the time with each level. */
function keysOf(before: JsonObject, after: JsonObject): readonly string[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])];
}

function own(object: JsonObject, key: string): unknown {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
