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
  const { owner, template: green, unfinished } = workload;
  const record = unfinished?.template === green.name ? unfinished : undefined;
  const isOpen = isActive(facts.rollout) && record?.rollout === facts.rollout.number;
  // After the promotion, only the record knows which template was blue.
  const nameOfBlue = isOpen ? record.from : owner.promotion?.stable;
  const blue = owner.templates.find(({ name }) => name === nameOfBlue) ?? green;
  const release: NewRelease = {
    owner,
    keepsOldTemplate: hasReplicaSets(owner),
    template: green,
    from: blue,
    isSameSpec: blue.spec === green.spec,
    noWaves: 'Argo',
    triedWith: record?.revision ?? null,
  };
  if (isOpen) return { ...release, stage: 'open' };
  const hasGreen = blue !== green;
  if (!hasGreen) return hasOlderPods(owner) ? { ...release, stage: 'passed' } : null;

  // Whether an earlier try has failed is Argo's concern, so the question leaves that try out.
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
 * Whether the sources' edit joins green. Otherwise it waits for the end of Argo's release.
 *
 * | Green's pods                                              | The edit                         |
 * | --------------------------------------------------------- | -------------------------------- |
 * | all Ready ones have the edit, or came in the same upgrade | joins                            |
 * | a Ready one has older content                             | waits: it would skip their steps |
 * | none is Ready, and one fails                              | joins: it may be the fix         |
 * | have run other content, and are away, as after a drain    | waits                            |
 * | are starting                                              | joins: Argo has proved nothing   |
 */
export function takesEdit(facts: Facts, { template, triedWith }: NewRelease): boolean {
  const edit = liveRevision(facts.source);
  const cameTogether = cameWithEdit(template, facts);
  const pods = facts.situation.pods.filter((pod) => pod.template === template.name);
  const ready = pods.filter((pod) => pod.ready);
  const hasEdit = (pod: TargetPod) => isPinnedTo(pod, edit) || pod.running?.revision === edit;
  const hasJustMissedEdit = (pod: TargetPod) => cameTogether && isSince(pod.bornAt, template.since);
  if (ready.length > 0) return ready.every((pod) => hasEdit(pod) || hasJustMissedEdit(pod));
  if (pods.some((pod) => isFailing(pod, facts))) return true;
  // A template has a record once it has been tried, or has passed without an edit.
  const hasRecord = facts.state.releases.some((it) => it.template === template.name);
  const hasRunOtherContent = hasRecord && triedWith !== edit && !cameTogether;
  return !hasRunOtherContent;
}

/** Whether we leave the pod alone, while our part of the release is not open. */
export function isLeftToArgo(facts: Facts, pod: TargetPod, release: Release): boolean {
  const { template: green, from: blue, stage } = release;
  // A sidecar needs its first files in any case.
  if (pod.phase === 'booting' || pod.template === blue.name) return false;
  // Argo is about to remove the pods of a template that is neither blue nor green.
  if (pod.template !== green.name) return true;

  // When Argo retries green, some of its pods may still have the edit. They keep it, unless that
  // edit is refused.
  const { stable, candidate, quarantined } = facts;
  const revision = pod.running?.revision;
  const isAboutToOpen = stage === 'waiting' && candidate === null;
  const isRefused = quarantined.some((it) => it.revision === revision && !it.withdrawn);
  return isAboutToOpen && revision !== stable && !isRefused;
}
