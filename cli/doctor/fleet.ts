/** Checks that the members of the namespace's fleet share the sources that its class lists. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { sayFirstNames } from '../../lib/model/first-names.ts';
import { readFleetLabels, readMembership } from '../../lib/policy/fleet-membership.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { getNamespace } from '../cluster/operators.ts';
import { readNamespaces } from '../cluster/service-state.ts';
import { lookUpClasses } from '../manifests/surroundings.ts';
import { selectReaders } from '../show/change-groups.ts';
import { type Finding, passed, undecided } from './checks.ts';

/** A user who may not list all policies learns only about the own namespace. */
export async function checkFleet(cluster: Cluster): Promise<readonly Finding[]> {
  const ifUnreadable = nullIf('Forbidden', 'UnknownKind');
  const own = await getNamespace(cluster, cluster.namespace).catch(ifUnreadable);
  const labels = readFleetLabels(own?.metadata.labels);
  if (labels.name === '') return [];
  const classOf = await lookUpClasses(cluster);
  // The check of each policy reports a class that cannot be used.
  const listed = readMembership(labels, classOf)?.rules?.sources ?? [];
  if (listed.length === 0) return [];

  const [namespaces, all] = await Promise.all([
    readNamespaces(cluster, null).catch(ifUnreadable),
    listPolicies(cluster, { everywhere: true }).catch(ifUnreadable),
  ]);
  const fleet = { name: labels.name, listed };
  if (namespaces === null || all === null) {
    const policies = await listPolicies(cluster).catch(ifUnreadable);
    return policies === null ? [] : [checkMembers(fleet, [cluster.namespace], policies)];
  }
  const members = namespaces
    .filter(({ metadata }) => readFleetLabels(metadata.labels).name === fleet.name)
    .map(({ metadata }) => metadata.name);
  return [checkSources(fleet, all), checkMembers(fleet, members, all)];
}

type ListedSources = { readonly name: string; readonly listed: readonly string[] };

export function checkSources(fleet: ListedSources, policies: readonly ReloadPolicy[]): Finding {
  const title = `several members read each source that the fleet ${fleet.name} lists`;
  const lonely = fleet.listed.flatMap((source) => {
    const [first, second] = listReaders(fleet, source, policies);
    if (first === undefined) return `no member reads ${source}`;
    return second === undefined ? `only ${first} reads ${source}` : [];
  });
  if (lonely.length === 0) return passed(title);
  const advice =
    'if each member has its own name for it, list a pattern such as ConfigMap/*-config';
  return undecided(title, `${lonely.join(', ')}: ${advice}`);
}

export function checkMembers(
  fleet: ListedSources,
  members: readonly string[],
  policies: readonly ReloadPolicy[],
): Finding {
  const subject = members.length === 1 ? members[0] : 'each member';
  const title = `${subject} reads a source that the fleet ${fleet.name} lists`;
  const readers = new Set(fleet.listed.flatMap((it) => listReaders(fleet, it, policies)));
  const outside = members.filter((it) => !readers.has(it));
  if (outside.length === 0) return passed(title);
  return undecided(
    title,
    `no policy in ${sayFirstNames(outside)} reads ${fleet.listed.join(' or ')}, so edits there ignore the stages and the stop: add the source to spec.fleet.sources of the ReloadClass ${fleet.name}`,
  );
}

/** The namespaces in which a policy reads the listed source. */
function listReaders(
  { name }: ListedSources,
  source: string,
  policies: readonly ReloadPolicy[],
): readonly string[] {
  const readers = selectReaders(policies, name, source);
  return [...new Set(readers.map(({ metadata }) => metadata.namespace))];
}
