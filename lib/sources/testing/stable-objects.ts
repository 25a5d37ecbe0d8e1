import type { SourceKind } from '../content.ts';
import type { StableOwner } from '../stable.ts';
import { type aStore, at } from './a-store.ts';

/** `second`: an older policy has that source too. */
export const owner = (policy: string, second?: string): StableOwner => ({
  namespace: 'shop',
  policy,
  isSecondOn: ({ name }) => name === second,
});

export const web = { kind: 'ConfigMap' as const, name: 'web', keys: null, optional: false };

/** A watch that knows what the store has. */
export function versionsOf({ objects }: ReturnType<typeof aStore>) {
  return (kind: SourceKind, _: string, name: string) => {
    const object = objects.get(at(name, kind === 'Secret' ? 'secrets' : 'configmaps')) as {
      metadata: { resourceVersion: string };
    };
    return object?.metadata.resourceVersion ?? null;
  };
}
