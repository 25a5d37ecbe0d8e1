/**
 * Builds the revision that takes a change of Secrets past a refused edit.
 * plan/releases/secrets-alone.ts makes the choice.
 */

import type { Millis, Progress } from '../../../lib/model/situation.ts';
import { findSource, type RevisionContent, revisionOf } from '../../../lib/sources/content.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { chooseSecretsAlone, listSecretChanges } from '../../plan/releases/index.ts';

type SecretsInput = {
  readonly progress: Progress;
  readonly stable: RevisionContent;
  readonly live: RevisionContent;
  /** By `ConfigMap/web`: when the source was last edited. */
  readonly editedAt: ReadonlyMap<string, Millis>;
  /** The sources that pods mount as a directory. */
  readonly mounted: ReadonlySet<string>;
  readonly failsPreflight: (revision: RevisionContent) => boolean;
};

/** Undefined if the live content is the one to go on with. */
export function findSecretsAlone(input: SecretsInput) {
  const { progress, stable, live, editedAt, mounted, failsPreflight } = input;
  if (live.name === stable.name) return undefined;
  const edits = live.sources
    .filter((source) => findSource(stable.sources, source)?.digest !== source.digest)
    .map((source) => ({
      source,
      isWrittenSecret: source.kind === 'Secret' && !source.isRenewed,
      isMounted: mounted.has(keyOfSource(source)),
      at: editedAt.get(keyOfSource(source)) ?? 0,
    }));
  const changes = listSecretChanges(edits);
  const alone = changes.map((change) => {
    const secrets = change.edits.map(({ source }) => source);
    return revisionOf([...stable.sources.filter((it) => !findSource(secrets, it)), ...secrets]);
  });
  const revision = chooseSecretsAlone(progress, live, alone, failsPreflight);
  if (revision === undefined) return undefined;
  const splitsChange = changes[alone.indexOf(revision)]?.splitsChange === true;
  const traits = { hidesEdit: 'failed', ...(splitsChange && { splitsChange }) } as const;
  return { revision, traits };
}
