/**
 * Sets up one side of a `make suite NAME=twin` story, and performs the user's actions there. A side is either
 * the protected namespace or its unprotected twin. `git` is the simulated commit to deploy.
 */

import { pathOf, PODS } from '../../../../lib/kube/client.ts';
import { CLASS_ANNOTATION, PROTECT_LABEL } from '../../../../lib/kube/pod-marks.ts';
import { kubectl } from '../../../support/kubectl.ts';
import { until } from '../../../support/until.ts';
import type { Commit } from '../story/commits.ts';
import type { Action } from '../story/story.ts';
import { apply, isRefusal, manifest, pathTo } from './api.ts';
import {
  autoscaler,
  configMaps,
  type Placement,
  reloadClass,
  surroundings,
  workload,
  writtenPolicy,
} from './manifests.ts';
import { labelNodes, REAL_NODE } from './nodes.ts';
import type { Stage } from './stage.ts';

export type Side = Placement & {
  readonly stage: Stage;
  readonly isProtected: boolean;
  /** The paths of the ConfigMaps of the last deploy. */
  configPaths: ReadonlySet<string>;
};

const TIMEOUT_MS = 120_000;

export async function setUpSide(side: Side, git: Commit): Promise<void> {
  const { namespace, isProtected } = side;
  const { kube } = side.stage;
  const marks = {
    labels: { [PROTECT_LABEL]: 'true' },
    annotations: { [CLASS_ANNOTATION]: namespace },
  };
  if (isProtected) await apply(kube, reloadClass(namespace, git));
  await apply(kube, manifest('v1', 'Namespace', namespace, { metadata: isProtected ? marks : {} }));
  for (const object of [...surroundings(git), ...configMaps(git)])
    await apply(kube, object, namespace);
  if (isProtected && git.policy !== 'generated')
    await apply(kube, writtenPolicy(namespace, git), namespace);
  await deploy(side, git);
  if (git.hpa > 0) await setReplicas(side, git);
}

export async function tearDownSide(side: Side, git: Commit): Promise<void> {
  const { kube } = side.stage;
  await kube.remove(`/api/v1/namespaces/${side.namespace}`);
  if (git.kind === 'DaemonSet') await setReplicas(side, { ...git, replicas: 0 });
  if (side.isProtected) await kube.remove(pathTo(reloadClass(side.namespace, git)));
}

/** Kubernetes may refuse some actions, as it would refuse the person. Returns that message. */
export async function act(
  side: Side,
  { verb, argument }: Action,
  git: Commit,
): Promise<string | void> {
  switch (verb) {
    case 'apply':
      return await deploy(side, git);
    case 'replace':
      return await deploy(side, git, () => deleteWorkload(side, git, 'Background'));
    case 'recreate':
    case 'orphan':
      await deleteWorkload(side, git, verb === 'orphan' ? 'Orphan' : 'Foreground');
      return await deploy(side, git);
    case 'restart':
    case 'undo':
    case 'pause':
    case 'resume':
      return await kubectl(['-n', side.namespace, 'rollout', verb, `${git.kind}/web`]).then(
        () => {},
        String,
      );
    case 'scale':
      return await (git.hpa > 0 ? autoscale(side, git) : setReplicas(side, git));
    case 'delete':
    case 'evict':
      return await removePod(side, verb, argument);
    case 'label':
      return await setLabel(side, 'true');
    case 'unlabel':
      return await setLabel(side, null);
    case 'delete-old-sets':
      return await deleteOldSets(side);
  }
}

/** In Helm's order: the config, the workload, and the removal of config that the commit lacks. */
async function deploy(side: Side, git: Commit, beforeWorkload?: () => Promise<void>) {
  const { kube } = side.stage;
  const maps = configMaps(git);
  for (const map of maps) await apply(kube, map, side.namespace);
  await beforeWorkload?.();
  if (git.kind === 'DaemonSet') await setReplicas(side, git);
  await apply(kube, workload(git, side), side.namespace);
  const paths = new Set(maps.map((map) => pathTo(map, side.namespace)));
  if (git.prune > 0) for (const path of side.configPaths.difference(paths)) await kube.remove(path);
  side.configPaths = paths;
}

function workloadPath({ namespace }: Side, { kind }: Commit): string {
  return pathTo(manifest('apps/v1', kind, 'web'), namespace);
}

async function deleteWorkload(side: Side, git: Commit, propagationPolicy: string) {
  const { kube, findWorkload } = side.stage;
  await kube.remove(workloadPath(side, git), { propagationPolicy });
  await until('the workload is gone', () => !findWorkload(side.namespace), TIMEOUT_MS);
}

async function setReplicas(side: Side, git: Commit): Promise<void> {
  const { kube, shamNodes } = side.stage;
  const { kind, replicas } = git;
  const nodes = side.isSham ? shamNodes : [REAL_NODE];
  if (kind === 'DaemonSet') await labelNodes(kube, nodes, side.namespace, replicas);
  else await kube.patch(`${workloadPath(side, git)}/scale`, { spec: { replicas } }, 'merge');
}

/**
 * Makes the real HPA scale the workload, by briefly setting both its limits to the new count. An
 * HPA does not scale to or from zero, so we do that directly, as KEDA does.
 */
async function autoscale(side: Side, git: Commit): Promise<void> {
  const { namespace, stage } = side;
  const replicas = () => stage.findWorkload(namespace)?.spec.replicas;
  if (git.replicas > 0) await apply(stage.kube, autoscaler(git, git.replicas), namespace);
  if (git.replicas === 0 || replicas() === 0) await setReplicas(side, git);
  await until('the autoscaler has scaled', () => replicas() === git.replicas, TIMEOUT_MS);
  await apply(stage.kube, autoscaler(git), namespace);
}

async function removePod(
  { stage, namespace }: Side,
  verb: string,
  which: string,
): Promise<string | void> {
  const pod = stage.view(namespace).pods.at(which === 'newest' ? -1 : 0);
  if (pod === undefined) return 'there is no pod';
  const path = pathOf(PODS, { namespace, name: pod.name });
  try {
    if (verb === 'delete') await stage.kube.remove(path);
    else await stage.kube.create(`${path}/eviction`, manifest('policy/v1', 'Eviction', pod.name));
  } catch (error) {
    if (isRefusal(error)) return error.message;
    throw error;
  }
}

async function setLabel({ stage, namespace, isProtected }: Side, value: string | null) {
  const body = { metadata: { labels: { [PROTECT_LABEL]: value } } };
  if (isProtected) await stage.kube.patch(`/api/v1/namespaces/${namespace}`, body, 'merge');
}

async function deleteOldSets({ stage, namespace }: Side): Promise<void> {
  for (const { name } of stage.view(namespace).sets.slice(0, -1))
    await stage.kube.remove(pathTo(manifest('apps/v1', 'ReplicaSet', name), namespace));
}
