/** Lists what other webhooks have added to a workload's pods, for the table of its sources. */

import type { Pod } from '../../lib/kube/pods.ts';
import { isPin } from '../../lib/sources/revisions.ts';

/** `listed`: the sources that the table has already. A policy may name an added one. */
export function describeAdditions(
  pods: readonly Pod[],
  listed: readonly { readonly source: string }[],
) {
  const why = 'another webhook adds it';
  const isUnlisted = (source: string) =>
    !isPin(source) && !listed.some((it) => it.source === source);
  const sources = new Set(pods.flatMap(({ addedSources = [] }) => addedSources));
  const containers = new Set(pods.flatMap(({ addedContainers = [] }) => addedContainers));
  return [
    ...[...sources].filter(isUnlisted).map((source) => ({ source, delivery: 'Live', why })),
    ...[...containers].map((name) => ({ source: `container/${name}`, delivery: 'None', why })),
  ];
}
