/** Makes the rows of CronJobs and Jobs that read config. We never protect their pods. */

import { type KubeObject, pathIn } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { controllerIn, MANAGED_BY } from '../../lib/workloads/pod-marks.ts';
import { configIn, isClusterConfig } from '../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { formatWorkload } from '../cluster/workloads.ts';
import { findPodTemplate } from '../manifests/files.ts';
import { describeUnexamined } from './describe-workload.ts';
import { nameOtherWorkload } from './other-workloads.ts';
import type { ProtectionRow } from './protection-row.ts';

export const JOB_KINDS = ['CronJob', 'Job'];

type Job = KubeObject & {
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
};

/**
 * `pods` are the live pods. Those of a Job are covered by its row. Other pods that run to
 * completion, such as those of a workflow, get rows of their own.
 */
export async function readJobs(
  { kube }: Cluster,
  namespace: string | null,
  pods: readonly Pod[],
): Promise<readonly ProtectionRow[]> {
  const lists = JOB_KINDS.map(async (kind) => {
    const plural = `${kind.toLowerCase()}s`;
    const path = pathIn({ apiVersion: 'batch/v1', plural }, namespace);
    const describe = (job: Job) => (needsRow(job) ? describeJob({ ...job, kind }) : []);
    const rows = await listAll(kube, path, describe).catch(nullIf('Forbidden'));
    if (rows !== null) return rows.flat();
    const gap = { message: `not examined: you may not list ${plural}`, command: '' };
    return [{ ...describeUnexamined(namespace ?? '', formatWorkload(kind, '*')), gap }];
  });
  const others = pods.filter(
    ({ isJob, controller }) => isJob && controller?.apiVersion !== 'batch/v1',
  );
  const groups = Map.groupBy(others, (pod) => `${pod.namespace} ${nameOtherWorkload(pod)}`);
  const otherRows = [...groups.values()].flatMap((group) => {
    const sources = [...new Set(group.flatMap(({ refersTo = [] }) => refersTo))];
    const [pod] = group;
    return pod ? toRows(pod.namespace, nameOtherWorkload(pod), sources) : [];
  });
  return [...(await Promise.all(lists)).flat(), ...otherRows];
}

/** The CronJob stands for its Jobs. Our own Jobs are gates and preflight checks. */
function needsRow({ metadata, status }: Job): boolean {
  const hasEnded = status?.conditions?.some(
    (it) => ['Complete', 'Failed'].includes(it.type) && it.status === 'True',
  );
  const isOurs = metadata.labels?.[MANAGED_BY] === 'fleet-reload';
  return !hasEnded && !isOurs && controllerIn(metadata.ownerReferences ?? [])?.kind !== 'CronJob';
}

/** No row if the manifest refers to no ConfigMap or Secret. */
export function describeJob(manifest: object): readonly ProtectionRow[] {
  const template = findPodTemplate(manifest);
  if (template === null) return [];
  const { owner, namespace = '', pod } = template;
  return toRows(namespace, formatWorkload(owner.kind, owner.name), configIn(pod.spec));
}

function toRows(
  namespace: string,
  workload: string,
  references: readonly string[],
): readonly ProtectionRow[] {
  const sources = references.filter((it) => !isClusterConfig(it));
  if (sources.length === 0) return [];
  const why = 'its pods run to completion';
  return [
    {
      ...describeUnexamined(namespace, workload),
      isExamined: true,
      isJob: true,
      deliveries: sources.map((source) => ({ source, delivery: 'Live', why })),
      gap: {
        message: 'unprotected: Jobs get no waves and no rollback',
        command: '',
        isChosen: true,
      },
    },
  ];
}
