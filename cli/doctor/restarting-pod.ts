import { REVISION_ANNOTATION } from '../../lib/inject/pin.ts';
import { type RawPod, stripPod } from '../../lib/kube/pods.ts';
import type { Finding } from './finding.ts';
import { INJECT_LABEL, SLOT_ANNOTATION, UNPINNABLE_ANNOTATION } from '../../lib/kube/pod-marks.ts';

const PINNED = 'its config is pinned';
const LABELLED = `it takes part by the label ${INJECT_LABEL}`;
/** Argo Rollouts puts it on its pods. */
const ROLLOUT = 'rollouts-pod-template-hash';

/** Of a pod whose policy gives it another revision by replacing it. `isLabelled`: its Namespace has the label; null where nobody may look. */
export function restartFindings(pod: RawPod, isLabelled: boolean | null): readonly Finding[] {
  const { annotations = {} } = pod.metadata;
  if (annotations[SLOT_ANNOTATION] !== undefined)
    return [replacedBy(pod), { what: `${PINNED} to revision ${annotations[REVISION_ANNOTATION]}`, wrong: null }];
  const unpinnable = annotations[UNPINNABLE_ANNOTATION];
  if (unpinnable !== undefined) return [replacedBy(pod), { what: PINNED, wrong: unpinnable }];
  const label = labelOf(pod, isLabelled);
  // The next rollout replaces it, and its successor is pinned.
  const live = 'it reads the live objects until the next rollout: it was made before its policy, or the webhook did not answer';
  return [replacedBy(pod), label, ...(label.wrong === null ? [{ what: live, wrong: null }] : [])];
}

function replacedBy(pod: RawPod): Finding {
  const what = 'its owner makes a successor';
  const { owner, isDetached } = stripPod(pod);
  if (isDetached) return { what: `${what}: this pod leaves when that is Ready`, wrong: null };
  if (owner !== null) return { what: `${what}: ${owner}`, wrong: null };
  const controller = pod.metadata.ownerReferences?.find((it) => it.controller === true);
  if (controller === undefined) return { what, wrong: 'no controller makes it again: let a Deployment make it' };
  const name = pod.metadata.labels?.[ROLLOUT] === undefined ? `${controller.kind} ${controller.name}` : 'an Argo Rollout';
  return {
    what,
    wrong: `it is of ${name}, and only pods of a Deployment, a StatefulSet or a DaemonSet are replaced: it keeps its config until it ends`,
  };
}

function labelOf({ metadata }: RawPod, isLabelled: boolean | null): Finding {
  const own = metadata.labels?.[INJECT_LABEL];
  if (own === 'false') return { what: LABELLED, wrong: 'its own is "false": remove it from the pod template' };
  if (own === 'true' || isLabelled === true) return { what: LABELLED, wrong: null };
  if (isLabelled === null)
    return { what: LABELLED, wrong: 'you may not read the labels of its namespace, and the pod has none', unknown: true };
  return {
    what: LABELLED,
    wrong: `neither the pod nor its namespace has it: kubectl label namespace ${metadata.namespace} ${INJECT_LABEL}=true`,
  };
}
