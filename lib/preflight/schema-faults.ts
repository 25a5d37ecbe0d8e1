/**
 * Validates the files of ConfigMaps and Secrets against the JSON Schemas in
 * `spec.preflight.jsonSchema`.
 */

import { type ChildProcess, execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { OutputUnit } from '@cfworker/json-schema';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { type Message } from '../model/clauses.ts';
import { listMessages } from '../model/words.ts';
import type { SourceContent } from '../sources/content.ts';
import { isObject } from '../text/json.ts';
import { escaped, firstLine } from '../text/one-line.ts';
import { Problem } from '../text/problem.ts';
import { type CompiledSchema, compileSchema } from './compile-schema.ts';
import { type ConfigDocument, formatOf, parseDocuments, refuseFormat } from './config-documents.ts';

export type SchemaEntry = ReloadPolicySpec['preflight']['jsonSchema'][number];

/**
 * JSON Schemas and their sources. Files are text, because the input goes to another process as
 * JSON.
 */
export type SchemaInput = {
  readonly sources: readonly (Pick<SourceContent, 'kind' | 'name'> & {
    readonly files: readonly { key: string; text: string }[];
  })[];
  readonly schemas: readonly SchemaEntry[];
};

/** Keeps only the files that have a schema. */
export function buildSchemaInput(
  sources: readonly Pick<SourceContent, 'kind' | 'name' | 'files'>[],
  schemas: readonly SchemaEntry[],
): SchemaInput {
  const hasSchema = (name: string, key: string) =>
    schemas.some((entry) => entry.source === name && entry.key === key);
  const texts = sources.map(({ kind, name, files }) => ({
    kind,
    name,
    files: files
      .filter(({ key }) => hasSchema(name, key))
      .map(({ key, bytes }) => ({ key, text: legacyHookDecode(bytes) })),
  }));
  return { sources: texts, schemas };
}

const MAX_ERRORS = 3;
const MAX_MESSAGE_LENGTH = 120;

/**
 * Returns the schema violations as a message, or null. For a Secret it gives no details: even field
 * names may be secret.
 */
export function faultsBySchema({ sources, schemas }: SchemaInput): Message | null {
  const found = schemas.flatMap((entry) => {
    const { source: name, key } = entry;
    const source = sources.find(
      (it) => it.name === name && it.files.some((file) => file.key === key),
    );
    const file = source?.files.find((it) => it.key === key);
    if (source === undefined || file === undefined)
      return [`preflight.jsonSchema: no source ${name} has a key ${key}`];
    const what = `${source.kind} ${name}, key ${key}`;
    const schema = compileEntry(entry);
    // This message quotes only the policy, so a Secret gets it, too.
    if (schema instanceof Problem) return [`${what}: ${schema.message}`];
    const fault = faultIn(file.text, key, schema);
    if (fault === null) return [];
    return [
      source.kind === 'Secret' ? `${what}: it does not match its JSON Schema` : `${what}: ${fault}`,
    ];
  });
  return found.length === 0 ? null : listMessages(found);
}

/** Returns a Problem if the entry can check no file, whatever its content. */
export function compileEntry({ key, schema }: SchemaEntry): CompiledSchema | Problem {
  const compiled = compileSchema(schema);
  if (compiled instanceof Problem) return new Problem(describeUnusable(compiled));
  // A key such as `app.env` may hold one value, which a schema can check.
  const refusal = compiled.needsStructure ? refuseFormat(key) : null;
  return refusal === null ? compiled : new Problem(refusal);
}

function describeUnusable({ message }: { readonly message: string }): string {
  return `its JSON Schema cannot be used: ${firstLine(message, MAX_MESSAGE_LENGTH)}`;
}

function faultIn(text: string, key: string, schema: CompiledSchema): string | null {
  let documents: readonly ConfigDocument[];
  try {
    documents = parseDocuments(key, text);
  } catch (error) {
    return `it is not valid ${formatOf(key)}: ${firstLine((error as Error).message, MAX_MESSAGE_LENGTH)}`;
  }
  for (const { value, number } of documents) {
    const fault = faultInDocument(value, formatOf(key), schema);
    if (fault !== null) return number === undefined ? fault : `document ${number}: ${fault}`;
  }
  return null;
}

function faultInDocument(
  value: unknown,
  format: 'JSON' | 'YAML',
  schema: CompiledSchema,
): string | null {
  // YAML reads `rate=0` as a string, and keywords such as `required` pass every string.
  if (format === 'YAML' && typeof value === 'string' && schema.needsStructure)
    return 'YAML reads it as one string, without fields: a JSON Schema can check only JSON and YAML';
  try {
    dropPrototypes(value);
    const errors = schema.findErrors(value);
    return errors.length === 0
      ? null
      : innermost(errors).slice(0, MAX_ERRORS).map(describeError).join('; ');
  } catch (error) {
    return describeUnusable(error as Error);
  }
}

/** The validator looks for fields with `in`, which would find `constructor` in every object. */
function dropPrototypes(value: unknown): void {
  if (!isObject(value)) return;
  if (!Array.isArray(value)) Object.setPrototypeOf(value, null);
  for (const each of Object.values(value)) dropPrototypes(each);
}

/**
 * Errors of these keywords are about an object or list itself. They are kept even if there are
 * errors inside it.
 */
const CONTAINER_KEYWORDS = new Set([
  'required',
  'dependentRequired',
  'minProperties',
  'maxProperties',
  'minItems',
  'maxItems',
  'uniqueItems',
]);

/** Errors of these keywords only repeat that a subschema failed. */
const WRAPPER_KEYWORDS = { $ref: true, allOf: true };

/**
 * Keeps the innermost errors. The validator reports `/limits/rate is not a number`, and also
 * `/limits does not match`.
 */
function innermost(errors: readonly OutputUnit[]): readonly OutputUnit[] {
  const parents = new Set<string>();
  for (const { instanceLocation: location } of errors)
    for (const { index } of location.matchAll(/\//g)) parents.add(location.slice(0, index));
  return errors.filter(
    (it) =>
      CONTAINER_KEYWORDS.has(it.keyword) ||
      !(it.keyword in WRAPPER_KEYWORDS || parents.has(it.instanceLocation)),
  );
}

/** `/limits/rate: Instance type "string" is invalid. Expected "number".` */
function describeError({ instanceLocation, keyword, error }: OutputUnit): string {
  const why =
    keyword === 'false'
      ? 'the schema allows no such field'
      : firstLine(error, MAX_MESSAGE_LENGTH).replace(/\.$/, '');
  return `${escaped(instanceLocation.replace(/^#/, '') || '/')}: ${why}`;
}

/**
 * The time from the start of the process to its answer. Node alone needs 50 ms, or a second on a
 * busy machine.
 */
const TIMEOUT_MS = 5_000;
const MAX_HEAP_MIB = 128;
/**
 * Limits the whole process. Regular expressions take memory outside the heap, and the process
 * shares the leader's memory limit.
 */
const MAX_RESIDENT_MIB = 256;
const MEMORY_POLL_MS = 50;

/** The program is next to this file, both in a checkout and in the image. */
const PROGRAM = fileURLToPath(
  new URL(`schema-program${extname(import.meta.url)}`, import.meta.url),
);

export type SchemaVerdict =
  | { readonly kind: 'good' }
  | (Message & { readonly kind: 'bad' | 'too slow' });

/**
 * Validates sources in a child process. Tenants write the schemas and documents, so validation may
 * take unlimited time or memory. A process can be killed. A worker thread cannot be stopped while
 * V8 compiles a regular expression.
 */
export function validateInChildProcess(
  sources: readonly SourceContent[],
  schemas: readonly SchemaEntry[],
  maxMs = TIMEOUT_MS,
): Promise<SchemaVerdict> {
  const input = JSON.stringify(buildSchemaInput(sources, schemas));
  const options = { timeout: maxMs, killSignal: 'SIGKILL', env: {} } as const;
  return new Promise((resolve, reject) => {
    const args = ['--disable-sigusr1', `--max-old-space-size=${MAX_HEAP_MIB}`, PROGRAM];
    const child = execFile(process.execPath, args, options, (error, answer, stderr) => {
      if (error === null) {
        const fault = JSON.parse(answer) as Message | null;
        resolve(fault === null ? { kind: 'good' } : { kind: 'bad', ...fault });
      } else if (error.signal != null) resolve({ kind: 'too slow', message: TOO_SLOW_MESSAGE });
      else
        reject(
          new Error(
            `the JSON Schemas could not be evaluated: ${stderr.slice(-500) || error.message}`,
          ),
        );
    });
    killWhenLarge(child);
    // A killed process does not read all of its input, which causes EPIPE.
    child.stdin?.on('error', () => {}).end(input);
  });
}

/** Does nothing where there is no /proc, as on macOS. */
function killWhenLarge(child: ChildProcess): void {
  const checkMemory = async () => {
    const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '');
    if (Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1]) > MAX_RESIDENT_MIB * 1024)
      child.kill('SIGKILL');
  };
  const timer = setInterval(() => void checkMemory(), MEMORY_POLL_MS);
  child.once('close', () => clearInterval(timer));
}

const TOO_SLOW_MESSAGE = `preflight.jsonSchema needs more than ${TIMEOUT_MS / 1_000} s or ${MAX_HEAP_MIB} MiB for this edit: make its patterns simpler`;
