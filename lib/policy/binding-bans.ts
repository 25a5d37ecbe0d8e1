/**
 * A live source, a source with `together: true` and an urgent edit each skip a part of the waves. A
 * binding class bans each of them, unless it says Allow. The operator applies the bans in every
 * reconcile, so they also cover objects that are older than the binding.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { Problem } from '../text/problem.ts';
import type { ClassLookup } from './read-policy.ts';

/** Each ban is a message for the user, or null if there is no ban. */
export type Bans = Readonly<Record<'live' | 'together' | 'urgent', string | null>>;

type Classes = {
  readonly bindingClassIn: (namespace: string) => string | null;
  readonly classOf: ClassLookup;
};

export function findBans(namespace: string, { bindingClassIn, classOf }: Classes): Bans {
  const name = bindingClassIn(namespace);
  if (name === null) return { live: null, together: null, urgent: null };
  const found = classOf(name);
  const spec = found instanceof Problem ? undefined : found;
  const ban = (field: 'liveSources' | 'togetherSources' | 'urgentEdits') =>
    spec?.[field] === 'Allow'
      ? null
      : `ReloadClass ${name} is binding in this namespace, and does not have ${field}: Allow`;
  return { live: ban('liveSources'), together: ban('togetherSources'), urgent: ban('urgentEdits') };
}

/** Says which field of the policy's sources is banned, or returns null. */
export function findBannedSource(
  { spec }: ReloadPolicy,
  field: 'live' | 'together',
  bans: Bans,
): string | null {
  if (bans[field] === null) return null;
  const source = sourcesOf(spec.sources).find((it) => it[field] === true);
  return source
    ? `${bans[field]}. Remove ${field}: true from ${source.kind} ${source.name} in spec.sources`
    : null;
}
