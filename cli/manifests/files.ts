/** Reads manifests from files, and finds the ReloadPolicies and the pod templates in them. */

import { readFileSync, readSync } from 'node:fs';
import { Option } from 'commander';
import { z } from 'zod';
import { checkExpressions } from '../../crds/re2.ts';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import { type WorkloadId, workloadId } from '../../lib/kube/workload-id.ts';
import { tooLarge } from '../../lib/policy/read-policy.ts';
import { isObject } from '../../lib/text/json.ts';
import { describeError, Misuse } from '../terminal/outcome.ts';
import { parseManifests } from './yaml-documents.ts';

export type ManifestFile = { readonly name: string; readonly text: string };

/** The name `-` is stdin. Throws `Misuse` if a file cannot be read. */
export function readFiles(names: readonly string[]): readonly ManifestFile[] {
  return names.map((name) => ({
    name,
    text: withFileName(name, () => (name === '-' ? readStdin() : readFileSync(name, 'utf8'))),
  }));
}

const STDIN_POLL_MS = 20;

/**
 * Node.js can make a pipe non-blocking. A read then fails until a slow writer, such as Helm,
 * writes.
 */
function readStdin(): string {
  const chunks: Buffer[] = [];
  const buffer = Buffer.alloc(64 * 1024);
  for (;;) {
    try {
      const length = readSync(0, buffer);
      if (length === 0) break;
      chunks.push(Buffer.from(buffer.subarray(0, length)));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // Windows reports the end of a pipe as an error.
      if (code === 'EOF') break;
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STDIN_POLL_MS);
    }
  }
  return Buffer.concat(chunks).toString();
}

/** Turns an error of `read` into a `Misuse` that names the file. */
function withFileName<T>(name: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Misuse(`${name}: ${describeError(error)}`, { cause: error });
  }
}

export function fileOption(
  description = 'a file of manifests, or - for stdin; repeatable',
): Option {
  return new Option('-f, --filename <file>', description).argParser(collectValues);
}

/** The parser of a repeatable option: it collects the values in a list. */
export function collectValues(
  value: string,
  before: readonly string[] | undefined,
): readonly string[] {
  return [...(before ?? []), value];
}

/** An object from a file. `location` is such as `web.yaml, document 2`. */
export type LocatedObject = { readonly location: string; readonly value: unknown };

/** Parses the objects of all files, and unpacks each `List`. Throws `Misuse` for invalid YAML. */
export function parseObjects(files: readonly ManifestFile[]): readonly LocatedObject[] {
  return files.flatMap(({ name, text }) =>
    withFileName(name, () => parseManifests(text)).flatMap((document, i) => {
      const values = isList(document) ? document.items : [document];
      return values.map((value) => ({ value, location: `${name}, document ${i + 1}` }));
    }),
  );
}

/** `kubectl get -o yaml` wraps several objects in a `List`. */
function isList(object: unknown): object is { readonly items: readonly unknown[] } {
  return isObject(object) && object['kind'] === 'List' && Array.isArray(object['items']);
}

/** False for other documents, such as those of `helm template` that have only a comment. */
export function hasMetadata(value: unknown): boolean {
  return isObject(value) && isObject(value['metadata']);
}

/** An object in a file may have no namespace. Then it matches every namespace. */
export function sameNamespace({ metadata }: ReloadPolicy, namespace: string | undefined): boolean {
  return metadata.namespace === '' || namespace === undefined || metadata.namespace === namespace;
}

/**
 * The options for an injection whose pod is not used: the caller only asks whether the webhook
 * would refuse the pod.
 */
export const DRY_RUN_INJECTION = { image: 'sidecar', operator: 'fleet-reload:8443' };

/**
 * `policy` is null if the schema rejects the object. `problems` has one sentence for each error.
 */
type ParsedPolicy = { readonly policy: ReloadPolicy | null; readonly problems: readonly string[] };

/** Parses and validates a policy from a file. Returns null for any other kind. */
export function parsePolicy(object: unknown): ParsedPolicy | null {
  const { kind, metadata, spec } = (object ?? {}) as {
    kind?: unknown;
    metadata?: { name?: string };
    spec?: unknown;
  };
  if (kind !== 'ReloadPolicy') return null;
  const name = metadata?.name ?? '';
  // The schema requires metadata that only the API server sets, so placeholders stand in for it.
  const asAdmitted = { namespace: '', uid: name, resourceVersion: '0', ...metadata };
  const { data = null, error } = ReloadPolicy.superRefine(checkExpressions).safeParse({
    ...(object as object),
    metadata: asAdmitted,
  });
  const problems = error
    ? error.issues.map((issue) => describeIssue(issue, object))
    : [
        ...unknownFields(spec, data?.spec, 'spec').map(
          (field) => `${field} is not a field of a ReloadPolicy`,
        ),
        ...[tooLarge(spec) ?? []].flat(),
      ];
  return {
    policy: data,
    problems: problems.map((it) => `ReloadPolicy ${name || 'without a name'}: ${it}`),
  };
}

/** The policies among the objects. Throws `Misuse` if the schema rejects one. */
export function parsePolicies(objects: readonly unknown[]): readonly ReloadPolicy[] {
  return objects.flatMap((object) => {
    const parsed = parsePolicy(object);
    if (parsed?.policy === null) throw new Misuse(parsed.problems.join('\n'));
    return parsed?.policy ?? [];
  });
}

/** A missing field is usually a typo, so the message lists the fields that exist. */
function describeIssue({ path, message }: z.core.$ZodIssue, object: unknown): string {
  const parent = valueAt(object, path.slice(0, -1));
  const key = path.at(-1);
  if (!isObject(parent) || typeof key !== 'string' || key in parent)
    return `${formatPath(path)}: ${message}`;
  return `${formatPath(path.slice(0, -1))} has no ${key}: it has ${Object.keys(parent).join(', ') || 'nothing'}`;
}

function valueAt(object: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (value, key) => (value as Readonly<Record<PropertyKey, unknown>> | null | undefined)?.[key],
    object,
  );
}

/** Formats a path as `spec.waves[0].upTo`. */
function formatPath(path: readonly PropertyKey[]): string {
  return path
    .map((key, i) => (typeof key === 'number' ? `[${key}]` : `${i === 0 ? '' : '.'}${String(key)}`))
    .join('');
}

/**
 * The paths of fields that parsing dropped, such as `spec.wavs`. The API server may drop them
 * silently.
 */
export function unknownFields(written: unknown, parsed: unknown, path: string): readonly string[] {
  if (Array.isArray(written))
    return written.flatMap((it, i) =>
      unknownFields(it, (parsed as readonly unknown[])[i], `${path}[${i}]`),
    );
  if (!isObject(written)) return [];
  return Object.entries(written).flatMap(([key, value]) => {
    const at = `${path}.${key}`;
    const known = (parsed ?? {}) as Readonly<Record<string, unknown>>;
    return Object.hasOwn(known, key) ? unknownFields(value, known[key], at) : [at];
  });
}

/** A pod, or the pod template of a workload, from a file. */
export type PodTemplateRef = {
  /** The object that has the template. */
  readonly owner: WorkloadId;
  readonly namespace: string | undefined;
  readonly pod: PodManifest;
  /** A Deployment's `progressDeadlineSeconds`. */
  readonly deadlineSeconds?: number | undefined;
};

const TEMPLATE_PATHS = new Map<string, readonly string[]>([
  ['Pod', []],
  ...['Deployment', 'StatefulSet', 'DaemonSet', 'Rollout', 'ReplicaSet', 'Job'].map(
    (kind) => [kind, ['spec', 'template']] as const,
  ),
  ['CronJob', ['spec', 'jobTemplate', 'spec', 'template']],
]);

const Container = z.looseObject({
  name: z.string(),
  volumeMounts: z.array(z.looseObject({ name: z.string(), mountPath: z.string() })).optional(),
  env: z.array(z.looseObject({ name: z.string() })).optional(),
  envFrom: z.array(z.looseObject({})).optional(),
  ports: z.array(z.looseObject({})).optional(),
});

const KindAndMetadata = z.object({
  kind: z.string(),
  metadata: z
    .object({ name: z.string(), generateName: z.string(), namespace: z.string() })
    .partial()
    .optional(),
});

/** Only the fields that injection reads are checked. The API server validates the rest. */
const PodShape = z.looseObject({
  metadata: z.looseObject({ labels: z.record(z.string(), z.string()).optional() }).optional(),
  spec: z.looseObject({
    containers: z.array(Container).min(1),
    initContainers: z.array(Container).optional(),
    volumes: z.array(z.looseObject({ name: z.string() })).optional(),
  }),
});

/** Returns null if the object has no pod template, or a malformed one. */
export function findPodTemplate(object: unknown): PodTemplateRef | null {
  const { kind = '', metadata = {} } = KindAndMetadata.safeParse(object).data ?? {};
  const path = TEMPLATE_PATHS.get(kind);
  if (!path) return null;
  const owner = workloadId(kind, metadata.name ?? metadata.generateName ?? 'without a name');
  const pod = valueAt(object, path);
  if (!PodShape.safeParse(pod).success) return null;
  const deadlineSeconds = Number(valueAt(object, ['spec', 'progressDeadlineSeconds'])) || undefined;
  return { owner, namespace: metadata.namespace, deadlineSeconds, pod: pod as PodManifest };
}
