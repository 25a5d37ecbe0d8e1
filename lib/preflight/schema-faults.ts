import { type ChildProcess, execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type OutputUnit, type Schema, type SchemaDraft, Validator } from '@cfworker/json-schema';
import { parse } from 'yaml';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { sentence } from '../../operator/plan/words.ts';
import type { SourceContent } from '../sources/content.ts';
import { escaped, firstLine } from '../text/one-line.ts';

export type Entry = ReloadPolicySpec['preflight']['jsonSchema'][number];

/** JSON Schemas, and the sources that they are for, with files as text: it goes to another process as JSON. */
export type Question = {
  readonly sources: readonly (Pick<SourceContent, 'kind' | 'name'> & { readonly files: readonly { key: string; text: string }[] })[];
  readonly schemas: readonly Entry[];
};

/** Only the files that a schema is for. */
export function questionOf(sources: readonly Pick<SourceContent, 'kind' | 'name' | 'files'>[], schemas: readonly Entry[]): Question {
  const isMeant = (name: string, key: string) => schemas.some((entry) => entry.source === name && entry.key === key);
  const texts = sources.map(({ kind, name, files }) => ({
    kind,
    name,
    files: files.filter(({ key }) => isMeant(name, key)).map(({ key, bytes }) => ({ key, text: bytes.toString('utf8') })),
  }));
  return { sources: texts, schemas };
}

const DRAFTS: readonly (readonly [RegExp, SchemaDraft])[] = [
  [/draft-04/, '4'],
  [/draft-0[67]/, '7'],
  [/2019-09/, '2019-09'],
];
const PLACES_MAX = 3;
const WORDS_MAX = 120;

/** Where keys do not look as their schemas say; null where all do. Of a Secret no word is repeated: names in it may be secret, too. */
export function faultsBySchema({ sources, schemas }: Question): string | null {
  const found = schemas.flatMap((entry) => {
    const { source: name, key, schema } = entry;
    const source = sources.find((it) => it.name === name && it.files.some((file) => file.key === key));
    const file = source?.files.find((it) => it.key === key);
    if (source === undefined || file === undefined) return [`preflight.jsonSchema: no source ${name} has a key ${key}`];
    const what = `${source.kind} ${name}, key ${key}`;
    const fault = faultIn(file.text, key, schema);
    if (fault === null) return [];
    return [source.kind === 'Secret' ? `${what}: it is not what its JSON Schema asks for` : `${what}: ${fault}`];
  });
  return found.length === 0 ? null : sentence(found);
}

function faultIn(text: string, key: string, schema: Schema): string | null {
  let document: unknown;
  try {
    document = key.endsWith('.json') ? JSON.parse(text) : parse(text);
  } catch (error) {
    return `it is no ${key.endsWith('.json') ? 'JSON' : 'YAML'}: ${firstLine((error as Error).message, WORDS_MAX)}`;
  }
  try {
    const draft = DRAFTS.find(([pattern]) => pattern.test(schema.$schema ?? ''))?.[1] ?? '2020-12';
    const { valid, errors } = new Validator(schema, draft, false).validate(document);
    return valid ? null : innermost(errors).slice(0, PLACES_MAX).map(placed).join('; ');
  } catch (error) {
    return `its JSON Schema cannot be used: ${firstLine((error as Error).message, WORDS_MAX)}`;
  }
}

/** What a whole object or list lacks, whatever is wrong inside of it. */
const OF_THE_WHOLE = new Set(['required', 'dependentRequired', 'minProperties', 'maxProperties', 'minItems', 'maxItems', 'uniqueItems']);

/** They only say that what they point at was not held. */
const POINTERS = { $ref: true, $dynamicRef: true, allOf: true };

/** Of `/limits does not match` and `/limits/rate is no number`, the second: each error is told for all that encloses its place, too. */
function innermost(errors: readonly OutputUnit[]): readonly OutputUnit[] {
  const isInside = (inner: OutputUnit, outer: OutputUnit) => inner.instanceLocation.startsWith(`${outer.instanceLocation}/`);
  return errors.filter((it) => OF_THE_WHOLE.has(it.keyword) || !(it.keyword in POINTERS || errors.some((other) => isInside(other, it))));
}

/** `/limits/rate: Instance type "string" is invalid. Expected "number".` */
function placed({ instanceLocation, keyword, error }: OutputUnit): string {
  const why = keyword === 'false' ? 'the schema allows no such field' : firstLine(error, WORDS_MAX).replace(/\.$/, '');
  return `${escaped(instanceLocation.replace(/^#/, '') || '/')}: ${why}`;
}

/** From the start of the process to its answer. Node alone needs 50 ms of it, and a second on a busy machine. */
const MAX_MS = 5_000;
const MAX_MIB = 128;
/** Of the whole process, with Node itself. Regular expressions take memory outside of the heap, and the process shares the leader's limit. */
const MAX_RESIDENT_MIB = 256;
const LOOK_EVERY_MS = 50;

/** Beside the operator's own file, in a checkout and in its image. */
const PROGRAM = fileURLToPath(new URL(`schema-program${extname(import.meta.url)}`, import.meta.url));

export type Judged =
  | { readonly kind: 'good' }
  | { readonly kind: 'bad'; readonly message: string }
  | { readonly kind: 'too slow'; readonly message: string };

/**
 * What JSON Schemas say of sources, found out by a process that lives for this question alone. Schemas and documents are what tenants wrote: they may take
 * years, or all memory. A process can be killed. A thread cannot, while V8 compiles a regular expression.
 */
export function judgeApart(sources: readonly SourceContent[], schemas: readonly Entry[], maxMs = MAX_MS): Promise<Judged> {
  const question = JSON.stringify(questionOf(sources, schemas));
  const options = { timeout: maxMs, killSignal: 'SIGKILL', env: {} } as const;
  return new Promise((resolve, reject) => {
    const args = ['--disable-sigusr1', `--max-old-space-size=${MAX_MIB}`, PROGRAM];
    const child = execFile(process.execPath, args, options, (error, answer, complaint) => {
      if (error === null) {
        const message = JSON.parse(answer) as string | null;
        resolve(message === null ? { kind: 'good' } : { kind: 'bad', message });
      } else if (error.signal != null) resolve({ kind: 'too slow', message: TOO_SLOW });
      else reject(new Error(`the JSON Schemas could not be asked: ${complaint.slice(-500) || error.message}`));
    });
    killWhenLarge(child);
    // One that was killed does not read to the end.
    child.stdin?.on('error', () => {}).end(question);
  });
}

/** Does nothing where there is no /proc, as on macOS. */
function killWhenLarge(child: ChildProcess): void {
  const look = async () => {
    const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '');
    if (Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1]) > MAX_RESIDENT_MIB * 1024) child.kill('SIGKILL');
  };
  const timer = setInterval(() => void look(), LOOK_EVERY_MS);
  child.once('close', () => clearInterval(timer));
}

const TOO_SLOW = `preflight.jsonSchema needs more than ${MAX_MS / 1_000} s or ${MAX_MIB} MiB for this edit: make its patterns simpler`;
