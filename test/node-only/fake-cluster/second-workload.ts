/**
 * Adds the workload `api` beside the workload `web` of a fake cluster. Both read the same sources.
 * `web.runs` then plays both, and `web.text` edits the config of both.
 */

import type { Revision, Situation } from '../../../lib/model/situation.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { describeDependency } from '../../../operator/observe/policies/observe-dependencies.ts';
import { type OtherPolicy, stopsOthers, whoseTurn } from '../../../operator/plan/holds/index.ts';
import { FakeCluster } from './fake-cluster.ts';
import { runControllers, runKubelet } from './kubernetes.ts';
import { offerSlots, reconcileIfDue, runDetachedQueue } from './replaced-pods.ts';
import { isSameData } from './same-data.ts';
import { aTemplate, aWorkload, type WorkloadKind } from './settings.ts';

export type Policies = 'one policy' | 'two policies';

/** Returns the fake cluster of `api`, which has no pods yet. Its first template is `a1`. */
export function addSecondWorkload(
  web: FakeCluster,
  kind: WorkloadKind,
  replicas: number,
  policies: Policies,
): FakeCluster {
  const owner = workloadId(kind, 'api');
  const api = new FakeCluster(web.driver, web.policy, { ...aWorkload(kind, replicas), owner });
  api.templates = [aTemplate(owner, 'a1', 1)];
  api.app.startsInMs = web.app.startsInMs;
  api.app.probe = web.app.probe;
  const added = policies === 'one policy' ? sharePolicy(web, api) : shareSource(web, api);
  web.listNeighbours = () => added.pods;
  added.listNeighbours = () => web.pods;
  return added;
}

function sharePolicy(
  web: FakeCluster,
  { workload, templates, pods, controller, app }: FakeCluster,
): FakeCluster {
  // All other fields belong to the policy or the cluster, so `api` reads them from `web`.
  const api: FakeCluster = Object.assign(Object.create(web), {
    workload,
    templates,
    pods,
    controller,
    app,
  });
  const { observe, act } = web.driver;
  const reconcile = watch(web, () => [api.pods, api.templates, api.workload]);
  web.driver = {
    observe: () => {
      const [first, second] = [observe(web), observe(api)];
      return {
        ...first,
        pods: [...first.pods, ...second.pods],
        removed: [...first.removed, ...second.removed],
        workloads: [...first.workloads, ...second.workloads],
        kept: [...new Set([...first.kept, ...second.kept])],
      };
    },
    act: (_, situation, plan) => {
      const news = [web, api].flatMap((fake) => act(fake, situation, plan));
      const both = {
        slots: web.slots,
        contents: web.contents,
        pods: [...web.pods, ...api.pods],
        templates: [...web.templates, ...api.templates],
      };
      if (plan.restarts !== null)
        offerSlots(both, { ...situation, progress: plan.progress }, plan.restarts);
      return news;
    },
    playSecond: () => playBoth([web, api], reconcile),
  };
  return api;
}

function shareSource(web: FakeCluster, api: FakeCluster): FakeCluster {
  Object.assign(api, {
    cluster: web.cluster,
    logEntries: web.logEntries,
    log: (what: string) => web.log(`api: ${what}`),
  });
  Object.defineProperty(api, 'now', { get: () => web.now });
  const { driver } = web;
  const observeBeside = (other: FakeCluster) => (fake: FakeCluster) => ({
    ...driver.observe(fake),
    turn: findTurn(fake, other),
    candidateRefusedBy: findRefuser(fake, other),
    dependencies: findDependencies(fake, other),
  });
  const reconcileWeb = watch(web, () => api.progress);
  const reconcileApi = watch(api, () => web.progress);
  const reconcile = () => {
    if (api.text !== web.text) api.text = web.text;
    reconcileWeb();
    reconcileApi();
  };
  api.driver = { ...driver, observe: observeBeside(web) };
  web.driver = {
    ...driver,
    observe: observeBeside(api),
    playSecond: () => playBoth([web, api], reconcile),
  };
  return api;
}

/** As `waitForTurn` does. These reconciles never overlap, so no policy has to claim its turn. */
function findTurn(
  { source, progress: own, now }: FakeCluster,
  other: FakeCluster,
): Situation['turn'] {
  if (source.kind !== 'present') return null;
  if (own?.stable == null || own.stable === source.revision) return null;
  return whoseTurn(describeOther(other, source.revision), now);
}

/** As `findCandidateRefuser` does. */
function findRefuser(
  { progress: own, contents, now }: FakeCluster,
  other: FakeCluster,
): string | undefined {
  if (own?.candidate == null || own.candidate === own.stable) return undefined;
  if (contents.get(own.candidate)?.secret !== contents.get(own.stable ?? '')?.secret)
    return undefined;
  return describeOther(other, own.candidate).find((it) => stopsOthers(it, now))?.name;
}

function describeOther({ progress, workload, pods }: FakeCluster, edit: Revision): OtherPolicy[] {
  if (progress === null) return [];
  return [
    {
      name: workload.owner.name,
      progress,
      hasPods: pods.length > 0,
      hasClaimed: false,
      containsEdit: (revision) => revision === edit,
      countReaders: () => pods.length,
    },
  ];
}

/** As `observeDependencies` does. */
function findDependencies(
  { progress: own }: FakeCluster,
  { progress, workload, pods }: FakeCluster,
) {
  if (own?.candidate == null || own.candidate === own.stable || workload.wanted !== 1) return [];
  const hasEdit = (progress?.candidate ?? progress?.stable) === own.candidate;
  return hasEdit ? [describeDependency(workload.owner.name, pods)] : [];
}

/** Returns a `reconcileIfDue` that also reconciles after a change of `read()`. */
function watch(fake: FakeCluster, read: () => unknown): () => void {
  let before: unknown;
  return () => {
    if (!isSameData(read(), before)) fake.reconciledInputs = null;
    before = read();
    reconcileIfDue(fake);
  };
}

async function playBoth(fakes: readonly FakeCluster[], reconcile: () => void): Promise<void> {
  reconcile();
  for (const fake of fakes) {
    runDetachedQueue(fake);
    await runControllers(fake);
  }
  reconcile();
  for (const fake of fakes) runKubelet(fake);
}
