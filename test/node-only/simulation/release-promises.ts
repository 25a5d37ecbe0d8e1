/**
 * Two invariants of releases.test.ts: how many pods a change reaches (I1), and how many stay
 * available (I15). The numbers refer to docs/design/promises.md.
 *
 * Each exported function returns a check to run after each simulated second. A check judges only
 * the pods that changed in that second, so that a drain or a scaling does not count as our fault.
 */

import type { Pod } from '../../../lib/workloads/pods.ts';
import { templateOfPod } from '../../../operator/observe/workloads/observe-workloads.ts';
import { allowedUnavailable, countReached } from '../../../operator/plan/pods/index.ts';
import type { FakeCluster } from '../fake-cluster/index.ts';
import { isPromoted, isStableBroken, trackEditAtZero } from './broken-stable.ts';
import type { AssertPromise } from './promise-report.ts';
import { armed, ENOUGH_SERVE, ONE_POD, WITHIN_WAVE } from './release-floors.ts';

/**
 * I1: the candidate reaches no more pods than the open wave allows, and config that every app
 * refuses reaches only one pod. Config is identified by its text, such as `good 3` or `bad 4`.
 */
export function checkReach(fake: FakeCluster, promise: AssertPromise): () => void {
  const textsByUid = () => new Map(fake.pods.map((pod) => [pod.uid, fake.textOf(pod)]));
  let before = textsByUid();
  const stableTexts = new Set<string | undefined>();
  let maySkipWaves = false;
  const isEditAtZero = trackEditAtZero(fake);
  const predecessors = trackPredecessors(fake);
  return () => {
    predecessors.update();
    const { progress, workload } = fake;
    const changed = fake.pods.filter((pod) => fake.textOf(pod) !== before.get(pod.uid));
    // These pods have just started. `live` is the text of a pod that has no revision yet.
    const booted = changed.filter(({ uid }) => (before.get(uid) ?? 'live') === 'live');
    before = textsByUid();
    // A StatefulSet creates pods only from its newest template, and a new pod spec never gets older
    // content. So a pod that is created after a drain or a scale-up has to start on the candidate,
    // even outside the wave. Such `forced` pods are exempt.
    const onNewSpec = booted.filter((pod) => isOnNewSpecOfStatefulSet(fake, pod));
    const forced = onNewSpec.filter(
      (pod) => predecessors.of(pod) === undefined && fake.revisionOf(pod) === progress?.candidate,
    );
    const stable = fake.contents.get(progress?.stable ?? '')?.text;
    const candidate = fake.contents.get(progress?.candidate ?? '')?.text;
    const reach = countReached(progress?.waves.at(-1)?.upTo ?? 0, workload.wanted);
    // If no pod is serving, all pods may get the change at once, as without Fleet Reload.
    const noWaves = progress?.noWaves ?? progress?.releases.find((it) => !it.isPassed)?.noWaves;
    if (progress?.candidate == null) maySkipWaves = false;
    maySkipWaves ||= fake.serving.length === 0 || isStableBroken(fake);
    stableTexts.add(stable);
    // Going back to an earlier stable revision is never held (I18). That includes bad config, which
    // can become stable at zero replicas.
    const goesBack = noWaves === 'GoingBack' && stableTexts.has(candidate);
    const skipsWaves = isEditAtZero() || (maySkipWaves && noWaves != null);
    for (const pod of changed) {
      const text = fake.textOf(pod);
      if (text === stable) continue;
      const isExempt = (text === candidate && skipsWaves) || forced.includes(pod);
      const withText = fake.pods.filter(
        (it) => fake.textOf(it) === text && !it.terminating && !forced.includes(it),
      );
      const replaced = predecessors.of(pod);
      const predecessorHadText = replaced !== undefined && fake.textOf(replaced) === text;
      // Canaries of an earlier pod spec are on another target, and only a sidecar takes them back.
      const areOthersOnNewSpec = withText
        .filter((it) => it.templateHash !== pod.templateHash)
        .every((it) => isOnNewSpecOfStatefulSet(fake, it));
      // A failing pod gets the change first, even beside the canaries of an earlier rollout.
      const hasNothingToLose = predecessorHadText || replaced?.trouble !== undefined;
      // A sidecar takes those back, but only within maxUnavailable (I28). A pod that had the text
      // before does not add to them.
      const countsOwnTemplateOnly =
        predecessorHadText ||
        ((onNewSpec.includes(pod) || areOthersOnNewSpec || hasNothingToLose) && !fake.onlyReloads);
      const count = withText.filter(
        (it) => !countsOwnTemplateOnly || it.templateHash === pod.templateHash,
      ).length;
      // The last wave reaches all pods, including those of a surge.
      const isLimited = text === candidate && progress?.waves.at(-1)?.upTo !== '100%';
      if (isLimited && armed.count(WITHIN_WAVE, !isExempt))
        promise(count <= reach, WITHIN_WAVE, text);
      const refusing = predecessorHadText ? count : withText.length;
      // A promotion overrides a failure, so more pods may reload bad config. That does not apply to
      // new pods: a second pod is replaced only after the first one is Ready (I15).
      const isOrderedByPerson =
        text === candidate && (goesBack || (isPromoted(fake) && !booted.includes(pod)));
      if (text.startsWith('bad') && armed.count(ONE_POD, !isExempt && !isOrderedByPerson))
        promise(refusing <= 1, ONE_POD, text);
    }
  };
}

function isOnNewSpecOfStatefulSet(
  { workload, templates, progress }: FakeCluster,
  pod: Pod,
): boolean {
  const release = progress?.releases.find(({ isPassed }) => !isPassed);
  if (workload.owner.kind !== 'StatefulSet' || release === undefined) return false;
  const specOf = (name: string | null) => templates.find((it) => it.name === name)?.spec;
  return specOf(pod.templateHash) !== specOf(release.from);
}

/**
 * Finds each pod's predecessor: the pod of the same name that a rollout has replaced. A pod that
 * was created after a drain or a scale-up has none.
 */
function trackPredecessors(fake: FakeCluster) {
  const byName = new Map(fake.pods.map((pod) => [pod.name, pod]));
  const bySuccessor = new Map<string, Pod>();
  return {
    of: ({ uid }: Pod) => bySuccessor.get(uid),
    update(): void {
      for (const pod of fake.pods) {
        const last = byName.get(pod.name) ?? pod;
        if (last.uid !== pod.uid && !fake.drained.has(last.uid)) bySuccessor.set(pod.uid, last);
        byName.set(pod.name, pod);
      }
      for (const name of byName.keys())
        if (Number(name.slice('web-'.length)) >= fake.workload.wanted) byName.delete(name);
    },
  };
}

/** I15: a rollout removes a Ready pod only if enough other pods are serving. */
export function checkAvailability(fake: FakeCluster, promise: AssertPromise): () => void {
  let before = fake.serving;
  /**
   * By uid: the replicas that the workload wanted when the pod's ReplicaSet was scaled below its
   * Ready pods.
   */
  let wantedAtRemoval = new Map<string, number>();
  const checkReloads = trackFailedReloads(fake, promise);
  return () => {
    const { serving, workload, progress } = fake;
    const lost = before.filter(({ uid }) => !serving.some((pod) => pod.uid === uid));
    // Ignore a pod that became Ready after its ReplicaSet was scaled down. It was not Ready when
    // its removal was decided.
    const wasServing = (pod: Pod) => before.some(({ uid }) => uid === pod.uid);
    before = serving.filter((pod) => wasServing(pod) || !isInShrinkingSet(fake, pod));

    const crashed = lost.filter((pod) => isCrashing(fake, pod));
    const onCandidate = crashed.filter((pod) => fake.revisionOf(pod) === progress?.candidate);
    checkReloads(onCandidate);

    // `checkReloads` covers crashes on the candidate. Other crashes are exempt only after a user's
    // action: a promotion can make bad config stable, and going back is never held (I18).
    const exempt = isPromoted(fake) || isTakenBack(fake) ? crashed : onCandidate;
    const taken = lost.filter(
      (pod) => !fake.drained.has(pod.uid) && armed.count(ENOUGH_SERVE, !exempt.includes(pod)),
    );
    // A failed reload takes one pod down, even if the strategy allows no unavailable pod.
    const allowed = workload.unavailable + Number(fake.onlyReloads);
    // A pod is deleted one second after its ReplicaSet is scaled down. If the workload is scaled up
    // in between, judge the removal by the earlier replica count.
    const wantedFor = ({ uid }: Pod) =>
      Math.min(workload.wanted, wantedAtRemoval.get(uid) ?? Infinity);
    promise(
      taken.every((pod) => serving.length >= wantedFor(pod) - allowed),
      ENOUGH_SERVE,
      `taken: ${taken.map(({ name }) => name).join(', ')}`,
    );
    const shrinking = serving.filter((pod) => isInShrinkingSet(fake, pod));
    wantedAtRemoval = new Map(shrinking.map(({ uid }) => [uid, workload.wanted]));
  };
}

/**
 * Returns a check for the Ready pods that have just crashed on the candidate. I1 limits how many
 * stop being Ready in one rollout. Pods that are starting, or were down before it, do not count.
 */
function trackFailedReloads(fake: FakeCluster, promise: AssertPromise) {
  let down: readonly Pod[] = [];
  let rollout: number | undefined;
  return (crashed: readonly Pod[]): void => {
    const { progress, policy, pods } = fake;
    const earlier =
      rollout === progress?.rollout ? down.filter((pod) => isCrashing(fake, pod)) : [];
    rollout = progress?.rollout;
    down = [...earlier, ...crashed];
    // A promotion skips the bake, so the next pod may reload before the first one has crashed.
    if (crashed.length === 0 || (isPromoted(fake) && earlier.length === 0)) return;
    promise(
      down.length <= allowedUnavailable(policy.maxUnavailable, pods.length),
      'reloads make no more pods unavailable than maxUnavailable (I1)',
      `down: ${down.map(({ name }) => name).join(', ')}`,
    );
  };
}

function isInShrinkingSet({ serving, templates }: FakeCluster, pod: Pod): boolean {
  const name = templateOfPod(pod);
  const ready = serving.filter((it) => !it.isDetached && templateOfPod(it) === name);
  const size = templates.find((it) => it.name === name)?.size ?? Infinity;
  return ready.includes(pod) && ready.length > size;
}

function isCrashing({ pods }: FakeCluster, { uid }: Pod): boolean {
  return pods.some((pod) => pod.uid === uid && !pod.terminating && pod.trouble !== undefined);
}

/** A person has aborted or undone the last rollout. */
function isTakenBack({ progress }: FakeCluster): boolean {
  const failure = progress?.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  return failure?.reason === 'Aborted' || failure?.reason === 'Undone';
}
