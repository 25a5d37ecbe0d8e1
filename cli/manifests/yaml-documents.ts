/** Reads and prints YAML and JSON as kubectl does. */

import { randomUUID } from 'node:crypto';
import { DEFAULT_SCHEMA, dump, FAILSAFE_SCHEMA } from 'js-yaml';
import { isMap, isObject, parseJson } from '../../lib/text/json.ts';
import { findMistakeIfJson, parseYaml, scalarType, UNKNOWN_TAGS } from '../../lib/text/yaml.ts';

const TRUE = /^(?:[yY]|[yY]es|YES|[oO]n|ON|[tT]rue|TRUE)$/;
const FALSE = /^(?:[nN]|[nN]o|NO|[oO]ff|OFF|[fF]alse|FALSE)$/;
const NULL = /^(?:~|[nN]ull|NULL|)$/;
const INTEGER_WITH_BASE = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+)$/i;
const DECIMAL = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i;
const NOT_FINITE = /^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;

/** Go's rules: `0644` is octal, `1_000` is a number, and `e2`, `10:30` and `1e999` are not. */
function readNumber(text: string): number | undefined {
  // JSON has no such numbers, so the checks of the field refuse the value.
  if (NOT_FINITE.test(text)) return Number.NaN;
  if (!/^[-+.\d]/.test(text)) return undefined;
  const separators = text.startsWith('.') ? /(?<=\d)_(?=\d)/g : /_/g;
  const digits = text.replaceAll(separators, '').replace(/^0b([-+])/, '$10b');
  const [, sign, integer] = INTEGER_WITH_BASE.exec(digits) ?? [];
  const size = Number(integer?.replace(/^0(?=\d)/, '0o'));
  if (size <= 2 ** 64) return sign === '-' ? 0 - size : size;
  return DECIMAL.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : undefined;
}

/**
 * kubectl applies `<<` where it stands, so it overwrites the keys above it. js-yaml would keep
 * them. So each `<<` becomes a key of its own with this prefix, and {@link addFields} merges it.
 */
const MERGE_MARK = '\0<<';

const BINARY = scalarType('binary', (text) => Buffer.from(text, 'base64').toString());

/** kubectl leaves dates as they are written. */
function createSchema(isBoolean: (text: string) => boolean) {
  return FAILSAFE_SCHEMA.extend({
    implicit: [
      scalarType('null', (text) => (NULL.test(text) ? null : undefined)),
      scalarType('bool', (text) => (isBoolean(text) ? TRUE.test(text) : undefined)),
      scalarType('int', readNumber),
      scalarType('float', readNumber),
      scalarType('merge-mark', (text) => (text === '<<' ? MERGE_MARK + randomUUID() : undefined)),
    ],
    explicit: [BINARY, ...UNKNOWN_TAGS],
  });
}

/** kubectl reads YAML 1.1, in which `on` is a boolean. */
const READ_SCHEMA = createSchema((text) => TRUE.test(text) || FALSE.test(text));
const SCHEMA_WITH_WORDS = createSchema((text) => /^(?:true|false)$/i.test(text));

export type ParseOptions = {
  /** This function is told of a repeated key, whose last value counts. */
  readonly warn?: ((message: string) => void) | undefined;
  /** Keeps `yes`, `on` and the like as strings, to show what the author wrote. */
  readonly keepsWords?: boolean;
};

/** Returns the value of each document in a file. Throws with the line number for invalid YAML. */
export function parseManifests(
  text: string,
  { warn, keepsWords = false }: ParseOptions = {},
): readonly unknown[] {
  const { objects, end } = parseJsonObjects(text);
  // YAML would take the comment in `"replicas": 3 // three` for a part of the value.
  const mistake = end < text.trimEnd().length ? findMistakeIfJson(text) : null;
  if (mistake !== null) throw new Error(mistake);
  // The blank lines keep the line numbers of errors right.
  const rest = text.slice(0, end).replaceAll(/[^\n]+/g, '') + text.slice(end);
  // For kubectl, a comment needs no blank after `---`.
  const yaml = rest.replaceAll(/^---#/gm, '--- #');
  const onRepeatedKey = (message: string) => {
    refuseJoinedObjects(yaml);
    warn?.(`${message}: only the last value counts`);
  };
  const schema = keepsWords ? SCHEMA_WITH_WORDS : READ_SCHEMA;
  const documents = yaml.trim() === '' ? [] : parseYaml(yaml, schema, onRepeatedKey);
  for (const document of documents) refuseBomInKey(document);
  return [...objects, ...documents].map(toApplied);
}

/** kubectl merges two objects without a `---` between them, and the first one is lost. */
function refuseJoinedObjects(yaml: string): void {
  const seen = new Set<string>();
  const repeatedAt = new Map<string, number>();
  for (const [i, line] of yaml.split('\n').entries()) {
    const key = /^\uFEFF?(---|(?:apiVersion|kind|metadata):)/.exec(line)?.[1];
    if (key === undefined) continue;
    if (key === '---') {
      seen.clear();
      repeatedAt.clear();
    } else if (!seen.has(key)) seen.add(key);
    else if (!repeatedAt.has(key)) repeatedAt.set(key, i + 1);
    if (repeatedAt.has('kind:') && repeatedAt.has('metadata:'))
      throw new Error(
        `a second object begins near line ${Math.min(...repeatedAt.values())}: put a line with --- before it`,
      );
  }
}

/** kubectl takes a BOM inside a document for a part of the next key. */
function refuseBomInKey(document: unknown): void {
  const key = Object.keys(isObject(document) ? document : {}).find((it) => it.startsWith('\uFEFF'));
  if (key !== undefined)
    throw new Error(
      `there is an invisible BOM before ${JSON.stringify(key.slice(1))}: save the file without a BOM`,
    );
}

const BRACE_OR_STRING = /[{}]|"[^"\\]*(?:\\.[^"\\]*)*"?/g;

/** A file may begin with JSON objects in a row, as `jq` prints them. They reach up to `end`. */
function parseJsonObjects(text: string): { readonly objects: unknown[]; readonly end: number } {
  const objects: unknown[] = [];
  let [end, depth] = [0, 0];
  if (!/^\s*\{/.test(text)) return { objects, end };
  for (const { 0: token, index } of text.matchAll(BRACE_OR_STRING)) {
    if (token === '{') depth += 1;
    if (token === '}') depth -= 1;
    if (depth > 0) continue;
    const object = parseJson(text.slice(end, index + 1));
    if (object === undefined) break;
    objects.push(object);
    end = index + 1;
  }
  return { objects, end };
}

/** Merges keys, and drops null fields, which Kubernetes treats as absent. */
function toApplied(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith(MERGE_MARK) ? '<<' : value;
  if (Array.isArray(value)) return value.map(toApplied);
  if (!isObject(value)) return value;
  const fields = new Map<string, unknown>();
  addFields(fields, value);
  // js-yaml turns a key that is a map into this text.
  if (fields.has('[object Object]'))
    throw new Error('a map is used as a key, as in {{ name }}: render the template first');
  return Object.fromEntries(
    [...fields].flatMap(([key, each]) => (each === null ? [] : [[key, toApplied(each)]])),
  );
}

function addFields(fields: Map<string, unknown>, map: unknown): void {
  if (!isMap(map)) throw new Error('<< needs a map, or a list of maps');
  const entries = Object.entries(map);
  // JavaScript moves a key such as `8080` to the front. It usually stands below `<<`.
  for (const [key, value] of [...entries, ...entries.filter(([it]) => /^\d+$/.test(it))]) {
    if (!key.startsWith(MERGE_MARK)) fields.set(key, value);
    // In a list, the first map wins.
    else for (const source of [value].flat().toReversed()) addFields(fields, source);
  }
}

/** A string is quoted if kubectl or another reader of YAML would take it for something else. */
const PRINT_SCHEMA = DEFAULT_SCHEMA.extend({ implicit: [scalarType('go-number', readNumber)] });

/** YAML that kubectl reads back as the same value: the namespace `no` is printed as `"no"`. */
export function printYaml(value: unknown, { sortKeys = false } = {}): string {
  const style = { quotingType: '"', lineWidth: -1, noRefs: true } as const;
  return dump(value, { ...style, schema: PRINT_SCHEMA, sortKeys });
}
