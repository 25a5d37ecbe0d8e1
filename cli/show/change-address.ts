/**
 * The address of a shared change, and the policies that it selects. The functions here are pure.
 *
 * | address                          | selects the policies whose own record has    |
 * | -------------------------------- | -------------------------------------------- |
 * | `change/v7`                      | that name                                    |
 * | `change/id:1a2b3c4d`             | that content                                 |
 * | `change/v7@ConfigMap/base`       | that name, on that listed source             |
 * | `change/v7@shops/ConfigMap/base` | that name, on that listed source of `shops`  |
 *
 * A tenant writes the name. So a name never leads to the content, and on to other namespaces.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { listedAs, type SharedChange } from '../../lib/model/fleet.ts';

export const CHANGE_PREFIX = 'change/';

/** A shared change, as one policy has recorded it. */
export type PolicyChange = {
  readonly policy: ReloadPolicy;
  readonly fleet: string;
  readonly change: SharedChange;
};

export function listChanges(policies: readonly ReloadPolicy[]): readonly PolicyChange[] {
  return policies.flatMap((policy) => {
    const record = policy.status?.memory?.fleet;
    return record?.changes.map((change) => ({ policy, fleet: record.name, change })) ?? [];
  });
}

/** The name comes first. An admin pastes it into a shell, and it must not look like an id. */
export function listAddresses({ name, id }: SharedChange): readonly string[] {
  const byName = name !== null && /^[\w.-]+$/.test(name) ? [CHANGE_PREFIX + name] : [];
  return [...byName, `${CHANGE_PREFIX}id:${id.slice(0, 8)}`];
}

/** Such as `shops/ConfigMap/base`. Changes with different scopes are never the same change. */
export function formatScope({ fleet, change }: PolicyChange): string {
  return `${fleet}/${listedAs(change)}`;
}

export function hasAddress(recorded: PolicyChange, address: string): boolean {
  const { change } = recorded;
  const suffixes = ['', `@${listedAs(change)}`, `@${formatScope(recorded)}`];
  return listAddresses(change).some((it) => suffixes.some((suffix) => it + suffix === address));
}

export type Selection = {
  readonly fleet: string;
  /** As the fleet lists it. */
  readonly source: string;
  readonly changes: readonly PolicyChange[];
};

/** What a command may touch. Throws unless the address matches exactly one listed source. */
export function selectChange(policies: readonly ReloadPolicy[], address: string): Selection {
  const matches = listChanges(policies).filter((it) => hasAddress(it, address));
  const [first] = matches;
  if (first === undefined) throw noSuchChange(address);
  const scopes = [...new Set(matches.map(formatScope))].toSorted();
  if (scopes.length > 1) {
    const choices = scopes.map((scope) => `${address.split('@')[0]}@${scope}`).join(' or ');
    throw new Error(`${address} matches ${scopes.length} changes. Name the source: ${choices}`);
  }
  // If a name was used twice for a source, the later change has replaced the earlier one.
  const latest = new Map(matches.map((it) => [formatReader(it), it]));
  return { fleet: first.fleet, source: listedAs(first.change), changes: [...latest.values()] };
}

/** The policy and the source that it reads. One commit changes each such pair at most once. */
export function formatReader({ policy: { metadata }, change }: PolicyChange): string {
  return `${metadata.namespace}/${metadata.name} ${change.source}`;
}

export function noSuchChange(address: string): Error {
  return new Error(`there is no ${address}: kubectl reload get -A lists the shared changes`);
}
