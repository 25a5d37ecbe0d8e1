/**
 * Reach (I1) and availability (I15) in releases. Each function returns a check for after each
 * second. A check judges what changed in that second, so it also holds after a drain or a scaling.
 */

import type { Pod } from '../../../lib/kube/pods.ts';
import type { Fleet } from '../fleet/index.ts';
import { isPromoted, isStableBroken } from './broken-stable.ts';
import type { AssertPromise } from './fleet-report.ts';
import { templateOfPod } from '../../../operator/observe/observe-workloads.ts';
import { allowedUnavailable, countReached } from '../../../operator/plan/pods/shares.ts';

/**
 * I1: the candidate reaches no more pods than the open wave allows, and config that every app
 * refuses reaches only one pod. Config is identified by its text, such as `good 3` or `bad 4`.
 */
export function checkReach(fleet: Fleet, promise: AssertPromise): () => void {
  const textsByUid = () => new Map(fleet.pods.map((pod) => [pod.uid, fleet.textOf(pod)]));
  let before = textsByUid();
  const stableTexts = new Set<string | undefined>();
  let maySkipWaves = false;
  const predecessors = trackPredecessors(fleet);
  return () => {
    predecessors.update();
    const { progress, workload } = fleet;
    const changed = fleet.pods.filter((pod) => fleet.textOf(pod) !== before.get(pod.uid));
    const booted = changed.filter(({ uid }) => (before.get(uid) ?? 'live') === 'live');
    before = textsByUid();
    // A new pod spec never gets older content, and a StatefulSet cannot make pods of its old one.
    const onNewSpec = booted.filter((pod) => isOnNewSpecOfStatefulSet(fleet, pod));
    const forced = onNewSpec.filter(
      (pod) => predecessors.of(pod) === undefined && fleet.revisionOf(pod) === progress?.candidate,
    );
    const stable = fleet.contents.get(progress?.stable ?? '')?.text;
    const candidate = fleet.contents.get(progress?.candidate ?? '')?.text;
    const reach = countReached(progress?.waves.at(-1)?.upTo ?? 0, workload.wanted);
    // Where nothing serves, all pods get the change at once, as without us.
    const noWaves = progress?.noWaves ?? progress?.releases.find((it) => !it.isPassed)?.noWaves;
    if (progress?.candidate == null) maySkipWaves = false;
    maySkipWaves ||= fleet.serving.length === 0 || isStableBroken(fleet);
    stableTexts.add(stable);
    // Nothing holds the way back (I18), even to config that became stable at zero replicas.
    const goesBack = noWaves === 'GoingBack' && stableTexts.has(candidate);
    const skipsWaves = maySkipWaves && noWaves != null;
    for (const pod of changed) {
      const text = fleet.textOf(pod);
      if (text === stable || (text === candidate && skipsWaves) || forced.includes(pod)) continue;
      const withText = fleet.pods.filter(
        (it) => fleet.textOf(it) === text && !it.terminating && !forced.includes(it),
      );
      const replaced = predecessors.of(pod);
      const predecessorHadText = replaced !== undefined && fleet.textOf(replaced) === text;
      // Canaries of an earlier pod spec are on another target, and only a sidecar takes them back.
      const areOthersOnNewSpec = withText
        .filter((it) => it.templateHash !== pod.templateHash)
        .every((it) => isOnNewSpecOfStatefulSet(fleet, it));
      // A failing pod gets the change first, even beside the canaries of an earlier rollout.
      const hasNothingToLose = predecessorHadText || replaced?.trouble !== undefined;
      const countsOwnTemplateOnly =
        (onNewSpec.includes(pod) || areOthersOnNewSpec || hasNothingToLose) && !fleet.onlyReloads;
      const count = withText.filter(
        (it) => !countsOwnTemplateOnly || it.templateHash === pod.templateHash,
      ).length;
      // The last wave reaches all pods, including those of a surge.
      if (text === candidate && progress?.waves.at(-1)?.upTo !== '100%')
        promise(count <= reach, 'no pod gets the candidate beyond the open wave (I1)', text);
      const refusing = predecessorHadText ? count : withText.length;
      // A promotion ignores a failure. Only a pod that is replaced still waits for the first one (I15).
      const isOrderedByPerson =
        text === candidate && (goesBack || (isPromoted(fleet) && !booted.includes(pod)));
      if (text.startsWith('bad') && !isOrderedByPerson)
        promise(refusing <= 1, 'a revision that every pod refuses reaches one (I1)', text);
    }
  };
}

function isOnNewSpecOfStatefulSet({ workload, templates, progress }: Fleet, pod: Pod): boolean {
  const release = progress?.releases.find(({ isPassed }) => !isPassed);
  if (workload.owner.kind !== 'StatefulSet' || release === undefined) return false;
  const specOf = (name: string | null) => templates.find((it) => it.name === name)?.spec;
  return specOf(pod.templateHash) !== specOf(release.from);
}

/** The pod of the same name that a rollout has replaced. A pod has none after a drain or a scaling. */
function trackPredecessors(fleet: Fleet) {
  const byName = new Map(fleet.pods.map((pod) => [pod.name, pod]));
  const bySuccessor = new Map<string, Pod>();
  return {
    of: ({ uid }: Pod) => bySuccessor.get(uid),
    update(): void {
      for (const pod of fleet.pods) {
        const last = byName.get(pod.name) ?? pod;
        if (last.uid !== pod.uid && !fleet.drained.has(last.uid)) bySuccessor.set(pod.uid, last);
        byName.set(pod.name, pod);
      }
      for (const name of byName.keys())
        if (Number(name.slice('web-'.length)) >= fleet.workload.wanted) byName.delete(name);
    },
  };
}

/** I15: a rollout removes a Ready pod only if enough other pods are serving. */
export function checkAvailability(fleet: Fleet, promise: AssertPromise): () => void {
  let before = fleet.serving;
  /** By uid: the replicas that the workload wanted when the pod's ReplicaSet was scaled below its Ready pods. */
  let wantedAtRemoval = new Map<string, number>();
  const checkReloads = trackFailedReloads(fleet, promise);
  return () => {
    const { serving, workload, progress } = fleet;
    const lost = before.filter(({ uid }) => !serving.some((pod) => pod.uid === uid));
    // A pod may get Ready after its ReplicaSet was lowered. It was not taken while Ready.
    const wasServing = (pod: Pod) => before.some(({ uid }) => uid === pod.uid);
    before = serving.filter((pod) => wasServing(pod) || !isInShrinkingSet(fleet, pod));

    const crashed = lost.filter((pod) => isCrashing(fleet, pod));
    const onCandidate = crashed.filter((pod) => fleet.revisionOf(pod) === progress?.candidate);
    checkReloads(onCandidate);

    // A promotion may make config stable before it crashes. Nothing holds a person's way back (I18).
    const exempt = isPromoted(fleet) || isTakenBack(fleet) ? crashed : onCandidate;
    const taken = lost.filter((pod) => !fleet.drained.has(pod.uid) && !exempt.includes(pod));
    // A reload that goes wrong costs its one pod, whatever the strategy allows.
    const allowed = workload.unavailable + Number(fleet.onlyReloads);
    // A pod goes a second after its ReplicaSet was lowered. A scale-up in between comes too late.
    const wantedFor = ({ uid }: Pod) =>
      Math.min(workload.wanted, wantedAtRemoval.get(uid) ?? Infinity);
    promise(
      taken.every((pod) => serving.length >= wantedFor(pod) - allowed),
      'no Ready pod is taken while too few serve (I15)',
      `taken: ${taken.map(({ name }) => name).join(', ')}`,
    );
    const shrinking = serving.filter((pod) => isInShrinkingSet(fleet, pod));
    wantedAtRemoval = new Map(shrinking.map(({ uid }) => [uid, workload.wanted]));
  };
}

/**
 * Returns a check for the Ready pods that have just crashed on the candidate. I1 limits how many stop
 * being Ready in one rollout. Pods that are starting, or were down before it, do not count.
 */
function trackFailedReloads(fleet: Fleet, promise: AssertPromise) {
  let down: readonly Pod[] = [];
  let rollout: number | undefined;
  return (crashed: readonly Pod[]): void => {
    const { progress, policy, pods } = fleet;
    const earlier =
      rollout === progress?.rollout ? down.filter((pod) => isCrashing(fleet, pod)) : [];
    rollout = progress?.rollout;
    down = [...earlier, ...crashed];
    // A promotion skips the bake, so the next pod may reload before the first one has crashed.
    if (crashed.length === 0 || (isPromoted(fleet) && earlier.length === 0)) return;
    promise(
      down.length <= allowedUnavailable(policy.maxUnavailable, pods.length),
      'reloads make no more pods unavailable than maxUnavailable (I1)',
      `down: ${down.map(({ name }) => name).join(', ')}`,
    );
  };
}

function isInShrinkingSet({ serving, templates }: Fleet, pod: Pod): boolean {
  const name = templateOfPod(pod);
  const ready = serving.filter((it) => !it.isDetached && templateOfPod(it) === name);
  const size = templates.find((it) => it.name === name)?.size ?? Infinity;
  return ready.includes(pod) && ready.length > size;
}

function isCrashing({ pods }: Fleet, { uid }: Pod): boolean {
  return pods.some((pod) => pod.uid === uid && !pod.terminating && pod.trouble !== undefined);
}

/** A person has aborted or undone the last rollout. */
function isTakenBack({ progress }: Fleet): boolean {
  const failure = progress?.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  return failure?.reason === 'Aborted' || failure?.reason === 'Undone';
}
