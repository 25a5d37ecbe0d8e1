import { readFileSync } from 'node:fs';
import { Option } from 'commander';
import { Misuse, sentenceOf } from '../terminal/outcome.ts';
import { read } from './yaml-documents.ts';

export type File = { readonly name: string; readonly text: string };

/** `-` is stdin. Throws in words where one cannot be read. */
export function readFiles(names: readonly string[]): readonly File[] {
  return names.map((name) => ({ name, text: textOf(name) }));
}

function textOf(name: string): string {
  try {
    return readFileSync(name === '-' ? 0 : name, 'utf8');
  } catch (error) {
    throw new Misuse(`${name}: ${sentenceOf(error)}`, { cause: error });
  }
}

export function fileOption(says = 'a file of manifests, or - for stdin; repeatable'): Option {
  return new Option('-f, --filename <file>', says).argParser(appended);
}

export function appended(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
}

/** An object of a file, and where it stands: `web.yaml, document 2`. */
export type Placed = { readonly place: string; readonly value: unknown };

/** What is in files, those of a List each for itself. Throws in words where one is no YAML. */
export function objectsIn(files: readonly File[]): readonly Placed[] {
  return files.flatMap(({ name, text }) =>
    valuesIn(name, text).flatMap((value, i): readonly Placed[] => {
      const place = `${name}, document ${i + 1}`;
      const { kind, items } = (value ?? {}) as { kind?: unknown; items?: unknown };
      return kind === 'List' && Array.isArray(items) ? items.map((it: unknown) => ({ place, value: it })) : [{ place, value }];
    }),
  );
}

function valuesIn(name: string, text: string): readonly unknown[] {
  try {
    return read(text).map(({ value }) => value);
  } catch (error) {
    throw new Misuse(`${name}: ${sentenceOf(error)}`, { cause: error });
  }
}
