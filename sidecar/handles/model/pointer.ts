/**
 * Parses `model.json`, the file in the user's ConfigMap that says which version of an ML model the
 * pods should serve.
 */

import { parseQuantity } from '../../../crds/quantity.ts';
import { isObject, parseJson } from '../../../lib/text/json.ts';
import { findJsonMistake } from '../../../lib/text/paste-mistakes.ts';

/** The content of `model.json`. */
export type Model = {
  readonly name: string;
  readonly version: string;
  /** The location of the files, for servers that load them from a URI. */
  readonly uri: string | null;
  /** The files that the sidecar downloads before the server loads the version. */
  readonly files: readonly ModelFile[];
  /** The memory that the version needs, in bytes. Null if it is unknown. */
  readonly memory: number | null;
};

export type ModelFile = {
  /** Relative to the folder of the version, such as `1/model.onnx`. */
  readonly path: string;
  /** `https://…` */
  readonly uri: string;
  readonly sha256: string;
};

const NAME = /^[A-Za-z0-9][\w.-]{0,127}$/;
/**
 * A version begins with a digit and has no `-`. So `fraud-2` is a version of `fraud`, and
 * `fraud-eu` is another model.
 */
const VERSION = /^v?[0-9][\w.]{0,62}$/;

/**
 * The name of a version on the server, such as `fraud-2`. Each version is a separate model there,
 * so two can be loaded at once.
 */
export function idOf({ name, version }: Pick<Model, 'name' | 'version'>): string {
  return `${name}-${version}`;
}

export function isVersionOf(name: string, id: string): boolean {
  return id.startsWith(`${name}-`) && VERSION.test(id.slice(name.length + 1));
}

/** Parses `model.json`. Throws an error that names the invalid field. */
export function parseModel(text: string, key: string): Model {
  // `trim` also removes a BOM.
  const json = parseJson(text.trim());
  const mistake = json === undefined ? findJsonMistake(text) : null;
  if (mistake !== null) throw new Error(`${key} is not valid JSON: ${mistake}`);
  if (!isObject(json))
    throw new Error(`${key} must be a JSON object such as {"name": "fraud", "version": "2"}`);
  const { name, version, uri = null, files = [], memory = null } = json;
  // JSON reads 1.10 as 1.1, and 2.0 as 2. Those are the names of other versions.
  const isInteger = Number.isSafeInteger(version) && !/"version"\s*:\s*\d+[.eE]/.test(text);
  if (typeof version === 'number' && !isInteger)
    throw new Error(`${key}: version must be an integer, or be in quotes, such as "1.10"`);
  const versionText = typeof version === 'number' ? String(version) : version;
  if (typeof name !== 'string' || !NAME.test(name))
    throw new Error(`${key}: name must be a model's name, such as "fraud"`);
  if (typeof versionText !== 'string' || !VERSION.test(versionText))
    throw new Error(
      `${key}: version must begin with a digit, and have only letters, digits, . and _, such as "2" or "v1.4"`,
    );
  if (uri !== null && typeof uri !== 'string') throw new Error(`${key}: uri must be a string`);
  return {
    name,
    version: versionText,
    uri,
    files: parseFiles(files, key),
    memory: parseMemory(memory, key),
  };
}

const MAX_FILES = 256;
/** Such as `1/model.onnx`: no part begins with a dot. */
const PATH = /^[\w][\w.+=@-]{0,127}(\/[\w][\w.+=@-]{0,127}){0,7}$/;

function parseFiles(value: unknown, key: string): readonly ModelFile[] {
  if (!Array.isArray(value) || value.length > MAX_FILES)
    throw new Error(`${key}: files must be a list of at most ${MAX_FILES}`);
  const files = value.map((each: unknown): ModelFile => {
    const { path, uri, sha256 } = { ...(each as Readonly<Record<string, unknown>> | null) };
    if (typeof path !== 'string' || !PATH.test(path))
      throw new Error(
        `${key}: path of a file must be a path below the version's folder, such as "1/model.onnx"`,
      );
    if (typeof uri !== 'string' || !uri.startsWith('https://') || !URL.canParse(uri))
      throw new Error(`${key}: uri of ${path} must begin with https://`);
    if (typeof sha256 !== 'string' || !/^[0-9a-f]{64}$/.test(sha256))
      throw new Error(`${key}: sha256 of ${path} must have 64 hex digits`);
    return { path, uri, sha256 };
  });
  if (new Set(files.map(({ path }) => path)).size < files.length)
    throw new Error(`${key}: files has a path twice`);
  return files;
}

/** A whole number of bytes. `500m` is a quantity too, but means half a byte. */
const MEMORY = /^\d{1,15}([KMGT]i|[kMGT])?$/;

function parseMemory(value: unknown, key: string): number | null {
  if (value === null) return null;
  const text = typeof value === 'number' || typeof value === 'string' ? String(value) : '';
  if (!MEMORY.test(text)) throw new Error(`${key}: memory must be a quantity such as "4Gi"`);
  return parseQuantity(text);
}
