/**
 * Finds an entry of `fleet.sources` that no member of the fleet reads. Such an entry is probably
 * mistyped, and edits of the source that was meant then ignore the stages and the stop.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { keyOf } from '../../../lib/kube/cache.ts';
import { readsListed } from '../../../lib/model/fleet.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { type FleetLabels, readMembership } from '../../../lib/policy/fleet-membership.ts';
import type { ClassLookup } from '../../../lib/policy/read-policy.ts';

export type MembersContext = {
  /** All policies, each with the newest status that the leader knows. */
  readonly listPolicies: () => readonly ReloadPolicy[];
  readonly fleetLabelsOf: (namespace: string) => FleetLabels;
  readonly classOf: ClassLookup;
  readonly now: () => Millis;
};

/** One search of all policies serves all members for this long. */
const SEARCH_INTERVAL_MS: Millis = 5_000;

export function createUnreadEntries({ listPolicies, fleetLabelsOf, classOf, now }: MembersContext) {
  /** By fleet: its first unread entry. A fleet without one is absent. */
  let unread = new Map<string, string>();
  let searchedAt = -Infinity;

  return {
    /** What the members of the fleet report, or null. */
    sayUnreadEntry: (fleet: string): string | null => {
      const entry = unread.get(fleet);
      if (entry === undefined) return null;
      return `no member of the fleet reads ${entry}, so edits may ignore the stages: correct that entry in spec.fleet.sources of the ReloadClass ${fleet}`;
    },
    /** Searches again if that is due. Returns the keys of the policies whose report has changed. */
    search: (): readonly string[] => {
      if (Math.abs(now() - searchedAt) < SEARCH_INTERVAL_MS) return [];
      searchedAt = now();
      const before = unread;
      const fleets = [
        ...Map.groupBy(listPolicies(), (it) => fleetLabelsOf(it.metadata.namespace).name),
      ];
      unread = new Map();
      for (const [name, members] of fleets) {
        const entry = findUnread(name, members);
        if (entry !== undefined) unread.set(name, entry);
      }
      return fleets
        .filter(([name]) => unread.get(name) !== before.get(name))
        .flatMap(([, members]) => members.map(keyOf));
    },
  };

  /**
   * The first entry of `fleet.sources` that no member reads. Undefined until some member has
   * recorded its sources.
   */
  function findUnread(name: string, members: readonly ReloadPolicy[]): string | undefined {
    const listed = readMembership({ name, stage: '' }, classOf)?.rules?.sources ?? [];
    const records = members.flatMap(({ status }) => status?.memory?.fleet ?? []);
    if (!records.some((it) => it.name === name)) return undefined;
    return listed.find((entry) => !records.some((it) => readsListed(it, entry)));
  }
}
