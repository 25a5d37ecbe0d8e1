import { Option } from 'commander';
import { allContainers, type PodManifest } from '../../lib/kube/pod-spec.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { pathOf, PODS, type KubeObject } from '../../lib/kube/client.ts';
import { INJECT_LABEL, isSidecar, PROTECT_LABEL } from '../../lib/kube/pod-marks.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { readSidecarReport } from '../cluster/pods.ts';
import { type Finding, renderFinding } from '../doctor/finding.ts';
import { checkInstallation } from '../doctor/installation.ts';
import { checkPod } from '../doctor/pod.ts';
import { checkOtherTools, checkPolicies } from '../doctor/policy.ts';
import { checkProtection } from '../doctor/protection.ts';
import { checkRights } from '../doctor/rights.ts';
import { onCluster } from './command.ts';

export const doctor = onCluster<{ readonly system?: string }>(
  {
    usage: 'doctor [pod]',
    description: 'find out what is wrong in the cluster, or with a pod, and what to change',
    example: 'kubectl reload doctor web-6d5f7c9b84-8x2lq',
    options: [
      new Option('--system <namespace>', "the operator's namespace; without it, doctor finds the operator by the labels of its Deployment"),
    ],
    exitCodes: '0 nothing is wrong; 1 something is wrong; 2 the command line is wrong.',
  },
  async ({ cluster, args: [pod], options: { system } }) => {
    const findings = [
      ...(await checkRights(cluster)),
      ...(await checkInstallation(cluster, system)),
      ...(await (pod ? checkNamedPod(cluster, pod) : checkPolicies(cluster))),
      ...(pod ? [] : [await checkProtection(cluster), ...(await checkOtherTools(cluster))]),
    ];
    const isUnhealthy = findings.some(({ problem, unknown }) => problem !== null && !unknown);
    return { exitCode: isUnhealthy ? 1 : 0, stdout: findings.map(renderFinding).join(''), stderr: [] };
  },
);

async function checkNamedPod(cluster: Cluster, name: string): Promise<readonly Finding[]> {
  const { kube, namespace } = cluster;
  const pod = await kube.get<PodManifest>(pathOf(PODS, { namespace, name }));
  if (pod === null) throw new Error(`there is no pod ${name} in the namespace ${namespace}`);
  const sidecars = allContainers(pod).flatMap((it) => (isSidecar(it.name) ? it.name : []));
  const reports = new Map(await Promise.all(sidecars.map(async (it) => [it, await readSidecarReport(kube, namespace, name, it)] as const)));
  return checkPod(
    pod,
    await listPolicies(cluster),
    (sidecar) => reports.get(sidecar) ?? 'its log was not read',
    await isNamespaceLabelled(cluster),
  );
}

/** Whether the Namespace has the inject label or the protect label. Null if the user may not read the Namespace. */
async function isNamespaceLabelled({ kube, namespace }: Cluster): Promise<boolean | null> {
  try {
    const found = await kube.get<KubeObject & { readonly metadata: { readonly labels?: Readonly<Record<string, string>> } }>(
      pathOf({ apiVersion: 'v1', plural: 'namespaces' }, { name: namespace }),
    );
    return [INJECT_LABEL, PROTECT_LABEL].some((label) => found?.metadata.labels?.[label] === 'true');
  } catch (error) {
    if (isKube(error, 'Forbidden')) return null;
    throw error;
  }
}
