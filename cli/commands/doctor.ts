/** The commands `doctor` and `version`. The checks of `doctor` are in cli/doctor/. */

import { Option } from 'commander';
import { PODS, pathOf } from '../../lib/kube/client.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { VERSION } from '../../lib/process/process.ts';
import { Problem } from '../../lib/text/problem.ts';
import { hasOptInLabel, isSidecar, sayExcluded } from '../../lib/workloads/pod-marks.ts';
import { allContainers, type PodManifest } from '../../lib/workloads/pod-spec.ts';
import { type Pod, stripPod } from '../../lib/workloads/pods.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { findPolicy, listPolicies } from '../cluster/objects.ts';
import {
  findOperators,
  getNamespace,
  listExcludedBy,
  type Namespace,
} from '../cluster/operators.ts';
import { isReady, listPods, readSidecarReport } from '../cluster/pods.ts';
import { describeServiceState } from '../cluster/service-state.ts';
import { findWorkload } from '../cluster/workloads.ts';
import { checkAutoscalers } from '../doctor/autoscalers.ts';
import {
  checkOtherTools,
  checkPolicy,
  checkProcessOne,
  checkRights,
  type Finding,
  failed,
  renderFinding,
} from '../doctor/checks.ts';
import { checkFleet } from '../doctor/fleet.ts';
import { checkInstallation } from '../doctor/installation.ts';
import { checkKubelets } from '../doctor/kubelets.ts';
import { checkLeftBehind } from '../doctor/left-behind.ts';
import { checkNetworkPolicies } from '../doctor/network-policies.ts';
import { checkPod } from '../doctor/pod.ts';
import { checkProtection } from '../doctor/protection.ts';
import { checkPullSecrets } from '../doctor/pull-secrets.ts';
import { describeError, done } from '../terminal/outcome.ts';
import { clusterCommand } from './command.ts';

export const doctor = clusterCommand<{ readonly system?: string }>(
  {
    usage: 'doctor [pod|name]',
    summary: 'Check the installation or a pod',
    description:
      'find out what is wrong in the cluster, or with a pod, and what to change. For a workload, check a pod that is not Ready, or else its first pod',
    example: 'kubectl reload doctor web-6d5f7c9b84-8x2lq',
    options: [
      new Option(
        '--system <namespace>',
        "the operator's namespace; without it, doctor finds the operator by the labels of its Deployment",
      ),
    ],
    exitCodes: '0 nothing is wrong; 1 something is wrong; 2 the command line is wrong.',
  },
  async ({ cluster: opened, args: [typed], options: { system } }) => {
    // Most checks need the policies.
    const cluster: Cluster = { ...opened, policyLists: new Map() };
    const pod = typed && (await choosePod(cluster, typed));
    const notices = await describeServiceState(cluster, { system });
    const rights = await checkRights(cluster);
    // If policies cannot be listed, the check of the installation reports that.
    const policies = listPolicies(cluster).catch(() => []);
    const others = await Promise.all([
      checkInstallation(cluster, system),
      policies.then((it) => checkKubelets(cluster.kube, it)),
      checkLeftBehind(cluster),
      checkPullSecrets(cluster, system),
      ...(pod
        ? [checkNamedPod(cluster, pod)]
        : [
            policies.then((all) => all.map(checkPolicy)),
            checkProtection(cluster),
            checkOtherTools(cluster).catch(skipIfUnreadable),
            checkFleet(cluster),
            checkAutoscalers(cluster),
          ]),
      checkProcessOne(cluster, pod),
      checkNetworkPolicies(cluster, { pod, system }).catch(skipIfUnreadable),
    ]);
    const findings = [rights, ...others.flat()];
    const isUnhealthy = findings.some(({ problem, unknown }) => problem !== null && !unknown);
    return {
      exitCode: isUnhealthy ? 1 : 0,
      stdout: [...notices, ...findings.map(renderFinding)].join(''),
      stderr: [],
    };
  },
);

/** A check is skipped if the user may not list its objects, or if the cluster lacks their kind. */
function skipIfUnreadable(error: unknown): readonly Finding[] {
  if (isKube(error, 'Forbidden', 'UnknownKind')) return [];
  throw error;
}

/**
 * `typed` is the user's argument: the name of a pod, a policy or a workload. Among several pods,
 * one that is not Ready is preferred.
 */
async function choosePod(cluster: Cluster, typed: string): Promise<string> {
  const { kube, namespace } = cluster;
  const name = typed.replace(/^pods?\//, '');
  const isPod = !name.includes('/') && (await kube.get(pathOf(PODS, { namespace, name }))) !== null;
  if (isPod) return name;
  const pods = await listPodsByName(cluster, name);
  const pod = pods.find((it) => !isReady(it)) ?? pods[0];
  if (pod === undefined) throw new Error(`there is no pod ${name} in the namespace ${namespace}`);
  return pod.name;
}

/** The pods of a policy or of a workload, which may have no policy. */
async function listPodsByName(cluster: Cluster, name: string): Promise<readonly Pod[]> {
  const policy = name.includes('/') ? null : await findPolicy(cluster, name);
  if (policy !== null) return await listPods(cluster, policy);
  const workload = await findWorkload(cluster, name);
  if (workload === null) return [];
  const path = pathOf(PODS, { namespace: cluster.namespace });
  return (await listAll(cluster.kube, path, stripPod)).filter(
    ({ owner }) => owner?.kind === workload.kind && owner.name === workload.metadata.name,
  );
}

async function checkNamedPod(cluster: Cluster, name: string): Promise<readonly Finding[]> {
  const { kube, namespace } = cluster;
  const pod = await kube.get<PodManifest>(pathOf(PODS, { namespace, name }));
  if (pod === null) throw new Error(`there is no pod ${name} in the namespace ${namespace}`);
  if (listExcludedBy(await findOperators(cluster).catch(() => [])).includes(namespace))
    return [failed('its namespace can opt in', sayExcluded(namespace))];
  const sidecars = allContainers(pod).flatMap((it) => (isSidecar(it.name) ? it.name : []));
  const reports = new Map(
    await Promise.all(
      sidecars.map(
        async (it) => [it, await readSidecarReport(kube, { namespace, name }, it)] as const,
      ),
    ),
  );
  const getReport = (sidecar: string) =>
    reports.get(sidecar) ?? new Problem('its log was not read');
  const hasLabel = (it: Namespace | null) => hasOptInLabel(it?.metadata.labels);
  const policies = await listPolicies(cluster);
  return checkPod(
    pod,
    policies,
    getReport,
    await getNamespace(cluster, namespace).then(hasLabel, nullIf('Forbidden')),
  );
}

export const version = clusterCommand(
  {
    usage: 'version',
    summary: 'Print the versions of the plugin and the operator',
    description: 'print the versions of this plugin and of the operator',
    example: 'kubectl reload version',
  },
  async ({ cluster }) => {
    const operators = await findOperators(cluster).then(
      (found) =>
        found
          .map(({ namespace, version }) => `${version ?? 'unknown'} in ${namespace}`)
          .join(', ') || 'not installed',
      (error: unknown) => `unknown: ${describeError(error)}`,
    );
    return done(`plugin: ${VERSION}\noperator: ${operators}`);
  },
);
