/**
 * Adds the workload `api` beside the workload `web` of a fleet. Both read the same sources.
 * `web.runs` then plays both, and `web.text` edits the config of both.
 */

import type { Revision, Situation } from '../../../lib/model/situation.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { describeDependency } from '../../../operator/observe/policies/observe-dependencies.ts';
import { type OtherPolicy, stopsOthers, whoseTurn } from '../../../operator/plan/holds/index.ts';
import { Fleet } from './fleet.ts';
import { runControllers, runKubelet } from './kubernetes.ts';
import { offerSlots, reconcileIfDue, runDetachedQueue } from './replaced-pods.ts';
import { isSameData } from './same-data.ts';
import { aTemplate, aWorkload, type WorkloadKind } from './settings.ts';

export type Policies = 'one policy' | 'two policies';

/** Returns the fleet of `api`, which has no pods yet. Its first template is `a1`. */
export function addSecondWorkload(
  web: Fleet,
  kind: WorkloadKind,
  replicas: number,
  policies: Policies,
): Fleet {
  const owner = workloadId(kind, 'api');
  const api = new Fleet(web.driver, web.policy, { ...aWorkload(kind, replicas), owner });
  api.templates = [aTemplate(owner, 'a1', 1)];
  api.app.startsInMs = web.app.startsInMs;
  api.app.probe = web.app.probe;
  const added = policies === 'one policy' ? sharePolicy(web, api) : shareSource(web, api);
  web.listNeighbours = () => added.pods;
  added.listNeighbours = () => web.pods;
  return added;
}

function sharePolicy(web: Fleet, { workload, templates, pods, controller, app }: Fleet): Fleet {
  // All other fields belong to the policy or the cluster, so `api` reads them from `web`.
  const api: Fleet = Object.assign(Object.create(web), {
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
      const news = [web, api].flatMap((fleet) => act(fleet, situation, plan));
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

function shareSource(web: Fleet, api: Fleet): Fleet {
  Object.assign(api, {
    cluster: web.cluster,
    logEntries: web.logEntries,
    log: (what: string) => web.log(`api: ${what}`),
  });
  Object.defineProperty(api, 'now', { get: () => web.now });
  const { driver } = web;
  const observeBeside = (other: Fleet) => (fleet: Fleet) => ({
    ...driver.observe(fleet),
    turn: findTurn(fleet, other),
    candidateRefusedBy: findRefuser(fleet, other),
    dependencies: findDependencies(fleet, other),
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
function findTurn({ source, progress: own, now }: Fleet, other: Fleet): Situation['turn'] {
  if (source.kind !== 'present') return null;
  if (own?.stable == null || own.stable === source.revision) return null;
  return whoseTurn(describeOther(other, source.revision), now);
}

/** As `findCandidateRefuser` does. */
function findRefuser({ progress: own, contents, now }: Fleet, other: Fleet): string | undefined {
  if (own?.candidate == null || own.candidate === own.stable) return undefined;
  if (contents.get(own.candidate)?.secret !== contents.get(own.stable ?? '')?.secret)
    return undefined;
  return describeOther(other, own.candidate).find((it) => stopsOthers(it, now))?.name;
}

function describeOther({ progress, workload, pods }: Fleet, edit: Revision): OtherPolicy[] {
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
function findDependencies({ progress: own }: Fleet, { progress, workload, pods }: Fleet) {
  if (own?.candidate == null || own.candidate === own.stable || workload.wanted !== 1) return [];
  const hasEdit = (progress?.candidate ?? progress?.stable) === own.candidate;
  return hasEdit ? [describeDependency(workload.owner.name, pods)] : [];
}

/** Returns a `reconcileIfDue` that also reconciles after a change of `read()`. */
function watch(fleet: Fleet, read: () => unknown): () => void {
  let before: unknown;
  return () => {
    if (!isSameData(read(), before)) fleet.reconciledInputs = null;
    before = read();
    reconcileIfDue(fleet);
  };
}

async function playBoth(fleets: readonly Fleet[], reconcile: () => void): Promise<void> {
  reconcile();
  for (const fleet of fleets) {
    runDetachedQueue(fleet);
    await runControllers(fleet);
  }
  reconcile();
  for (const fleet of fleets) runKubelet(fleet);
}
