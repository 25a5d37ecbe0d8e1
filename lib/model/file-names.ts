/** A sidecar names a file by its source and its key, such as `configmaps/web/app.conf`. */

export type SourceKey = {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly key: string;
};

const MAX_NAMED_KEYS = 3;

export function parseFileName(file: string): SourceKey {
  const [folder, name = '', key = ''] = file.split('/');
  return { kind: folder === 'secrets' ? 'Secret' : 'ConfigMap', name, key };
}

/** Such as `ConfigMap/web`. */
export function sourceOfFile(file: string): string {
  const { kind, name } = parseFileName(file);
  return `${kind}/${name}`;
}

/** `a.conf and b.conf`, or `a.conf, b.conf, c.conf and 2 more`. */
export function sayKeys(files: readonly Pick<SourceKey, 'key'>[]): string {
  const keys = [...new Set(files.map(({ key }) => key))].toSorted();
  const more = keys.length - MAX_NAMED_KEYS;
  const named = more > 0 ? [...keys.slice(0, MAX_NAMED_KEYS), `${more} more`] : keys;
  return [named.slice(0, -1).join(', '), named.at(-1)].filter(Boolean).join(' and ');
}
