/** A chart's `checksum/config` changes the pod template with each edit, so no pod ever reloads. */

import type { PolicyDelivery } from '../../lib/delivery/policy-deliveries.ts';
import { HARMS, needsSidecar } from '../../lib/model/delivery.ts';
import { findChecksums } from '../../lib/workloads/checksums.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';

/** For `status` and `lint`. Only the chart knows which sources a checksum covers. */
export function warnOfChecksums(template: PodManifest, it: PolicyDelivery): readonly string[] {
  if (!needsSidecar(it) || it.reason === 'OnDelete') return [];
  const names = findChecksums(template.metadata?.annotations)
    .map(([name]) => name)
    .filter((name) => it.source.startsWith('Secret/') || !/secret/i.test(name));
  if (names.length === 0) return [];
  // We watch the files of pods that hold state, although their app may need the restart.
  const mayNeedRestart = it.delivery === 'Watch' && it.reason !== null && it.reason in HARMS;
  const advice = mayNeedRestart ? '' : ': to reload, remove that annotation from the pod template';
  return [`an edit that changes ${names.join(' or ')} replaces the pods anyway${advice}`];
}
