/** Parses the text of a key into the documents that its JSON Schema checks. */

import { CORE_SCHEMA } from 'js-yaml';
import stripJsonComments from 'strip-json-comments';
import { findJsonMistake } from '../text/paste-mistakes.ts';
import { parseYaml, scalarType, UNKNOWN_TAGS } from '../text/yaml.ts';

const JSON_KEY = /\.jsonc?$/i;
/** YAML would read most files of these formats as one string, and find no fault in it. */
const OTHER_FORMAT = /\.(properties|toml|ini|cnf|env|xml|hcl|tf|tfvars|csv|tsv|lua|js|py|php|sh)$/i;

const INTEGER = /^(?:[-+]?\d+|0o[0-7]+|0x[\da-fA-F]+)$/;
const DECIMAL = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

function readFloat(text: string): number | undefined {
  if (/^\.(?:nan|NaN|NAN)$/.test(text)) return Number.NaN;
  if (/^[-+]?\.(?:inf|Inf|INF)$/.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  return DECIMAL.test(text) ? Number(text) : undefined;
}

/**
 * The core schema of YAML 1.2, in which `yes`, `on` and dates are strings. js-yaml's own numbers
 * differ from it: they include `0b11`, and lack `-.5`.
 */
const SCHEMA = CORE_SCHEMA.extend({
  implicit: [
    scalarType('int', (text) => (INTEGER.test(text) ? Number(text) : undefined)),
    scalarType('float', readFloat),
    scalarType('merge', (text) => (text === '<<' ? text : undefined)),
  ],
  explicit: [...UNKNOWN_TAGS],
});

/** Says why the fields in a key of this name cannot be checked, or returns null. */
export function refuseFormat(key: string): string | null {
  const extension = OTHER_FORMAT.exec(key)?.[0];
  return extension === undefined
    ? null
    : `a JSON Schema can check only JSON and YAML, and no ${extension} file: use preflight.command`;
}

export function formatOf(key: string): 'JSON' | 'YAML' {
  return JSON_KEY.test(key) ? 'JSON' : 'YAML';
}

/** `number` counts from 1. It is absent if the file has one document. */
export type ConfigDocument = { readonly value: unknown; readonly number?: number };

/** Leaves out empty documents, unless the file has no other. Throws if the text is not valid. */
export function parseDocuments(key: string, text: string): readonly ConfigDocument[] {
  if (formatOf(key) === 'JSON') return [{ value: parseJsonWithComments(text) }];
  const documents = parseYaml(text, SCHEMA)
    .map((value, index) => ({ value, number: index + 1 }))
    .filter(({ value }) => value !== null);
  return documents.length > 1 ? documents : [{ value: documents[0]?.value ?? null }];
}

function parseJsonWithComments(text: string): unknown {
  const json = stripJsonComments(text, { trailingCommas: true });
  try {
    return JSON.parse(json);
  } catch (error) {
    throw new Error(findJsonMistake(json) ?? (error as Error).message, { cause: error });
  }
}
