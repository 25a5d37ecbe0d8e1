/**
 * A StatefulSet whose `updateStrategy` has a `type` but no `rollingUpdate` still creates pods from
 * its old template. If two pods have that template, the two lowest ordinals are created from it
 * (`newVersionedStatefulSetPod` in Kubernetes). So the new template arrives only from the highest
 * ordinal down. A `partition` needs no rule here, because such a workload has no releases.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';

/** Whether the pod's successor would have the old template, if only this pod were deleted. */
export function returnsOnOldTemplate(
  { ordinal, template }: TargetPod,
  { oldTemplate, firstOrdinal }: Owner,
): boolean {
  if (oldTemplate === undefined || ordinal === undefined) return false;
  const otherOldPods = oldTemplate.pods - Number(template === oldTemplate.name);
  return ordinal < firstOrdinal + otherOldPods;
}

/**
 * Whether pods of this old template may get a release's content. An ordered StatefulSet creates no
 * pod of its new template while web-0 is down, so only new content can end that wait.
 */
export function mayGetContentFirst(template: string | undefined, owner: Owner): boolean {
  const { isOrdered = false, oldTemplate } = owner;
  return isOrdered && oldTemplate !== undefined && template === oldTemplate.name;
}
