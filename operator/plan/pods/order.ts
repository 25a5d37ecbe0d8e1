/** Decides the order in which pods get the candidate, and which pods the open wave reaches. */

import { hash } from 'node:crypto';
import type { TargetPod, NewestTemplate, Policy, Progress, Snapshot, Wave } from '../situation.ts';
import { firstNames } from '../words.ts';
import { countReached } from './limits.ts';
import { hasRefused, isBroken, isOn, isOnSuperseded, isUnreported, startedPods } from './state.ts';

/**
 * Says how a pod gets the candidate, depending on its template. `candidate`: the template came with the candidate, so the pod gets it without a wave. `stable`:
 * the candidate came with another template, or the owner is replacing the pod anyway. `keeps`: the pod keeps the revision of its own template until its owner
 * replaces it. `waves`: the pod gets the candidate in its wave.
 */
export type TemplateRule = (template: TargetPod['template']) => 'candidate' | 'stable' | 'keeps' | 'waves';

export function templateRule({ newest, now, progress }: Pick<Snapshot, 'newest' | 'now' | 'progress'>): TemplateRule {
  const { candidate, templates, waves } = progress;
  const cameWithCandidate = candidate === null ? [] : templates.filter(({ revision }) => revision === candidate);
  const ownersWithCandidate = new Set(cameWithCandidate.map(({ owner }) => owner));
  // Other workloads that are rolling out a new template by themselves.
  const otherRollouts = candidate === null ? [] : newest.filter(({ owner, until }) => !ownersWithCandidate.has(owner) && now < until);
  const newSpecByOwner = new Map(otherRollouts.map(({ owner, spec }) => [owner, spec]));
  if (cameWithCandidate.length + newSpecByOwner.size === 0) return () => 'waves';
  return (template) => {
    if (template === undefined) return 'waves';
    const isMatch = ({ owner, spec }: Pick<NewestTemplate, 'owner' | 'spec'>) => owner === template.owner && spec === template.spec;
    // While the first wave waits for approval, no pod gets the candidate.
    if (ownersWithCandidate.has(template.owner)) {
      if (cameWithCandidate.some(isMatch)) return waves.length > 0 ? 'candidate' : 'stable';
      return templates.some((it) => it.isOvertaken && isMatch(it)) ? 'keeps' : 'stable';
    }
    return newSpecByOwner.get(template.owner) === template.spec ? 'stable' : 'waves';
  };
}

/**
 * Sorts the started pods by a hash, so that each revision has other canaries, and a restarted operator picks the same ones. Pods on a superseded revision come
 * first, so that a burst of edits uses one canary. Pods that were created during the rollout come last.
 */
export function orderPods(pods: readonly TargetPod[], progress: Progress): readonly TargetPod[] {
  const group = (pod: TargetPod) => (isLate(pod, progress) ? '2' : isOnSuperseded(pod, progress) ? '0' : '1');
  // A StatefulSet's pods go from the highest number down, as its own controller replaces them.
  const rank = ({ uid, pin }: TargetPod) =>
    pin?.ordinal == null ? hash('sha256', `${progress.candidate}/${uid}`) : String(1e9 - pin.ordinal).padStart(10, '0');
  return startedPods(pods)
    .map((pod) => ({ pod, rank: group(pod) + rank(pod) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ pod }) => pod);
}

/**
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in `order`. Pods that are away or not Ready are skipped. A scale-down
 * takes the candidate from no pod. The slot of a deleted pod goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[], ruleFor: TemplateRule): readonly TargetPod[] {
  const { policy, progress } = snapshot;
  const cameWithCandidate = order.filter(({ template, link }) => ruleFor(template) === 'candidate' && link.kind === 'connected');
  const inWaves = order.filter(({ template }) => ruleFor(template) === 'waves');
  const slotHolders = inWaves.filter((pod) => hasSlot(snapshot, pod));
  const withoutSlot = inWaves.filter((pod) => !hasSlot(snapshot, pod));
  const isNoPodReady = isBroken(snapshot);
  const eligible = withoutSlot.filter(({ link, ready }) => link.kind === 'connected' && (ready || isNoPodReady));
  const freeSlots = Math.max(0, waveSize(snapshot, ruleFor) - slotHolders.length);
  const spread = findOpenWave(policy, progress)?.spread ?? null;
  return [
    ...cameWithCandidate,
    ...slotHolders,
    ...(spread === null ? eligible : spreadOver(spread, slotHolders, eligible)).slice(0, freeSlots),
  ];
}

/**
 * A slot is a place in the open wave. A pod holds one if it has the candidate, refused it in this rollout, or may have it because it has not reported to
 * a new leader.
 */
export function hasSlot(snapshot: Snapshot, pod: TargetPod): boolean {
  const { progress } = snapshot;
  const { candidate } = progress;
  if (candidate === null) return false;
  return isOn(pod, candidate) || hasRefused(pod, candidate, progress) || isUnreported(snapshot, pod);
}

/** How many pods the open wave reaches. The share was recorded when the wave opened, so an edit of the policy applies from the next wave on. */
export function waveSize({ pods, progress }: Snapshot, ruleFor: TemplateRule): number {
  const open = progress.waves.at(-1);
  return open === undefined ? 0 : countReached(open.upTo, startedPods(pods).filter(({ template }) => ruleFor(template) === 'waves').length);
}

/** The bake of the open wave. A wave that is no longer in the policy bakes as long as the last one. */
export function openBakeMs({ waves }: Policy, progress: Progress): number {
  return (findOpenWave({ waves }, progress) ?? waves.at(-1))?.bakeMs ?? 0;
}

/** The wave after the open one, or the first one. Where the open wave is no longer in the policy: the first wave that reaches further. */
export function nextWave(snapshot: Snapshot): Wave {
  const { policy, progress } = snapshot;
  const { waves } = policy;
  const open = progress.waves.at(-1);
  const isOpen = (wave: Wave | undefined) => wave !== undefined && wave.upTo === open?.upTo;
  const openIndex = open === undefined ? -1 : isOpen(waves[progress.wave]) ? progress.wave : waves.findIndex(isOpen);
  const next = open === undefined || openIndex >= 0 ? waves[openIndex + 1] : waves.find((wave) => reachesFurther(snapshot, wave));
  return next ?? waves.at(-1) ?? { upTo: '100%', bakeMs: 0, approval: false, spread: null };
}

/** The wave reaches more pods than the open wave. For example, 10% of ten pods reaches no further than a first wave of 1. */
export function reachesFurther(snapshot: Snapshot, { upTo }: Pick<Wave, 'upTo'>): boolean {
  return countReached(upTo, startedPods(snapshot.pods).length) > waveSize(snapshot, templateRule(snapshot));
}

/** The pod was created after the rollout began. It comes last in the order, and does not restart the bake. */
export function isLate({ bornAt }: TargetPod, { startedAt }: Progress): boolean {
  return startedAt !== null && bornAt > startedAt;
}

/** Orders `waiting` so that the pods spread over domains. The domain with the fewest pods comes first. A domain is one value of the node label `key`. */
function spreadOver(key: string, alreadyInWave: readonly TargetPod[], waiting: readonly TargetPod[]): readonly TargetPod[] {
  const domainOf = ({ topology }: TargetPod) => topology[key] ?? '';
  const counts = new Map<string, number>();
  const countOne = (domain: string) => {
    const count = counts.get(domain) ?? 0;
    counts.set(domain, count + 1);
    return count;
  };
  for (const pod of alreadyInWave) countOne(domainOf(pod));
  // The second pod of a domain comes after the first ones of all others. Within that, the order stays.
  return waiting
    .map((pod, index) => ({ pod, slot: index, turn: countOne(domainOf(pod)) }))
    .toSorted((a, b) => a.turn - b.turn || a.slot - b.slot)
    .map(({ pod }) => pod);
}

function findOpenWave({ waves }: Pick<Policy, 'waves'>, progress: Progress): Wave | undefined {
  const upTo = progress.waves.at(-1)?.upTo;
  return waves.find((wave) => wave.upTo === upTo);
}

/** Pods that keep their revision until their owner has replaced its pods. */
export function waitingForOwner({ pods, ruleFor }: Pick<Snapshot, 'pods'> & { readonly ruleFor: TemplateRule }): readonly TargetPod[] {
  return pods.filter(({ managed, template }) => managed && (ruleFor(template) === 'stable' || ruleFor(template) === 'keeps'));
}

/** The workloads that made these pods, such as `Deployment web`. */
export function ownerNames(pods: readonly TargetPod[]): readonly string[] {
  return firstNames([...new Set(pods.flatMap(({ template }) => template?.owner ?? []))]);
}
