import { readFileSync } from 'node:fs';
import { Option } from 'commander';
import { Misuse, describeError } from '../terminal/outcome.ts';
import { parseManifests } from './yaml-documents.ts';

export type ManifestFile = { readonly name: string; readonly text: string };

/** The name `-` is stdin. Throws `Misuse` if a file cannot be read. */
export function readFiles(names: readonly string[]): readonly ManifestFile[] {
  return names.map((name) => ({ name, text: readText(name) }));
}

function readText(name: string): string {
  try {
    return readFileSync(name === '-' ? 0 : name, 'utf8');
  } catch (error) {
    throw new Misuse(`${name}: ${describeError(error)}`, { cause: error });
  }
}

export function fileOption(description = 'a file of manifests, or - for stdin; repeatable'): Option {
  return new Option('-f, --filename <file>', description).argParser(appended);
}

/** The parser of a repeatable option: it collects the values in a list. */
export function appended(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
}

/** An object from a file. `location` is such as `web.yaml, document 2`. */
export type LocatedObject = { readonly location: string; readonly value: unknown };

/** Parses the objects of all files, and unpacks each `List`. Throws `Misuse` for invalid YAML. */
export function parseObjects(files: readonly ManifestFile[]): readonly LocatedObject[] {
  return files.flatMap(({ name, text }) =>
    parseValues(name, text).flatMap((value, i): readonly LocatedObject[] => {
      const location = `${name}, document ${i + 1}`;
      const { kind, items } = (value ?? {}) as { kind?: unknown; items?: unknown };
      return kind === 'List' && Array.isArray(items) ? items.map((it: unknown) => ({ location, value: it })) : [{ location, value }];
    }),
  );
}

function parseValues(name: string, text: string): readonly unknown[] {
  try {
    return parseManifests(text).map(({ value }) => value);
  } catch (error) {
    throw new Misuse(`${name}: ${describeError(error)}`, { cause: error });
  }
}
