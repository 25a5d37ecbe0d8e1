/**
 * Argo Rollouts paces and judges its own releases. We only keep each template's pods on their own
 * content. Here "blue" is Argo's stable template and "green" is the new one, also for a canary.
 *
 * | Stage   | When                                    | Blue   | Green     |
 * | ------- | --------------------------------------- | ------ | --------- |
 * | waiting | green has an edit that has not begun    | stable | stable    |
 * | open    | until steps/follow-argo.ts ends it      | stable | candidate |
 * | passed  | green has no edit, or there is no green | stable | stable    |
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { isFailing, isPinnedTo, isSince } from '../pods/index.ts';
import {
  type Facts,
  hasReplicaSets,
  isActive,
  liveRevision,
  type Release,
  type Snapshot,
} from '../state/index.ts';
import { type NewRelease, needsRollout, type Workload } from './needs-rollout.ts';
import { cameWithEdit } from './pairing.ts';
import { hasOlderPods } from './release-stages.ts';

export function findArgoRelease(facts: Facts, workload: Workload): Release | null {
  const { owner, template, unfinished } = workload;
  const record = unfinished?.template === template.name ? unfinished : undefined;
  const isOpen = isActive(facts.rollout) && record?.rollout === facts.rollout.number;
  // After the promotion, only the record knows which template was blue.
  const blue = isOpen ? record.from : owner.promotion?.stable;
  const from = owner.templates.find(({ name }) => name === blue) ?? template;
  const release: NewRelease = {
    owner,
    keepsOldTemplate: hasReplicaSets(owner),
    template,
    from,
    isSameSpec: from.spec === template.spec,
    noWaves: 'Argo',
    triedWith: record?.revision ?? null,
  };
  if (isOpen) return { ...release, stage: 'open' };
  if (from === template) return hasOlderPods(owner) ? { ...release, stage: 'passed' } : null;

  // Whether an earlier try has failed is Argo's concern.
  const untried = { ...release, triedWith: null };
  const hasEdit = needsRollout(facts, untried, { ...workload, unfinished: undefined });
  return { ...release, stage: hasEdit && takesEdit(facts, release) ? 'waiting' : 'passed' };
}

/** Argo has yet to promote or abort the template. */
export function awaitsPromotion({ owner, template }: NewRelease): boolean {
  const stable = owner.promotion?.stable;
  return stable != null && stable !== template.name;
}

/** The sources' edit belongs to a template whose pods Argo is creating, whether or not we wait. */
export function isEditOfArgoRelease(snapshot: Snapshot): boolean {
  const needsEdit = ({ stage, template }: Release) =>
    stage === 'waiting' || (stage === 'open' && cameWithEdit(template, snapshot));
  return snapshot.releases.filter(awaitsPromotion).some(needsEdit);
}

/**
 * Once a pod of green is Ready, Argo is proving that pod's content. A later edit must not slip into
 * the release. But if green fails, the edit may be its fix.
 */
export function takesEdit(facts: Facts, { template, triedWith }: NewRelease): boolean {
  const live = liveRevision(facts.source);
  const hasEdit = (pod: TargetPod) => isPinnedTo(pod, live) || pod.running?.revision === live;
  const hasJustMissedEdit = (pod: TargetPod) =>
    cameWithEdit(template, facts) && isSince(pod.bornAt, template.since);
  const green = facts.situation.pods.filter((pod) => pod.template === template.name);
  const serving = green.filter(({ ready }) => ready);
  if (serving.length > 0) return serving.every((pod) => hasEdit(pod) || hasJustMissedEdit(pod));
  // Green may also have no Ready pod because a drain has just taken it.
  const hasBegun =
    triedWith !== live && facts.state.releases.some((it) => it.template === template.name);
  return !hasBegun || cameWithEdit(template, facts) || green.some((pod) => isFailing(pod, facts));
}

/**
 * Outside of an open release, we leave two kinds of pods alone: those that Argo is about to remove,
 * and those of green that still have their edit when Argo retries.
 */
export function isLeftToArgo(facts: Facts, pod: TargetPod, release: Release): boolean {
  const { template, from, stage } = release;
  // A sidecar needs its first files in any case.
  if (pod.phase === 'booting' || pod.template === from.name) return false;
  if (pod.template !== template.name) return true;
  const { stable, candidate, quarantined } = facts;
  const revision = pod.running?.revision;
  const isRefused = quarantined.some((it) => it.revision === revision && !it.withdrawn);
  return stage === 'waiting' && candidate === null && revision !== stable && !isRefused;
}
