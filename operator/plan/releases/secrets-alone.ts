/**
 * Keeps a refused edit from holding a revocation. Without us, a Secret reaches the pods whatever
 * else is in the sources. For example, stable has config A0 and password P0:
 * 1. A1 is refused, and stays in the sources.
 * 2. A person writes P1. A1 with P1 is tried first, because P1 may be what A1 lacked.
 * 3. That is refused, too. So A0 with P1 rolls out.
 *
 * A Secret that was written together with A1 may belong to it, as the password of a new user. It
 * goes alone only if pods mount it as a directory, because the kubelet would deliver it then.
 */

import { isByPerson } from '../../../lib/model/reasons.ts';
import type { Millis, Progress, Revision } from '../../../lib/model/situation.ts';

/** Edits with a longer pause between them are separate changes. */
export const APART_MS: Millis = 30_000;

/** A source that differs from stable. */
type Edit = { readonly isWrittenSecret: boolean; readonly isMounted: boolean; readonly at: Millis };

/** `splitsChange`: other sources were written together with these Secrets. */
type SecretChange<It> = { readonly edits: readonly It[]; readonly splitsChange: boolean };

/** The Secrets that may go without the other edits, the newest change first. */
export function listSecretChanges<It extends Edit>(
  edits: readonly It[],
): readonly SecretChange<It>[] {
  const changes: It[][] = [];
  for (const edit of edits.toSorted((a, b) => b.at - a.at)) {
    const change = changes.at(-1);
    const isPartOfIt = (change?.at(-1)?.at ?? Infinity) - edit.at <= APART_MS;
    if (change !== undefined && isPartOfIt) change.push(edit);
    else changes.push([edit]);
  }
  return changes
    .map((change) => {
      const splitsChange = change.some((it) => !it.isWrittenSecret);
      const mounted = change.filter((it) => it.isWrittenSecret && it.isMounted);
      return { edits: splitsChange ? mounted : change, splitsChange };
    })
    .filter((it) => it.edits.length > 0 && it.edits.length < edits.length);
}

/** What rolls out in place of `live`. Each of `alone` is stable with one change of Secrets. */
export function chooseSecretsAlone<It extends { readonly name: Revision }>(
  { candidate, quarantined }: Progress,
  live: It,
  alone: readonly It[],
  failsPreflight: (revision: It) => boolean,
): It | undefined {
  const running = alone.find(({ name }) => name === candidate);
  if (running !== undefined || alone.length === 0) return running;
  const failureOf = ({ name }: It) => quarantined.find(({ revision }) => revision === name);
  const reason = failureOf(live)?.reason;
  // A person who stops the edit stops its Secrets, too. A suspected edit has another try to come.
  const isRefused =
    reason === undefined ? failsPreflight(live) : !isByPerson(reason) && reason !== 'Suspected';
  if (!isRefused) return undefined;
  return alone.find((it) => failureOf(it) === undefined && !failsPreflight(it));
}
