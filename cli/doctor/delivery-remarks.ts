/** What `status` adds to the reason of a delivery: restarts that a reload could save. */

import type { PolicyDelivery } from '../../lib/delivery/policy-deliveries.ts';
import { ANNOTATE_AUTO } from '../../lib/model/delivery.ts';
import { warnOfChecksums } from '../manifests/checksum-restarts.ts';
import type { WorkloadState } from './protection-row.ts';

export function createRemarks(state: WorkloadState): (it: PolicyDelivery) => readonly string[] {
  let reloadable: ReadonlyMap<string, string> | undefined;
  return (it) => {
    if (it.reason !== 'Replaceable') return warnOfChecksums(state.template, it);
    reloadable ??= findReloadable(state);
    const program = reloadable.get(it.source);
    return program === undefined ? [] : [`${program} can reload it: ${ANNOTATE_AUTO}`];
  };
}

/** For each source that a profile would reload with Auto, the name of the program. */
function findReloadable({ previewIn, preview, policies, classOf }: WorkloadState) {
  const className = preview?.className ?? policies[0]?.spec.className ?? null;
  const auto = previewIn?.({ sources: new Map(), classOf, className, namespaceDelivery: 'Auto' });
  const { sources = [], reloaded = null } = auto?.sidecarRefusal === null ? auto.deliveries : {};
  return new Map(
    sources.flatMap(({ source, delivery }) =>
      delivery === 'Reload' && reloaded !== null ? [[source, reloaded.profile.name] as const] : [],
    ),
  );
}
