/**
 * Plays shared changes on a fleet of 4 to 11 namespaces. It draws stages, limits, arrival times,
 * failures, reverts, freezes and restarts of the leader. The checks read the pods and the rollouts,
 * and not the fleet's own records.
 */

import { test } from 'node:test';
import { sayNextCommand } from '../../../lib/model/next-command.ts';
import { findFleetRule, isUnproved } from '../../../lib/model/reasons.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import { ALICE, ManyNamespaces, request, type Tenant } from '../fleet/many-namespaces.ts';
import { promisesOf } from './fleet-report.ts';
import { applyLag, drawLag, hasLag } from './lag.ts';
import { type Random, seeded } from './random.ts';
import { chooseSeeds, playSeeds, testFloors } from './seeds.ts';

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 20));
const armed = createArmedChecks({ 'a stop': 30, 'a full limit': 30, 'a wait for a person': 5 });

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

test('a fleet keeps its stop (I27) and its limit, and every wait ends or names a command', (t) =>
  playSeeds(t, { simulation: 'fleets', variant: 'of namespaces', seeds }, playStory));
testFloors(armed, seeds);

async function playStory(seed: number): Promise<void> {
  const random = seeded(seed);
  const rules = { maxConcurrent: 1 + random.below(3), maxFailures: random.pick([0, 0, 1]) };
  const shops = new ManyNamespaces({ ...rules, maxWait: '40s' });
  const seen = { hasStopped: false, wasFull: false };
  for (let left = 4 + random.below(8); left > 0; left--) {
    const policy = { waves: WAVES, timeoutMs: 10_000 };
    const tenant = shops.add(random.pick(['1', '2', '', '']), policy, 1 + random.below(4));
    if (hasLag(seed)) applyLag(tenant, drawLag(seed));
    if (random.chance(0.3)) tenant.app.fits = (text) => !text.startsWith('picky');
    const failedHere = new Set<string>();
    let servingBefore = new Set<string>();
    tenant.checkPlan = ({ progress: before }, { progress, restarts }) => {
      const promise = promisesOf(tenant);
      for (const { revision } of progress.quarantined) failedHere.add(revision);
      if (!isEdit(progress) || progress.candidate === null) return;
      // A repeat in a namespace that has failed is a retry.
      const isStopped =
        !failedHere.has(progress.candidate) &&
        countFailures(shops, tenant, progress.candidate) > rules.maxFailures;
      const opensWave = before?.rollout !== progress.rollout || before.wave < progress.wave;
      const hasOtherPods = tenant.serving.some(
        (pod) => !pod.isDetached && tenant.revisionOf(pod) !== progress.candidate,
      );
      promise(!(isStopped && opensWave && hasOtherPods), 'a stopped change opens no wave (I27)');

      const removesServing = restarts?.replace.some(({ uid }) => servingBefore.has(uid)) === true;
      if (!removesServing) return;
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
  let arrivals: { at: number; tenant: Tenant; text: string }[] = [];
  shops.check = () => {
    for (const { at, tenant, text } of arrivals) if (at === shops.now) tenant.text = text;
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
  await checkEnd(shops);
  armed.count('a stop', seen.hasStopped);
  armed.count('a full limit', seen.wasFull);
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

async function checkEnd(shops: ManyNamespaces): Promise<void> {
  const isAtRest = ({ progress, name }: Tenant) =>
    progress?.phase === 'Healthy' ||
    sayNextCommand(progress?.reasons ?? [], { policy: 'web', namespace: name }) !== null;
  await shops.runs(4_000, () => shops.tenants.every(isAtRest));
  for (const tenant of shops.tenants) {
    promisesOf(tenant)(isAtRest(tenant), "every wait ends, or names a person's command");
    armed.count('a wait for a person', findFleetRule(tenant.progress?.reasons ?? []) === 'Stop');
    tenant.freeze = null;
  }

  shops.edit('good at last');
  const isUpToDate = (it: Tenant) =>
    it.progress?.phase === 'Healthy' && it.with('good at last') === it.workload.wanted;
  await shops.runs(4_000, () => shops.tenants.every(isUpToDate));
  for (const tenant of shops.tenants)
    promisesOf(tenant)(isUpToDate(tenant), 'a good edit reaches every namespace');
}

function isEdit(progress: Progress | null): boolean {
  return progress?.startedBy?.kind === 'Edit';
}

/** The edit is moving, and has serving pods left to replace. */
function isReplacingForEdit(tenant: Tenant): boolean {
  const { progress, serving } = tenant;
  if (progress?.candidate == null || progress.pace !== 'Moving' || !isEdit(progress)) return false;
  return serving.some((pod) => tenant.revisionOf(pod) !== progress.candidate);
}

/** The other namespaces of the same or an earlier stage that have refused the revision. */
function countFailures({ tenants }: ManyNamespaces, tenant: Tenant, revision: string): number {
  const stageOf = ({ stage }: Tenant) => Number(stage || Infinity);
  return tenants
    .filter((other) => other !== tenant && stageOf(other) <= stageOf(tenant))
    .filter(({ progress }) =>
      progress?.quarantined.some((it) => it.revision === revision && !isUnproved(it.reason)),
    ).length;
}
