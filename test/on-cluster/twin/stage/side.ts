/**
 * Sets up one side of a `make suite NAME=twin` story, and performs the user's actions there. A side
 * is either the protected namespace or its unprotected twin. `git` is the simulated commit to
 * deploy.
 *
 * A deploy, a scale and a pause reach all workloads of the story. Other actions reach the first
 * one.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { PODS, pathOf } from '../../../../lib/kube/client.ts';
import { CLASS_ANNOTATION, PROTECT_LABEL } from '../../../../lib/workloads/pod-marks.ts';
import { kubectl } from '../../../support/kubectl.ts';
import { plugin } from '../../../support/plugin.ts';
import { until } from '../../../support/until.ts';
import { readyPods } from '../judge/view.ts';
import type { Commit } from '../story/commits.ts';
import { FIRST_WORKLOAD, listWorkloads } from '../story/shape.ts';
import type { Action, RefusedWrite } from '../story/story.ts';
import { apply, isRefusal, manifest, pathTo } from './api.ts';
import {
  autoscaler,
  type Placement,
  reloadClass,
  sources,
  surroundings,
  workload,
  writtenPolicy,
} from './manifests.ts';
import { labelNodes, REAL_NODE } from './nodes.ts';
import { REFUSE_LABEL } from './refusals.ts';
import { crashShamPod } from './sham-kubelet.ts';
import type { Stage } from './stage.ts';

export type Side = Placement & {
  readonly stage: Stage;
  readonly isProtected: boolean;
  /** The paths of the sources of the last deploy. */
  configPaths: ReadonlySet<string>;
};

const TIMEOUT_MS = 120_000;
/** Several times as long as a restart of sham pods takes. */
const PIPELINE_SECONDS = 40;
/** Auto may wait for the reads of two edits, and then replaces real pods. */
const VERDICT_SECONDS = 300;

export async function setUpSide(side: Side, git: Commit): Promise<void> {
  const { namespace, isProtected } = side;
  const { kube } = side.stage;
  const marks = {
    labels: { [PROTECT_LABEL]: 'true' },
    annotations: { [CLASS_ANNOTATION]: namespace },
  };
  if (isProtected) await apply(kube, reloadClass(namespace, git));
  await apply(kube, manifest('v1', 'Namespace', namespace, { metadata: isProtected ? marks : {} }));
  for (const object of [...surroundings(git), ...sources(git)])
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
      return await runRollout(side, verb, `${git.kind}/${FIRST_WORKLOAD}`);
    case 'pause':
    case 'resume':
      return await runRollout(side, verb, git.kind, ...listWorkloads(git));
    case 'scale':
      return await (git.hpa > 0 ? autoscale(side, git) : setReplicas(side, git));
    case 'delete':
    case 'evict':
      return await removePod(side, verb, argument);
    case 'crash':
      return await crashPods(side);
    case 'label':
      return await setLabel(side, PROTECT_LABEL, 'true');
    case 'unlabel':
      return await setLabel(side, PROTECT_LABEL, null);
    case 'delete-old-sets':
      return await deleteOldSets(side);
  }
}

/** Null allows all writes again. */
export function refuseWrites(side: Side, write: RefusedWrite | null): Promise<void> {
  return setLabel(side, REFUSE_LABEL, write);
}

/** Whether `kubectl rollout status` succeeds in time, as the last step of a pipeline. */
export async function isPipelineGreen(side: Side, git: Commit): Promise<boolean> {
  const timeout = `--timeout=${Math.ceil(PIPELINE_SECONDS * side.stage.clock.slowdown())}s`;
  const failure = await runRollout(side, 'status', `${git.kind}/${FIRST_WORKLOAD}`, timeout);
  if (!failure) return true;
  if (/timed out waiting|progress deadline/.test(failure)) return false;
  throw new Error(failure);
}

/** Runs `kubectl reload wait` for the first workload. Returns its exit code and its output. */
export async function awaitVerdict({ stage, namespace }: Side, git: Commit, signal: AbortSignal) {
  const seconds = Math.ceil(VERDICT_SECONDS * stage.clock.slowdown());
  const name = `${git.kind.toLowerCase()}/${FIRST_WORKLOAD}`;
  const { status, stdout, stderr } = await plugin(
    ['wait', name, '-n', namespace, `--timeout=${seconds}s`],
    { givenUp: signal, maxMs: seconds * 1000 + TIMEOUT_MS },
  );
  // 2 is a wrong command line.
  if (status === null || status === 2) throw new Error(`wait has given no verdict: ${stderr}`);
  return { exitCode: status, output: (stdout + stderr).replaceAll(/\s+/g, ' ') };
}

async function crashPods({ stage, namespace }: Side): Promise<void> {
  const pods = readyPods(stage.view(namespace, FIRST_WORKLOAD));
  await Promise.all(pods.map((pod) => crashShamPod(stage.kube, pod, namespace)));
}

function runRollout({ namespace }: Side, ...args: readonly string[]): Promise<string | void> {
  return kubectl(['-n', namespace, 'rollout', ...args]).then(() => {}, String);
}

/** In Helm's order: the config, the workload, and the removal of config that the commit lacks. */
async function deploy(side: Side, git: Commit, beforeWorkload?: () => Promise<void>) {
  const { kube } = side.stage;
  const maps = sources(git);
  for (const map of maps) await apply(kube, map, side.namespace);
  await beforeWorkload?.();
  if (git.kind === 'DaemonSet') await setReplicas(side, git);
  for (const name of listWorkloads(git)) {
    if (name !== FIRST_WORKLOAD) await sleep(git.apart * 1000 * side.stage.clock.slowdown());
    await apply(kube, workload(git, side, name), side.namespace);
  }
  const paths = new Set(maps.map((map) => pathTo(map, side.namespace)));
  if (git.prune > 0) for (const path of side.configPaths.difference(paths)) await kube.remove(path);
  side.configPaths = paths;
}

function workloadPaths({ namespace }: Side, git: Commit): readonly string[] {
  return listWorkloads(git).map((name) => pathTo(manifest('apps/v1', git.kind, name), namespace));
}

async function deleteWorkload(side: Side, git: Commit, propagationPolicy: string) {
  const { kube, findWorkload } = side.stage;
  for (const path of workloadPaths(side, git)) await kube.remove(path, { propagationPolicy });
  const areGone = () => listWorkloads(git).every((name) => !findWorkload(side.namespace, name));
  await until('the workloads are gone', areGone, TIMEOUT_MS);
}

async function setReplicas(side: Side, git: Commit): Promise<void> {
  const { kube, shamNodes } = side.stage;
  const { kind, replicas } = git;
  const nodes = side.isSham ? shamNodes : [REAL_NODE];
  if (kind === 'DaemonSet') return await labelNodes(kube, nodes, side.namespace, replicas);
  for (const path of workloadPaths(side, git))
    await kube.patch(`${path}/scale`, { spec: { replicas } }, 'merge');
}

/**
 * Makes the real HPA scale the workload, by briefly setting both its limits to the new count. An
 * HPA does not scale to or from zero, so we do that directly, as KEDA does.
 */
async function autoscale(side: Side, git: Commit): Promise<void> {
  const { namespace, stage } = side;
  const names = listWorkloads(git);
  const allHave = (replicas: number) =>
    names.every((name) => stage.findWorkload(namespace, name)?.spec.replicas === replicas);
  const setLimits = (max?: number) =>
    Promise.all(names.map((name) => apply(stage.kube, autoscaler(git, name, max), namespace)));
  if (git.replicas > 0) await setLimits(git.replicas);
  if (git.replicas === 0 || allHave(0)) await setReplicas(side, git);
  await until('the autoscaler has scaled', () => allHave(git.replicas), TIMEOUT_MS);
  await setLimits();
}

async function removePod(
  { stage, namespace }: Side,
  verb: string,
  which: string,
): Promise<string | void> {
  const pod = stage.view(namespace, FIRST_WORKLOAD).pods.at(which === 'newest' ? -1 : 0);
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

async function setLabel(
  { stage, namespace, isProtected }: Side,
  key: string,
  value: string | null,
) {
  const body = { metadata: { labels: { [key]: value } } };
  if (isProtected) await stage.kube.patch(`/api/v1/namespaces/${namespace}`, body, 'merge');
}

async function deleteOldSets({ stage, namespace }: Side): Promise<void> {
  for (const { name } of stage.view(namespace, FIRST_WORKLOAD).sets.slice(0, -1))
    await stage.kube.remove(pathTo(manifest('apps/v1', 'ReplicaSet', name), namespace));
}
