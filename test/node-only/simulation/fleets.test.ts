/**
 * Plays shared changes on a fleet of 4 to 11 namespaces. It draws stages, limits, releases, own
 * values, only pods, arrival times, failures, reverts, freezes and restarts of the leader. The
 * checks read the pods and the rollouts, and not the fleet's own records.
 */

import { test } from 'node:test';
import { findFleetRule, traitsOf } from '../../../lib/model/reasons.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import { liveRevision } from '../../../operator/plan/state/index.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import {
  ALICE,
  ManyNamespaces,
  makeOnlyPod,
  request,
  type Tenant,
} from '../fake-cluster/many-namespaces.ts';
import { applyLag, drawLag, hasLag } from './lag.ts';
import { promisesOf } from './promise-report.ts';
import { type Random, seeded } from './random.ts';
import { chooseSeeds, playSeeds, testFloors } from './seeds.ts';

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 20));
const armed = createArmedChecks({ 'a stop': 30, 'a full limit': 30, 'a wait for a person': 5 });

const MAX_WAIT_MS = 40_000;
const WAVES = ([1, '50%', '100%'] as const).map((upTo) => {
  return { upTo, bakeMs: 8_000, approval: false, spread: null };
});
/** `bad` crashes every app, and `picky` only some. */
const TEXTS = ['good', 'good', 'bad', 'picky', 'picky'] as const;
const HAPPENINGS = [
  'edit',
  'edit',
  'edit',
  'revert',
  'abort',
  'retry',
  'freeze',
  'leader',
] as const;

/** How the tenants get their commits. */
type Pipeline = {
  readonly hasChecksum: boolean;
  readonly hasOwnValues: boolean;
  /** The annotation `fleetreload.dev/change` names the commit. */
  readonly isNamed: boolean;
};

type Arrival = { readonly at: number; readonly tenant: Tenant; readonly text: string };

test('a fleet keeps its stop (I27) and its limit, and every wait ends or names a command', (t) =>
  playSeeds(t, { simulation: 'fleets', variant: 'of namespaces', seeds }, playStory));
testFloors(armed, seeds);

async function playStory(seed: number): Promise<void> {
  const random = seeded(seed);
  const rules = { maxConcurrent: 1 + random.below(3), maxFailures: random.pick([0, 0, 1]) };
  const shops = new ManyNamespaces({ ...rules, maxWait: `${MAX_WAIT_MS / 1_000}s` });
  const pipeline = {
    hasChecksum: random.chance(0.4),
    hasOwnValues: random.chance(0.4),
    isNamed: random.chance(0.5),
  };
  /** When each tenant gets the newest commit. Until then, it may roll out an older one. */
  let arrivals: Arrival[] = [];
  /** The arrivals that have changed a source, oldest first. */
  const edits: Arrival[] = [];
  const receive = (tenant: Tenant, text: string) => {
    const before = tenant.text;
    deliver(tenant, text, pipeline);
    if (tenant.text !== before) edits.push({ at: shops.now, tenant, text });
  };
  const seen = { hasStopped: false, wasFull: false };
  for (let left = 4 + random.below(8); left > 0; left--) {
    const tenant = addTenant(shops, random, pipeline);
    if (hasLag(seed)) applyLag(tenant, drawLag(seed));
    const failedHere = new Set<string>();
    let hasOpenFailure = false;
    let servingBefore = new Set<string>();
    tenant.checkPlan = ({ progress: before }, { progress, restarts }) => {
      const promise = promisesOf(tenant);
      for (const { revision } of progress.quarantined) failedHere.add(revision);
      hasOpenFailure ||= progress.quarantined.some((it) => it.rollout === progress.rollout);
      if (progress.stable === liveRevision(tenant.source)) hasOpenFailure = false;
      if (!isEdit(progress) || progress.candidate === null) return;
      // A repeat in a namespace that has failed is a retry. So is any change that it cannot know.
      const isKnown = pipeline.isNamed || !pipeline.hasOwnValues;
      const mayTry = failedHere.has(progress.candidate) || (!isKnown && hasOpenFailure);
      const arrivedAt = (at: Tenant) => arrivals.find((it) => it.tenant === at)?.at ?? 0;
      // A namespace that has got the commit in the last second may not have reported it yet.
      const reported = shops.tenants.filter((it) => isKnown || arrivedAt(it) !== shops.now - 1_000);
      const failures = countFailures(reported, tenant, progress.candidate, isKnown);
      const isStopped = !mayTry && failures > rules.maxFailures;
      const opensWave = before?.rollout !== progress.rollout || before.wave < progress.wave;
      const hasOtherPods = tenant.serving.some(
        (pod) => !pod.isDetached && tenant.revisionOf(pod) !== progress.candidate,
      );
      promise(!(isStopped && opensWave && hasOtherPods), 'a stopped change opens no wave (I27)');
      const begins = before?.rollout !== progress.rollout && hasOtherPods;
      // Own values without a name are one change only if they arrive within maxWait.
      const commit = commitOf(tenant, progress.candidate);
      const gotCommitAt = (it: Tenant) =>
        edits.findLast((edit) => edit.tenant === it && edit.text === commit)?.at ?? 0;
      const inTime = shops.tenants.filter(
        (other) => isKnown || gotCommitAt(other) < gotCommitAt(tenant) + MAX_WAIT_MS,
      );
      promise(
        !begins || !isTriedEarlier(inTime, tenant, progress.candidate),
        'no change begins while an earlier stage is trying it',
      );

      const removesServing = restarts?.replace.some(({ uid }) => servingBefore.has(uid)) === true;
      if (!removesServing && !(pipeline.hasChecksum && opensWave)) return;
      const moving = shops.tenants.filter(isReplacingForEdit).length;
      seen.wasFull ||= moving === rules.maxConcurrent;
      promise(moving <= rules.maxConcurrent, 'at most maxConcurrent edits replace pods');
    };
    tenant.check = () => {
      const onStable = tenant.serving.filter(
        (it) => tenant.revisionOf(it) === tenant.progress?.stable,
      );
      servingBefore = new Set(onStable.map(({ uid }) => uid));
      seen.hasStopped ||= tenant.message.includes('failed or was aborted');
    };
  }
  shops.check = () => {
    for (const { at, tenant, text } of arrivals) if (at === shops.now) receive(tenant, text);
    for (const tenant of shops.tenants) tenant.check();
  };
  await shops.runs(50);

  const commits = ['good 1'];
  const push = (text: string) => {
    commits.push(text);
    arrivals = shops.tenants.map((tenant) => {
      return { at: shops.now + 1_000 * random.pick([0, 0, 1, 3, 20, 70]), tenant, text };
    });
  };
  for (let step = 2; step < 10; step++) {
    const happening = random.pick(HAPPENINGS);
    if (happening === 'edit') push(`${random.pick(TEXTS)} ${step}`);
    else if (happening === 'revert') push(commits.at(-2) ?? 'good 1');
    else disturb(shops, happening, random);
    for (const tenant of shops.tenants) tenant.log(`> ${happening} (${commits.at(-1)})`);
    await shops.runs(1 + random.below(150));
  }
  await shops.runs(71);
  await checkEnd(shops, pipeline);
  armed.count('a stop', seen.hasStopped);
  armed.count('a full limit', seen.wasFull);
}

/** Some tenants have an only pod with a volume, which reloads and is never replaced for an edit. */
function addTenant(shops: ManyNamespaces, random: Random, { hasChecksum }: Pipeline): Tenant {
  const isOnlyPod = !hasChecksum && random.chance(0.2);
  const policy = { waves: WAVES, timeoutMs: 10_000 };
  const replicas = isOnlyPod ? 1 : 1 + random.below(4);
  const tenant = shops.add(random.pick(['1', '2', '', '']), policy, replicas);
  if (random.chance(0.3)) tenant.app.fits = (text) => !text.startsWith('picky');
  if (isOnlyPod) makeOnlyPod(tenant);
  return tenant;
}

function deliver(tenant: Tenant, commit: string, pipeline: Pipeline): void {
  const isFirst = commit === 'good 1';
  tenant.text = pipeline.hasOwnValues && !isFirst ? `${commit} of ${tenant.name}` : commit;
  if (pipeline.isNamed) tenant.annotation = commit;
  const template = isFirst ? 'v1' : `v1#${commit}`;
  const isNewTemplate = !tenant.templates.at(-1)?.name.endsWith(template);
  if (pipeline.hasChecksum && isNewTemplate) tenant.release(template);
}

function commitOf({ contents }: Tenant, revision: string): string | undefined {
  return contents.get(revision)?.text.split(' of ')[0];
}

function disturb(shops: ManyNamespaces, happening: string, random: Random): void {
  const find = (has: (progress: Progress) => boolean) =>
    shops.tenants.find(({ progress }) => progress !== null && has(progress));
  const running = find(({ candidate }) => candidate !== null);
  const failed = find(({ quarantined }) => quarantined.length > 0);
  const frozen = shops.tenants.find(({ freeze }) => freeze !== null);
  if (happening === 'leader') shops.restartLeader();
  if (happening === 'abort') running?.say({ abort: ALICE });
  if (happening === 'retry' && failed) request(failed, { queue: random.chance(0.5) });
  if (happening === 'freeze')
    (frozen ?? running ?? random.pick(shops.tenants)).freeze = frozen ? null : 'a holiday';
}

async function checkEnd(shops: ManyNamespaces, pipeline: Pipeline): Promise<void> {
  const isAtRest = ({ progress }: Tenant) =>
    progress?.phase === 'Healthy' ||
    (progress?.reasons ?? []).some((it) => (traitsOf(it)?.next ?? 'inMessage') !== 'inMessage');
  await shops.runs(4_000, () => shops.tenants.every(isAtRest));
  for (const tenant of shops.tenants) {
    promisesOf(tenant)(isAtRest(tenant), "every wait ends, or names a person's command");
    armed.count('a wait for a person', findFleetRule(tenant.progress?.reasons ?? []) === 'Stop');
    tenant.freeze = null;
  }

  for (const tenant of shops.tenants) deliver(tenant, 'good at last', pipeline);
  const isUpToDate = (it: Tenant) =>
    it.progress?.phase === 'Healthy' && it.with(it.text) === it.workload.wanted;
  await shops.runs(4_000, () => shops.tenants.every(isUpToDate));
  for (const tenant of shops.tenants)
    promisesOf(tenant)(isUpToDate(tenant), 'a good edit reaches every namespace');
}

function isEdit(progress: Progress | null): boolean {
  return progress?.startedBy?.kind === 'Edit' || progress?.startedBy?.kind === 'Release';
}

/** The edit is moving, and has serving pods left to replace. */
function isReplacingForEdit(tenant: Tenant): boolean {
  const { progress, serving, onlyReloads } = tenant;
  if (onlyReloads) return false;
  if (progress?.candidate == null || progress.pace !== 'Moving' || !isEdit(progress)) return false;
  return serving.some((pod) => tenant.revisionOf(pod) !== progress.candidate);
}

const stageOf = ({ stage }: Tenant) => Number(stage || Infinity);

/** An earlier stage is in the first moving rollout of the revision's commit. */
function isTriedEarlier(tenants: readonly Tenant[], tenant: Tenant, revision: string): boolean {
  const isCommit = (other: Tenant, it: string | null | undefined) =>
    commitOf(other, it ?? '') === commitOf(tenant, revision);
  const earlier = tenants.filter((other) => stageOf(other) < stageOf(tenant));
  const wasStable = (other: Tenant) =>
    [other.progress?.stable, ...(other.progress?.earlier ?? []).map((it) => it.revision)].some(
      (it) => isCommit(other, it),
    );
  const isTrying = (other: Tenant) =>
    other.progress?.pace === 'Moving' && isCommit(other, other.progress.candidate);
  return earlier.some(isTrying) && !earlier.some(wasStable);
}

/**
 * The other namespaces of the same or an earlier stage that have rolled the revision's commit back.
 * Unless the fleet can tell commits apart (`isKnown`), that counts only while they have the commit.
 */
function countFailures(
  tenants: readonly Tenant[],
  tenant: Tenant,
  revision: string,
  isKnown: boolean,
): number {
  const hasRolledBack = (other: Tenant) =>
    other.progress?.quarantined
      .filter((it) => isKnown || it.revision === liveRevision(other.source))
      .some((it) => commitOf(other, it.revision) === commitOf(tenant, revision));
  return tenants.filter(
    (other) => other !== tenant && stageOf(other) <= stageOf(tenant) && hasRolledBack(other),
  ).length;
}
