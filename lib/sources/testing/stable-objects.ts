/** Fixtures for the tests of the `<source>-stable` objects: see ../stable.ts. */

import type { SourceKind } from '../content.ts';
import type { StableOwner } from '../stable.ts';
import { type aStore, at } from './a-store.ts';

/** A policy in the namespace `shop`. `sharedSource` is a source that an older policy has too. */
export const owner = (policy: string, sharedSource?: string): StableOwner => ({
  namespace: 'shop',
  policy,
  isSecondOn: ({ name }) => name === sharedSource,
});

export const web = { kind: 'ConfigMap' as const, name: 'web', keys: null, optional: false };

/** Stands in for the watch: looks up an object's resourceVersion in the store, without any lag. */
export function versionsOf({ objects }: ReturnType<typeof aStore>) {
  return (kind: SourceKind, _: string, name: string) => {
    const object = objects.get(at(name, kind === 'Secret' ? 'secrets' : 'configmaps')) as {
      metadata: { resourceVersion: string };
    };
    return object?.metadata.resourceVersion ?? null;
  };
}
