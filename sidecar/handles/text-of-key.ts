import type { Context } from './kind.ts';

/** The text of a key in the files that the app is to run. Throws a sentence unless exactly one source has the key. */
export function textOfKey(key: string, { placed, read }: Pick<Context, 'placed' | 'read'>, field: string): string {
  const [file, other] = placed.files.filter((each) => each.key === key);
  if (file === undefined) throw new Error(`no source has the key ${key}, which ${field} names`);
  if (other !== undefined) throw new Error(`${file.source} and ${other.source} both have the key ${key}`);
  return read(placed, file.source, key);
}
