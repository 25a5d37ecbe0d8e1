import { Option } from 'commander';
import { allContainers, type PodManifest } from '../../lib/inject/pod-spec.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import { INJECT_LABEL, isSidecar } from '../../lib/kube/pod-marks.ts';
import type { KubeObject } from '../../lib/kube/watch-events.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { policiesIn } from '../cluster/objects.ts';
import { wordsOf } from '../cluster/pods.ts';
import { type Finding, told } from '../doctor/finding.ts';
import { installation } from '../doctor/installation.ts';
import { podFindings } from '../doctor/pod.ts';
import { otherTools, standings } from '../doctor/policy.ts';
import { rights } from '../doctor/rights.ts';
import { onCluster } from './command.ts';

export const doctor = onCluster<{ readonly system?: string }>(
  {
    usage: 'doctor [pod]',
    says: 'find out what is wrong in the cluster, or with a pod, and what to change',
    example: 'kubectl reload doctor web-6d5f7c9b84-8x2lq',
    options: [
      new Option('--system <namespace>', "the operator's namespace; without it, doctor finds the operator by the labels of its Deployment"),
    ],
    exitCodes: '0 nothing is wrong; 1 something is wrong; 2 the command line is wrong.',
  },
  async ({ cluster, args: [pod], options: { system } }) => {
    const found = [
      ...(await rights(cluster)),
      ...(await installation(cluster, system)),
      ...(await (pod ? findingsOf(cluster, pod) : standings(cluster))),
      ...(pod ? [] : await otherTools(cluster)),
    ];
    const isUnhealthy = found.some(({ wrong, unknown }) => wrong !== null && !unknown);
    return { exitCode: isUnhealthy ? 1 : 0, stdout: found.map(told).join(''), said: [] };
  },
);

async function findingsOf(cluster: Cluster, name: string): Promise<readonly Finding[]> {
  const { kube, namespace } = cluster;
  const pod = await kube.get<PodManifest>(pathOf({ apiVersion: 'v1', plural: 'pods' }, { namespace, name }));
  if (pod === null) throw new Error(`there is no pod ${name} in the namespace ${namespace}`);
  const sidecars = allContainers(pod).flatMap((it) => (isSidecar(it.name) ? it.name : []));
  const words = new Map(await Promise.all(sidecars.map(async (it) => [it, await wordsOf(kube, namespace, name, it)] as const)));
  return podFindings(pod, await policiesIn(cluster), (sidecar) => words.get(sidecar) ?? 'its log was not read', await isLabelled(cluster));
}

/** Null where the API server does not let us look. */
async function isLabelled({ kube, namespace }: Cluster): Promise<boolean | null> {
  try {
    const found = await kube.get<KubeObject & { readonly metadata: { readonly labels?: Readonly<Record<string, string>> } }>(
      pathOf({ apiVersion: 'v1', plural: 'namespaces' }, { name: namespace }),
    );
    return found?.metadata.labels?.[INJECT_LABEL] === 'true';
  } catch (error) {
    if (isKube(error, 'Forbidden')) return null;
    throw error;
  }
}
