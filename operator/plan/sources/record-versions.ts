/** Adds each source's present content to its history, and gives each version its verdict. */

import type { Millis, Progress } from '../../../lib/model/situation.ts';
import type {
  PartialRecord,
  RevokedVersion,
  SourceRecord,
  SourceVersion,
} from '../../../lib/model/source-table.ts';

/** Revoked versions stay beside these, for as long as stable or the candidate has them. */
const MAX_VERSIONS = 4;

/** The content that a source has now. */
type PresentVersion = {
  readonly digest: string | null;
  readonly editedAt: Millis;
  readonly isStable: boolean;
  /** The next rollout has this content. It may leave out an edit: see choose-content.ts. */
  readonly isNext: boolean;
};

type VersionFacts = Pick<Progress, 'edit'> & {
  /** By source. Null while the sources cannot be read. */
  readonly present: ReadonlyMap<string, PresentVersion> | null;
  readonly revoked: readonly RevokedVersion[];
  readonly now: Millis;
};

export function recordVersions(
  table: readonly SourceRecord[],
  facts: VersionFacts,
): readonly PartialRecord[] {
  const before = new Map(table.map(({ source, versions = [] }) => [source, versions]));
  const revoked = Map.groupBy(facts.revoked, ({ kind = 'Secret', name }) => `${kind}/${name}`);
  const followed = facts.present ?? before;
  return [...new Set([...followed.keys(), ...revoked.keys()])].flatMap((source) => {
    const history = withRevocations(before.get(source) ?? [], revoked.get(source) ?? []);
    const versions = withPresent(history, facts.present?.get(source), facts).filter(
      ({ verdict }, i, all) => verdict === 'revoked' || i >= all.length - MAX_VERSIONS,
    );
    return versions.length === 0 ? [] : [[source, { versions }] as const];
  });
}

/** A version whose revocation has ended is forgotten, so no old value of a Secret is listed. */
function withRevocations(
  history: readonly SourceVersion[],
  revoked: readonly RevokedVersion[],
): readonly SourceVersion[] {
  const unlisted = revoked.filter((it) => !history.some(({ digest }) => digest === it.digest));
  const all = [
    ...unlisted.map(({ digest }) => ({ digest, since: 0, verdict: 'revoked' as const })),
    ...history,
  ];
  return all.flatMap((version, i): readonly SourceVersion[] => {
    const found = revoked.find(({ digest }) => digest === version.digest);
    if (found === undefined) return version.verdict === 'revoked' ? [] : [version];
    // A content may have come back several times. One entry is enough to revoke it.
    if (i !== all.findLastIndex(({ digest }) => digest === found.digest)) return [];
    const { kind: _kind, name: _name, ...revocation } = found;
    return [{ ...revocation, since: version.since, verdict: 'revoked' }];
  });
}

function withPresent(
  history: readonly SourceVersion[],
  present: PresentVersion | undefined,
  { edit, now }: VersionFacts,
): readonly SourceVersion[] {
  if (present === undefined) return history;
  const { digest, editedAt, isStable, isNext } = present;
  const isFree = edit === null || edit.verdict === 'free' || (edit.isBypassFree && isNext);
  const verdictOfEdit = isFree ? 'trial' : edit.verdict;
  const verdict = isStable ? 'stable' : verdictOfEdit;
  const last = history.at(-1);
  if (last?.digest === digest) return history.with(-1, { digest, since: last.since, verdict });
  // The removal of a key may leave no time in the object.
  const since = last === undefined || editedAt > last.since ? editedAt : now;
  return [...history, { digest, since, verdict }];
}
