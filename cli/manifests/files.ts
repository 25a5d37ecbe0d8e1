/** Reads manifests from files, and finds the ReloadPolicies and the pod templates in them. */

import { existsSync, globSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { Option } from 'commander';
import type { z } from 'zod';
import { API_VERSION } from '../../crds/kind.ts';
import { checkExpressions } from '../../crds/re2.ts';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { tooLarge } from '../../lib/policy/read-policy.ts';
import { isObject } from '../../lib/text/json.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { type WorkloadId, workloadId } from '../../lib/workloads/workload-id.ts';
import { describeError, Misuse, type Outcome, suggestName } from '../terminal/outcome.ts';
import {
  findObjectFault,
  KindAndMetadata,
  PodShape,
  TEMPLATE_PATHS,
  valueAt,
} from './object-faults.ts';
import { type ParseOptions, parseManifests } from './yaml-documents.ts';

export type ManifestFile = { readonly name: string; readonly text: string };

export type FileOptions = {
  readonly filename?: readonly string[];
  readonly recursive?: boolean | undefined;
};

/**
 * The name `-` is stdin. As for kubectl, a name may be a list with commas, or a pattern, and a
 * directory stands for its YAML and JSON files. Text is UTF-8 unless its BOM says UTF-16. Throws
 * `Misuse` if a file cannot be read.
 */
export function readFiles(
  names: readonly string[],
  { recursive = false }: FileOptions = {},
): readonly ManifestFile[] {
  return names
    .flatMap((name) => (existsSync(name) ? name : name.split(',')))
    .flatMap(expandPattern)
    .flatMap((name) => withFileName(name, () => listFiles(name, recursive)))
    .map((name) => ({
      name,
      text: withFileName(name, () =>
        legacyHookDecode(name === '-' ? readStdin() : readFileSync(name)),
      ),
    }));
}

/** A pattern without a match stays, so that it is reported as a missing file. */
function expandPattern(name: string): readonly string[] {
  const matches = /[*?[]/.test(name) && !existsSync(name) ? globSync(name) : [];
  return matches.length === 0 ? [name] : matches.toSorted();
}

function listFiles(name: string, recursive: boolean): readonly string[] {
  if (name === '-' || !statSync(name, { throwIfNoEntry: false })?.isDirectory()) return [name];
  const files = listDirectory(name, recursive);
  if (files.length > 0) return files;
  const advice = recursive ? '' : ': -R reads its subdirectories, too';
  throw new Error(`this directory has no .yaml, .yml or .json file${advice}`);
}

/** A link to a directory is not followed, as by kubectl. */
function listDirectory(directory: string, recursive: boolean): readonly string[] {
  return readdirSync(directory, { withFileTypes: true })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) return recursive ? listDirectory(path, recursive) : [];
      return /\.(?:ya?ml|json)$/.test(entry.name) ? [path] : [];
    });
}

const STDIN_POLL_MS = 20;

/**
 * Node.js can make a pipe non-blocking. A read then fails until a slow writer, such as Helm,
 * writes.
 */
function readStdin(): Buffer {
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
  return Buffer.concat(chunks);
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

export function recursiveOption(): Option {
  return new Option('-R, --recursive', 'also read the subdirectories of a directory of files');
}

/** The parser of a repeatable option: it collects the values in a list. */
export function collectValues(
  value: string,
  before: readonly string[] | undefined,
): readonly string[] {
  return [...(before ?? []), value];
}

/** The fields that we read before an object from a file is validated. */
export type Manifest = {
  readonly apiVersion?: string;
  readonly kind: string;
  readonly metadata?: { readonly name?: string };
  readonly spec?: unknown;
};

/** An object from a file. `location` is such as `web.yaml, document 2, item 1`. */
export type LocatedObject = { readonly location: string; readonly value: unknown };

/**
 * Parses the objects of all files, and unpacks each list. Throws `Misuse` for invalid YAML, for a
 * document that is no manifest, and for an unknown kind or version in our API group.
 */
export function parseObjects(
  files: readonly ManifestFile[],
  options: ParseOptions = {},
): readonly LocatedObject[] {
  return files.flatMap(({ name, text }) => {
    const warn = (message: string) => options.warn?.(`${name}: ${message}`);
    const documents = withFileName(name, () => parseManifests(text, { ...options, warn }));
    // `helm template` prints documents that have only a comment.
    return documents.flatMap((value, i) =>
      value === null ? [] : unpack(value, `${name}, document ${i + 1}`),
    );
  });
}

/** `kubectl get -o yaml` prints a `List`. In the API's `DeploymentList`, the items have no kind. */
function unpack(value: unknown, location: string): readonly LocatedObject[] {
  const { kind, apiVersion, items } = isObject(value) ? value : {};
  if (typeof kind !== 'string' || kind === '')
    throw new Misuse(`${location}: this is not a Kubernetes manifest, because it has no kind`);
  if (Array.isArray(items))
    return items.flatMap((item: object, i) =>
      unpack(
        { apiVersion, kind: kind.replace(/List$/, ''), ...item },
        `${location}, item ${i + 1}`,
      ),
    );
  const fault = findOwnKindFault(kind, apiVersion);
  if (fault !== null) throw new Misuse(`${location}: ${fault}`);
  return [{ value, location }];
}

const OWN_KINDS = [
  'ReloadPolicy',
  'ReloadClass',
  'Reload',
  'ReloadRequest',
  'LogKey',
  'ExternalConfig',
];

function findOwnKindFault(kind: string, apiVersion: unknown): string | null {
  if (typeof apiVersion !== 'string') return null;
  // The group may be misspelled, too. Another group may have a kind such as ExternalConfig.
  const isOurs = /^fleet-?reload\b/i.test(apiVersion) || /^Reload(?:Policy|Class)$/.test(kind);
  if (!isOurs) return null;
  if (apiVersion !== API_VERSION)
    return `the apiVersion ${JSON.stringify(apiVersion)} of this ${kind} is not known: write ${API_VERSION}`;
  return OWN_KINDS.includes(kind.replace(/List$/, ''))
    ? null
    : `${API_VERSION} has no kind ${JSON.stringify(kind)}${suggestName(kind, OWN_KINDS)}`;
}

/** Like {@link parseObjects}, but also throws `Misuse` for an invalid workload or source. */
export function parseWithWorkloads(
  files: readonly ManifestFile[],
  options: ParseOptions = {},
): readonly LocatedObject[] {
  const objects = parseObjects(files, options);
  const faults = objects.flatMap(({ location, value }) => {
    const fault = findObjectFault(value);
    return fault === null ? [] : [`${location}: ${fault}`];
  });
  if (faults.length > 0) throw new Misuse(faults.join('\n'));
  return objects;
}

/** Runs a command on the objects in the files, and adds a note for a file with a repeated key. */
export function runOnManifests(
  options: FileOptions,
  run: (manifests: readonly unknown[]) => Outcome,
): Outcome {
  const notes: string[] = [];
  const warn = (message: string) => notes.push(`note: ${message}`);
  const objects = parseWithWorkloads(readFiles(options.filename ?? [], options), { warn });
  const outcome = run(objects.map(({ value }) => value));
  return { ...outcome, stderr: [...notes, ...outcome.stderr] };
}

/** False for a manifest that is no object of the API, such as a Kustomization. */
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
  const { kind, metadata, spec } = (object ?? {}) as Partial<Manifest>;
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

/** A missing field is usually a typo, so the message lists the fields that exist. */
export function describeIssue({ path, message }: z.core.$ZodIssue, object: unknown): string {
  const parent = valueAt(object, path.slice(0, -1));
  const key = path.at(-1);
  if (!isObject(parent) || typeof key !== 'string' || key in parent)
    return `${formatPath(path)}: ${message}`;
  return `${formatPath(path.slice(0, -1))} has no ${key}: it has ${Object.keys(parent).join(', ') || 'nothing'}`;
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
