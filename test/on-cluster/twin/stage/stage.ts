/**
 * The "stage" is what all stories (test cases) of a `make suite NAME=twin` run share: one client,
 * one watch for each kind, the clock, the images and the fake nodes.
 */

import { randomBytes } from 'node:crypto';
import { type Kube, POLICIES, pathOf } from '../../../../lib/kube/client.ts';
import { createCluster } from '../../../support/cluster.ts';
import { until } from '../../../support/until.ts';
import type { View } from '../judge/view.ts';
import { beginHistory } from '../story/commits.ts';
import { FIRST_WORKLOAD, MAX_NODES } from '../story/shape.ts';
import { parseStory } from '../story/story.ts';
import { apply, manifest, pathTo } from './api.ts';
import { followApps } from './apps.ts';
import { type Clock, startClock } from './clock.ts';
import { createImageLoader } from './images.ts';
import { RUN_LABEL, workload } from './manifests.ts';
import { startShamNodes } from './nodes.ts';
import { type RawPolicy, type RawWorkload, viewPolicy, viewSet, viewWorkload } from './objects.ts';
import { installRefusals } from './refusals.ts';

export type Stage = {
  /** Such as `twin-3f2a`. The names of all namespaces, classes and nodes begin with it. */
  readonly run: string;
  readonly kube: Kube;
  readonly clock: Clock;
  readonly shamNodes: readonly string[];
  readonly nextName: () => string;
  readonly loadImage: (tag: string) => Promise<void>;
  readonly findWorkload: (namespace: string, name: string) => RawWorkload | undefined;
  readonly view: (namespace: string, name: string) => View;
  readonly close: () => Promise<void>;
};

export async function createStage({ hasDaemonSets }: { hasDaemonSets: boolean }): Promise<Stage> {
  const cluster = await createCluster();
  const { kube, follow } = cluster;
  const run = `twin-${randomBytes(2).toString('hex')}`;
  const home = manifest('v1', 'Namespace', run);
  const loadImage = createImageLoader();
  await Promise.all([apply(kube, home), loadImage('v0')]);
  const removeRefusals = await installRefusals(kube, run);

  const length = hasDaemonSets ? MAX_NODES : 0;
  const shamNodes = Array.from({ length }, (_, index) => `${run}-node-${index}`);
  const listPods = await followApps(cluster, run, shamNodes, () => clock.seconds());
  const removeNodes = await startShamNodes(kube, shamNodes);

  const followKind = (plural: string, onChange?: (object: RawWorkload) => void) =>
    follow(`/apis/apps/v1/${plural}`, onChange, { labelSelector: `${RUN_LABEL}=${run}` });
  const setWrites = new Map<string, number>();
  const sets = await followKind('replicasets', ({ metadata: { namespace, labels } }) => {
    const key = `${namespace}/${labels?.app}`;
    setWrites.set(key, (setWrites.get(key) ?? 0) + 1);
  });
  const kinds = ['deployments', 'statefulsets', 'daemonsets'];
  const workloads = await Promise.all(kinds.map((plural) => followKind(plural)));
  const policies = await follow<RawPolicy>(pathOf(POLICIES));
  const findWorkload = (namespace: string, name: string = FIRST_WORKLOAD) =>
    workloads.flatMap((it) => it.list(namespace)).find((it) => it.metadata.name === name);
  const clock = startClock(probeController, cluster.signal);
  let count = 0;

  /**
   * Changes an unprotected Deployment without pods, and waits until its controller has seen that.
   * The clock times this call to measure how much the cluster is lagging.
   */
  async function probeController(): Promise<void> {
    const generation = findWorkload(run)?.metadata.generation ?? 0;
    const [git] = beginHistory(parseStory(`replicas=0 history=${generation} :`));
    const isSeen = () => (findWorkload(run)?.status.observedGeneration ?? 0) > generation;
    await apply(kube, workload(git, { run, namespace: run, isSham: true }, FIRST_WORKLOAD), run);
    await until('the controller has seen a change', () => cluster.signal.aborted || isSeen());
  }

  return {
    run,
    kube,
    clock,
    shamNodes,
    nextName: () => `${run}-${++count}`,
    loadImage,
    findWorkload,
    view: (namespace, name) => ({
      ...viewWorkload(findWorkload(namespace, name)),
      pods: listPods(namespace).filter((pod) => pod.name.startsWith(`${name}-`)),
      sets: sets
        .list(namespace)
        .filter(({ metadata }) => metadata.labels?.app === name)
        .map(viewSet)
        .toSorted((a, b) => a.revision - b.revision),
      setWrites: setWrites.get(`${namespace}/${name}`) ?? 0,
      policy:
        policies
          .list(namespace)
          .filter(({ spec }) => (spec.targets.workload?.name ?? name) === name)
          .map(viewPolicy)[0] ?? null,
    }),
    close: async () => {
      await removeNodes();
      await removeRefusals();
      await kube.remove(pathTo(home));
      await cluster.close();
    },
  };
}
