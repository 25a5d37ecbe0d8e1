/** The check of `kubectl reload doctor` for workloads with both a sidecar and an autoscaler. */

import { PODS, pathIn } from '../../lib/kube/client.ts';
import {
  AUTOSCALERS,
  joinBounds,
  stripAutoscaler,
  stripLimitRange,
} from '../../lib/workloads/namespace-limits.ts';
import { stripPod } from '../../lib/workloads/pods.ts';
import { sayAutoscaling } from '../../lib/workloads/sidecar-share.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { type Finding, undecided } from './checks.ts';

/** Objects that the user may not list give no finding. */
export async function checkAutoscalers({ kube, namespace }: Cluster): Promise<readonly Finding[]> {
  const list = <Raw, T>(resource: typeof PODS, strip: (raw: Raw) => T) =>
    listAll(kube, pathIn(resource, namespace), strip).catch(() => []);
  const autoscalers = await list(AUTOSCALERS, stripAutoscaler);
  if (autoscalers.length === 0) return [];
  const pods = await list(PODS, stripPod);
  const ranges = await list({ apiVersion: 'v1', plural: 'limitranges' }, stripLimitRange);
  return sayAutoscaling(pods, autoscalers, joinBounds(ranges)).map((note) =>
    undecided('the sidecar suits each autoscaler', note),
  );
}
