/** In which order members get the candidate, and how many of them the open wave reaches. */

import { hash } from 'node:crypto';
import type { Member, Newest, Policy, Progress, Snapshot, Wave } from '../situation.ts';
import { firstNames } from '../words.ts';
import { reach } from './limits.ts';
import { hasRefused, isBroken, isOn, isOnSuperseded, isUnreported, startedMembers } from './state.ts';

/**
 * What a pod's template means for the candidate. `candidate`: they came together, so the pod gets it without a wave. `stable`: the candidate came with another
 * template, or the owner is replacing the pod for another reason. `keeps`: the pod has what came with its own template, until its owner replaces it. `waves`: the
 * pod takes its turn.
 */
export type TemplateRule = (template: Member['template']) => 'candidate' | 'stable' | 'keeps' | 'waves';

export function templateRule({ newest, now, progress }: Pick<Snapshot, 'newest' | 'now' | 'progress'>): TemplateRule {
  const { candidate, templates, waves } = progress;
  const released = candidate === null ? [] : templates.filter(({ revision }) => revision === candidate);
  const owners = new Set(released.map(({ owner }) => owner));
  const underWay = candidate === null ? [] : newest.filter(({ owner, until }) => !owners.has(owner) && now < until);
  const replacing = new Map(underWay.map(({ owner, spec }) => [owner, spec]));
  if (released.length + replacing.size === 0) return () => 'waves';
  return (template) => {
    if (template === undefined) return 'waves';
    const isIt = ({ owner, spec }: Pick<Newest, 'owner' | 'spec'>) => owner === template.owner && spec === template.spec;
    // While the first wave waits for approval, no pod gets the candidate.
    if (owners.has(template.owner)) {
      if (released.some(isIt)) return waves.length > 0 ? 'candidate' : 'stable';
      return templates.some((it) => it.isOvertaken && isIt(it)) ? 'keeps' : 'stable';
    }
    return replacing.get(template.owner) === template.spec ? 'stable' : 'waves';
  };
}

/**
 * The started members in the order of the rollout: by a hash, so that each revision has other canaries, and a restart of the operator picks the same ones. Members on
 * a superseded revision come first: a burst of edits then has one canary, not many. Pods that were made since the rollout began come last.
 */
export function orderMembers(fleet: readonly Member[], progress: Progress): readonly Member[] {
  const group = (member: Member) => (isLate(member, progress) ? '2' : isOnSuperseded(member, progress) ? '0' : '1');
  // A StatefulSet's pods go from the highest number down, as its own controller replaces them.
  const rank = ({ uid, pin }: Member) =>
    pin?.ordinal == null ? hash('sha256', `${progress.candidate}/${uid}`) : String(1e9 - pin.ordinal).padStart(10, '0');
  return startedMembers(fleet)
    .map((member) => ({ member, rank: group(member) + rank(member) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ member }) => member);
}

/**
 * The members that the open wave reaches: those with a place already, then the next in `order`. Members that are away or not Ready are passed over, and get the
 * candidate when they return. A fleet that shrinks takes the candidate from nobody. The place of a pod that is gone goes to the next member.
 */
export function reachedMembers(snapshot: Snapshot, order: readonly Member[], ruleFor: TemplateRule): readonly Member[] {
  const { policy, progress } = snapshot;
  const released = order.filter(({ template, link }) => ruleFor(template) === 'candidate' && link.kind === 'connected');
  const inWaves = order.filter(({ template }) => ruleFor(template) === 'waves');
  const holders = inWaves.filter((member) => hasPlace(snapshot, member));
  const others = inWaves.filter((member) => !hasPlace(snapshot, member));
  const broken = isBroken(snapshot);
  const able = others.filter(({ link, ready }) => link.kind === 'connected' && (ready || broken));
  const room = Math.max(0, waveSize(snapshot, ruleFor) - holders.length);
  const spread = openWaveOf(policy, progress)?.spread ?? null;
  return [...released, ...holders, ...(spread === null ? able : spreadOver(spread, holders, able)).slice(0, room)];
}

/** The member has the candidate, or refused it in this rollout, or may have it: a member that has not reported to a new leader keeps its place. */
export function hasPlace(snapshot: Snapshot, member: Member): boolean {
  const { progress } = snapshot;
  const { candidate } = progress;
  if (candidate === null) return false;
  return isOn(member, candidate) || hasRefused(member, candidate, progress) || isUnreported(snapshot, member);
}

/** How many members the open wave reaches, as the policy said when it was opened. An edit of the policy applies from the next wave on. */
export function waveSize({ fleet, progress }: Snapshot, ruleFor: TemplateRule): number {
  const open = progress.waves.at(-1);
  return open === undefined ? 0 : reach(open.upTo, startedMembers(fleet).filter(({ template }) => ruleFor(template) === 'waves').length);
}

/** The bake of the open wave. A wave that is no longer in the policy bakes as long as the last one. */
export function bakeMsOf({ waves }: Policy, progress: Progress): number {
  return (openWaveOf({ waves }, progress) ?? waves.at(-1))?.bakeMs ?? 0;
}

/** The wave after the open one, or the first one. Where the open wave is no longer in the policy: the first wave that reaches further. */
export function nextWave(snapshot: Snapshot): Wave {
  const { policy, progress } = snapshot;
  const { waves } = policy;
  const open = progress.waves.at(-1);
  const isOpen = (wave: Wave | undefined) => wave !== undefined && wave.upTo === open?.upTo;
  const at = open === undefined ? -1 : isOpen(waves[progress.wave]) ? progress.wave : waves.findIndex(isOpen);
  const next = open === undefined || at >= 0 ? waves[at + 1] : waves.find((wave) => reachesFurther(snapshot, wave));
  return next ?? waves.at(-1) ?? { upTo: '100%', bakeMs: 0, approval: false, spread: null };
}

/** The wave reaches more members than the open one. 10% of ten pods are the canary alone, which the first wave reached. */
export function reachesFurther(snapshot: Snapshot, { upTo }: Pick<Wave, 'upTo'>): boolean {
  return reach(upTo, startedMembers(snapshot.fleet).length) > waveSize(snapshot, templateRule(snapshot));
}

/** The pod was made after the rollout began: it is last in line, and no reason to bake again. */
export function isLate({ bornAt }: Member, { startedAt }: Progress): boolean {
  return startedAt !== null && bornAt > startedAt;
}

/** The same members, ordered so that they spread over domains: those of the domain with the fewest come first. `key` is a label of nodes, its values are the domains. */
function spreadOver(key: string, taken: readonly Member[], waiting: readonly Member[]): readonly Member[] {
  const domainOf = ({ topology }: Member) => topology[key] ?? '';
  const counts = new Map<string, number>();
  const countOne = (domain: string) => {
    const count = counts.get(domain) ?? 0;
    counts.set(domain, count + 1);
    return count;
  };
  for (const member of taken) countOne(domainOf(member));
  // The second member of a domain comes after the first ones of all others. Within that, the order stays.
  return waiting
    .map((member, place) => ({ member, place, turn: countOne(domainOf(member)) }))
    .toSorted((a, b) => a.turn - b.turn || a.place - b.place)
    .map(({ member }) => member);
}

function openWaveOf({ waves }: Pick<Policy, 'waves'>, progress: Progress): Wave | undefined {
  const upTo = progress.waves.at(-1)?.upTo;
  return waves.find((wave) => wave.upTo === upTo);
}

/** Members that keep their revision until their owner has replaced its pods. */
export function waitingForOwner({ fleet, ruleFor }: Pick<Snapshot, 'fleet'> & { readonly ruleFor: TemplateRule }): readonly Member[] {
  return fleet.filter(({ managed, template }) => managed && (ruleFor(template) === 'stable' || ruleFor(template) === 'keeps'));
}

/** The workloads that made these members, such as `Deployment web`. */
export function ownersOf(members: readonly Member[]): readonly string[] {
  return firstNames([...new Set(members.flatMap(({ template }) => template?.owner ?? []))]);
}
