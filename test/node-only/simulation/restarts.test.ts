/**
 * Plays random edits and faults on a workload whose pods are replaced in waves, and checks the
 * promises of docs/design/promises.md. A story is the run of one seed, or of a file in
 * regressions/.
 *
 * `fake` is the real planner with a simulated cluster. `fake.text` is the config in the source,
 * and `fake.runs(n)` simulates n seconds. Codes such as I14 are the numbers of the promises.
 */

import { test } from 'node:test';
import type { Policy, Progress, Situation } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { isTargetPod } from '../../../operator/observe/pods/selected-pods.ts';
import { allowedUnavailable, countReached, timeoutMs } from '../../../operator/plan/pods/index.ts';
import { judgeStatus } from '../../../operator/plan/status/index.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import { createRestartingCluster, type FakeCluster } from '../fake-cluster/index.ts';
import { assertReached, playActionsAndGates, type Reached } from './actions-and-gates.ts';
import { checkBrokenStable, isStableBroken, trackEditAtZero } from './broken-stable.ts';
import { playLag } from './lag.ts';
import { type AssertPromise, promisesOf } from './promise-report.ts';
import { type Random, seeded } from './random.ts';
import { checkDetachedPods, playRefusedWrites } from './refused-writes.ts';
import type { Script } from './script.ts';
import { areSeedsFixed, chooseSeeds, playSeeds, testFloors } from './seeds.ts';

/**
 * The random events. One that is listed more often is more likely.
 * - `bad` is an edit that crashes pods, `slow` one that fails their probe, and `back` a revert.
 * - `renew` and `rubbish` renew the Secret, with good content or with content that crashes pods.
 * - `leader` changes the leader. With `die`, the old one first crashes between recording and
 *   acting.
 * - `webhook`, `quota`, `node`, `dependency` and `budget` each turn an obstacle on or off.
 * - `autoscaler` turns an autoscaler on or off, which may add or remove a replica every 5 s.
 */
const HAPPENINGS = [
  'edit',
  'edit',
  'bad',
  'slow',
  'back',
  'kill',
  'scale',
  'die',
  'leader',
  'webhook',
  'quota',
  'node',
  'dependency',
  'dependency',
  'budget',
  'renew',
  'rubbish',
  'applied again',
  'freeze',
  'waves',
  'autoscaler',
  'wait',
  'wait',
  'wait',
] as const;

/** Stories with refused writes leave these out: a rollout that they block writes very little. */
const OBSTACLES = new Set(['webhook', 'quota', 'node', 'dependency', 'freeze']);

const KINDS = ['Deployment', 'Deployment without a surge', 'StatefulSet'] as const;
type Kind = (typeof KINDS)[number];

const WAVES: readonly (readonly (number | `${number}%`)[])[] = [
  [1, '50%', '100%'],
  ['25%', '100%'],
  ['100%'],
  [1, 2, 3, '100%'],
];

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 40));
const stories = (variant: string) => ({ simulation: 'restarts', variant, seeds });

const ONE_POD = 'a revision that every pod refuses reaches only one pod (I1)';
const ONE_RENEWED_POD = 'each broken renewal reaches only one pod';
const ENOUGH_SERVE = 'enough pods serve (I1)';
const FEW_TAKEN = 'the operator takes no more Ready pods than allowed (I15)';
/** The checks that have an excuse, with their floors. */
const armed = createArmedChecks({
  [ONE_POD]: 80,
  [ONE_RENEWED_POD]: 60,
  [ENOUGH_SERVE]: 70,
  [FEW_TAKEN]: 80,
});

for (const kind of KINDS)
  test(`pods of a ${kind} that restart in waves keep every promise`, (t) =>
    playSeeds(t, stories(`of a ${kind}`), (_, script) => playStory(script, kind, null)));

test('pods that restart in waves keep every promise with actions and gate results', async (t) => {
  const reached: Reached = new Map();
  await playSeeds(t, stories('with actions'), (_, script) =>
    playStory(script, chooseKind(script), reached),
  );
  // Other seeds may miss a rare state by chance.
  if (!areSeedsFixed) return;
  assertReached(reached, [
    ...['pause', 'approve', 'promote', 'abort', 'retry', 'goTo'].flatMap((action) => [
      `${action} accepted`,
      `${action} refused`,
    ]),
    'resumed',
    'a person opened a wave',
    'a gate passed',
    'a gate failed',
    'a gate failed, and a person has to decide',
    'a gate did not answer until the deadline',
  ]);
});

test('pods that restart in waves keep every promise while writes are refused', (t) =>
  playSeeds(
    t,
    {
      ...stories('with refused writes'),
      seeds: chooseSeeds(Number(process.env['STORIES'] ?? 24)),
    },
    (_, script) => playStory(script, chooseKind(script), null, true),
  ));

testFloors(armed, seeds);

function chooseKind(script: Script): Kind {
  return script.value('kind', () => KINDS[script.seed % KINDS.length] ?? 'Deployment');
}

/** `reached` collects the states that actions and gates have reached. Null plays without them. */
async function playStory(
  script: Script,
  kind: Kind,
  reached: Reached | null,
  refusesWrites = false,
): Promise<void> {
  const { seed } = script;
  const { below: randomBelow } = seeded(seed);
  // Separate generators, so that their draws do not change the other events of a seed.
  const { below: takeoverBelow } = seeded(seed + 1_000_000);
  const actionRandom = seeded(seed + 2_000_000);
  const chooseWaves = (drawPosition: () => number) => {
    const sizes = script.value('waves', () => WAVES[drawPosition()] ?? []);
    const approvals = script.optional(
      'approvals',
      () => reached && sizes.filter(() => actionRandom.chance(0.3)),
    );
    return sizes.map((upTo) => ({
      upTo,
      bakeMs: 3_000,
      approval: approvals?.includes(upTo) ?? false,
      spread: null,
    }));
  };
  const waves = chooseWaves(() => 0);
  const fake = createTestApp(kind, waves, script, randomBelow);
  playLag(fake, script);
  const assertPromise = promisesOf(fake);

  const faults: Faults = { isDisturbed: false, wasDependencyAway: false };
  installPodChecks(fake, faults, assertPromise);
  installPlanChecks(fake, faults, assertPromise);

  fake.reconcile();
  await fake.runs(5 + (fake.app.probe?.periodSeconds ?? 0));
  const actions =
    reached && playActionsAndGates(fake, script, actionRandom, assertPromise, reached);
  const endRefusals = refusesWrites ? playRefusedWrites(fake, script) : null;
  fake.app.startsInMs = script.value('startsInMs', () => 1_000 * randomBelow(9));
  const happenings = HAPPENINGS.filter((it) => !refusesWrites || !OBSTACLES.has(it));
  let edits = 0;
  let isScaling = false;
  const drawHappening = () => {
    // Actions and gates need rollouts that come as far as a bake, so their stories have fewer
    // faults.
    const isQuiet = actions !== null && actionRandom.chance(0.6);
    return isQuiet
      ? actionRandom.pick(['edit', 'wait', 'wait'] as const)
      : (happenings[randomBelow(happenings.length)] ?? 'wait');
  };
  for (const happening of script.events(fake, 25, drawHappening)) {
    fake.log(`> ${happening}`);
    switch (happening) {
      case 'edit':
        fake.text = `good ${++edits}`;
        break;
      case 'bad':
      case 'slow':
        fake.text = `${happening} ${++edits}`;
        break;
      case 'back':
        fake.text = 'good 0';
        break;
      case 'renew':
      case 'rubbish':
        if (fake.secret !== null) fake.secret = `${happening} ${++edits}`;
        break;
      case 'applied again':
        // The policy is recreated. It loses its status, but the stable copy still exists.
        fake.bootable = fake.progress?.stable ?? fake.bootable;
        fake.progress = null;
        fake.takeOver();
        break;
      case 'kill': {
        const pod = script.pick('pod', fake.pods, randomBelow);
        faults.isDisturbed = true;
        if (pod) fake.change(pod.uid, { terminating: true });
        break;
      }
      case 'scale':
        faults.isDisturbed = true;
        fake.workload = {
          ...fake.workload,
          wanted: script.value('replicas', () => randomBelow(9)),
        };
        break;
      case 'die':
        fake.reconcile(true);
        fake.takeOver(script.value('isCaughtUp', () => takeoverBelow(2) === 0));
        break;
      case 'leader':
        // New pods appear late, so the next leader may not yet see pods that already hold a slot.
        fake.cluster.lateMs = script.value('podsLateMs', () => 1_000 * takeoverBelow(5));
        await fake.runs(script.value('delaySeconds', () => takeoverBelow(4)));
        fake.takeOver(script.value('isCaughtUp', () => takeoverBelow(2) === 0));
        fake.cluster.lateMs = 0;
        break;
      case 'webhook':
        fake.cluster.webhook = fake.cluster.webhook === 'answers' ? 'unreachable' : 'answers';
        break;
      case 'quota':
        fake.cluster.quota = !fake.cluster.quota;
        break;
      case 'node':
        fake.cluster.node = !fake.cluster.node;
        break;
      case 'dependency':
        faults.isDisturbed = true;
        fake.app.dependency = !fake.app.dependency;
        break;
      case 'budget':
        fake.cluster.minAvailable =
          fake.cluster.minAvailable === null
            ? script.value('minAvailable', () => randomBelow(9))
            : null;
        break;
      case 'waves':
        fake.policy = {
          ...fake.policy,
          waves: chooseWaves(() => randomBelow(WAVES.length)),
          maxUnavailable: script.value('maxUnavailable', () => `${1 + randomBelow(99)}%` as const),
        };
        break;
      case 'autoscaler':
        isScaling = !isScaling;
        break;
      case 'freeze':
        fake.freeze = fake.freeze === null ? 'the namespace is frozen' : null;
        break;
      case 'wait':
        break;
    }
    const duration = script.value('seconds', () => 1 + randomBelow(25));
    for (let seconds = duration; seconds > 0; seconds -= 5) {
      faults.isDisturbed ||= isScaling;
      if (isScaling) {
        const added = script.thisSecond('add', () => randomBelow(3) - 1 || null) ?? 0;
        fake.workload = { ...fake.workload, wanted: Math.max(1, fake.workload.wanted + added) };
      }
      await fake.runs(Math.min(5, seconds));
    }
  }

  endRefusals?.();
  await checkRecovery(fake, script, actions, actionRandom, assertPromise);
}

function createTestApp(
  kind: Kind,
  waves: Policy['waves'],
  script: Script,
  randomBelow: Random['below'],
): FakeCluster {
  const policy = {
    waves,
    maxUnavailable: script.value('maxUnavailable', () => `${1 + randomBelow(99)}%` as const),
    timeoutMs: 10_000,
  } as const;
  const fake = createRestartingCluster(
    script.value('replicas', () => 1 + randomBelow(8)),
    'good 0',
    kind === 'StatefulSet' ? kind : 'Deployment',
    policy,
  );
  if (kind === 'Deployment without a surge')
    fake.workload = {
      ...fake.workload,
      surge: 0,
      unavailable: script.value('unavailable', () => 1 + randomBelow(4)),
    };
  fake.app.endsAlone = script.value('endsAlone', () => randomBelow(2) === 0);
  const minReadyMs = script.optional('minReadyMs', () =>
    randomBelow(3) === 0 ? 1_000 * randomBelow(20) : null,
  );
  if (minReadyMs !== null) fake.workload = { ...fake.workload, minReadyMs };
  // Kubernetes tells times in whole seconds, and nodes have clocks of their own.
  fake.now += script.value('clockOffsetMs', () => randomBelow(1_000));
  const drawAheadMs = () => (randomBelow(2) === 0 ? randomBelow(60_000) - 30_000 : null);
  fake.cluster.nodesAheadMs = script.optional('nodesAheadMs', drawAheadMs) ?? 0;
  fake.cluster.serverAheadMs = script.optional('serverAheadMs', drawAheadMs) ?? 0;
  // A machine renews a Secret that the apps read as they start.
  if (script.value('hasSecret', () => randomBelow(2) === 0)) fake.secret = 'p0';
  fake.policy = {
    ...fake.policy,
    trigger: { ...fake.policy.trigger, renewalIntervalMs: 20_000 },
  };
  fake.app.fits = (_, secret) => secret?.includes('rubbish') !== true;
  return fake;
}

type Faults = {
  /** Something other than the operator has taken pods away, and the workload has not recovered. */
  isDisturbed: boolean;
  /** The dependency was away when the kubelet last ran, and so when it updated `fake.down`. */
  wasDependencyAway: boolean;
};

/** After each second, checks how far a revision has spread and how many pods are serving (I1). */
function installPodChecks(fake: FakeCluster, faults: Faults, assertPromise: AssertPromise): void {
  const seen = new Set<string>();
  const checks = [
    checkBrokenStable(fake, assertPromise),
    checkDetachedPods(fake, assertPromise),
    checkBadContent(fake, faults, assertPromise),
    checkEnoughServe(fake, faults, assertPromise),
  ];
  const isEditAtZero = trackEditAtZero(fake);
  fake.check = () => {
    faults.wasDependencyAway = !fake.app.dependency;
    for (const check of checks) check();
    const { progress, pods, workload } = fake;
    if (progress === null) return;
    const { candidate, stable } = progress;
    const upTo = progress.waves.at(-1)?.upTo;
    // Only a new pod triggers the check: existing pods keep the candidate after a scale-down.
    const fresh = pods.filter(({ uid }) => !seen.has(uid));
    for (const { uid } of fresh) seen.add(uid);
    // The last wave reaches all pods, so a detached one may still serve beside its successor.
    const inWave = pods.filter((pod) => !pod.terminating && !(pod.isDetached && upTo === '100%'));
    if (
      !isEditAtZero() &&
      candidate !== stable &&
      fresh.some((pod) => fake.revisionOf(pod) === candidate)
    )
      assertPromise(
        inWave.filter((pod) => fake.revisionOf(pod) === candidate).length <=
          (upTo === undefined ? 0 : countReached(upTo, workload.wanted)),
        'no pod gets the candidate beyond the open wave (I1)',
      );
  };
}

/**
 * Judges each new pod that has bad content. A pod without a pin reads the sources itself, so it
 * does not count.
 */
function checkBadContent(
  fake: FakeCluster,
  faults: Faults,
  assertPromise: AssertPromise,
): () => void {
  /** Revisions and Secrets that go to all new pods, as without us. */
  const unguarded = new Set<string | null | undefined>();
  const unguard = (revision: string | null = null) =>
    unguarded.add(revision).add(fake.contents.get(revision ?? '')?.secret);
  const judged = new Set<string>();
  const counted = new Set<string>();
  /** Each content counts once as armed, and once as excused, however many pods get it. */
  const countOnce = (
    rule: typeof ONE_POD | typeof ONE_RENEWED_POD,
    content: string | null,
    isArmed: boolean,
  ) => {
    if (!counted.has(`${content} ${isArmed}`)) armed.count(rule, isArmed);
    counted.add(`${content} ${isArmed}`);
  };
  const secretOf = ({ uid }: Pod) => fake.startedWith.get(uid) ?? '';
  const hasBadSecret = (pod: Pod) => secretOf(pod).includes('rubbish');
  return () => {
    const { progress, pods, workload } = fake;
    // No pod can prove a revision at zero replicas, or if no pod has ever been Ready.
    if (workload.wanted === 0) unguard(progress?.stable);
    if (workload.wanted === 0 && progress?.isAtZero) unguard(progress.candidate);
    if (progress?.noWaves === 'NeverReady') unguard(progress.candidate);
    const bad = pods
      .filter(({ slot, terminating }) => slot !== undefined && !terminating)
      .filter((pod) => fake.textOf(pod).startsWith('bad') || hasBadSecret(pod));
    for (const pod of bad.filter(({ uid }) => !judged.has(uid))) {
      judged.add(pod.uid);
      const [revision = null, secret] = [fake.revisionOf(pod), secretOf(pod)];
      if (!unguarded.has(revision)) assertPromise(fake.countOn(revision) <= 1, ONE_POD);
      countOnce(ONE_POD, revision, !unguarded.has(revision));
      if (!hasBadSecret(pod)) continue;
      // A Secret is tried with an edit, and alone. While other pods are down, the first canary may
      // stay.
      const withSecret = bad.filter((it) => secretOf(it) === secret);
      const isSecondTarget = withSecret.some((it) => fake.revisionOf(it) !== revision);
      const isArmed = !unguarded.has(secret) && !(faults.isDisturbed && isSecondTarget);
      if (isArmed) assertPromise(withSecret.length <= 1, ONE_RENEWED_POD);
      countOnce(ONE_RENEWED_POD, secret, isArmed);
    }
  };
}

function checkEnoughServe(
  fake: FakeCluster,
  faults: Faults,
  assertPromise: AssertPromise,
): () => void {
  let before = fake.serving;
  return () => {
    const { pods, serving, workload, policy } = fake;
    const { owner, wanted } = workload;
    // A pod without a pin reads a bad edit at once.
    const hasReadBadEdit = (pod: Pod) =>
      pod.slot === undefined &&
      (pod.readySince === undefined || fake.down.has(pod.uid)) &&
      before.some(({ uid }) => uid === pod.uid);
    faults.isDisturbed ||= pods.some(hasReadBadEdit);
    const away =
      owner.kind === 'StatefulSet' ? 1 : allowedUnavailable(policy.maxUnavailable, wanted);
    // A tighter limit cannot bring back the pods that are away already.
    if (before.length > 0 && armed.count(ENOUGH_SERVE, !faults.isDisturbed))
      assertPromise(serving.length >= Math.min(wanted - away, before.length), ENOUGH_SERVE);
    before = serving;
    if (serving.length >= wanted) faults.isDisturbed = false;
  };
}

/** After each reconcile, checks the status (I13) and how many Ready pods were removed (I15). */
function installPlanChecks(fake: FakeCluster, faults: Faults, assertPromise: AssertPromise): void {
  /** When the operator took a Ready pod away, each time. A detached pod still serves. */
  const taken: number[] = [];
  const countRelieved = trackDetached(fake, faults);
  fake.checkPlan = (situation, { progress }, podsBefore) => {
    const falseStatus = findFalseStatus(fake, situation, progress, podsBefore);
    assertPromise(falseStatus === null, 'the status is true (I13)', falseStatus ?? '');
    const lost =
      podsBefore.filter(({ readySince, terminating }) => readySince !== undefined && !terminating)
        .length - fake.ready.length;
    const relieved = countRelieved();
    if (lost === 0) return;
    // Use the API server's clock and whole seconds, to compare with the creation times of pods.
    taken.push(
      ...Array<number>(lost).fill(
        Math.floor((fake.now + fake.cluster.serverAheadMs) / 1000) * 1000,
      ),
    );
    // A rollback ends a detached pod when its successor serves, even beside broken pods.
    if (!armed.count(FEW_TAKEN, progress.candidate !== null || lost !== relieved)) return;
    const serving = listSeemingToServe(fake, faults);
    const away = countWithoutSuccessor(taken, serving);
    const { wanted, owner } = fake.workload;
    const max =
      owner.kind === 'StatefulSet' ? 1 : allowedUnavailable(fake.policy.maxUnavailable, wanted);
    assertPromise(away <= max || serving.length >= wanted - max, FEW_TAKEN, `it has taken ${away}`);
  };
}

/**
 * Ends the faults. The workload must then settle on stable, and a good edit must reach all pods.
 */
async function checkRecovery(
  fake: FakeCluster,
  script: Script,
  actions: ReturnType<typeof playActionsAndGates> | null,
  actionRandom: Random,
  assertPromise: AssertPromise,
): Promise<void> {
  fake.log('> rest');
  let gateResult = actions
    ? script.value('lastGateResult', () =>
        actionRandom.pick(['pass', 'fail', 'no answer'] as const),
      )
    : 'pass';
  actions?.calmDown(gateResult);
  const isUndoOpen = fake.requests.some(({ kind }) => kind === 'goTo');
  if (fake.secret !== null) fake.secret = 'last';
  Object.assign(fake.cluster, {
    webhook: 'answers',
    quota: false,
    node: true,
    minAvailable: null,
  });
  fake.app.dependency = true;
  fake.freeze = null;
  if (fake.workload.wanted === 0) fake.workload = { ...fake.workload, wanted: 2 };
  // Pods that started without a pin get one from a rollout, or else from `kubectl reload pin`.
  fake.isPinning = true;
  await settle(fake);
  // A rollout that has lost its canaries, or cannot roll back, waits for a person to fix the
  // config.
  if (
    fake.progress?.candidate != null &&
    fake.progress.phase === 'Degraded' &&
    /waiting for you|after a fix/.test(fake.message)
  ) {
    fake.text = 'good again';
    await settle(fake);
  }
  // Bad config can become stable at zero replicas. A renewal is then tried again until it is
  // mended. The last pods that serve are not replaced by crashing ones either (I15), and the status
  // says so.
  const waitsForPods = fake.progress?.reasons.some(
    ({ reason }) => reason === 'PodsWait' || reason === 'PodsBehind',
  );
  const isRenewalDue = fake.contents.get(fake.progress?.stable ?? '')?.secret !== fake.secret;
  if (isStableBroken(fake) && (isRenewalDue || waitsForPods)) {
    gateResult = 'pass';
    actions?.calmDown(gateResult);
    Object.assign(fake.cluster, { nodesAheadMs: 0, serverAheadMs: 0 });
    fake.text = 'good and mended';
    await settle(fake);
  }
  assertPromise(fake.requests.length === 0, 'every request is answered');
  const { progress } = fake;
  assertPromise(
    progress !== null &&
      progress.candidate === null &&
      (progress.rollout === 0 || progress.outcome !== null),
    'every rollout ends (I14)',
  );
  assertPromise(
    fake.countOn(progress?.stable ?? null) === fake.workload.wanted,
    'all pods are on stable (I5)',
  );
  assertPromise(fake.pods.length === fake.workload.wanted, 'no pod is left behind (I5)');
  // A renewal is judged like an edit, so the last Secret may rightly be refused for these reasons.
  const acceptableReasons = [
    ...(gateResult === 'fail' ? ['GateFailed'] : []),
    ...(gateResult === 'no answer' ? ['DeadlineExceeded'] : []),
    ...(seemsToStartLate(fake) ? ['PodNotReady'] : []),
  ];
  // With `onFailure: Pause`, the person aborts after such a failure.
  if (acceptableReasons.length > 0 && fake.policy.onFailure === 'Pause')
    acceptableReasons.push('Aborted');
  if (isUndoOpen) acceptableReasons.push('Undone');
  const refusals = findRefusalsOfLastSecret(fake);
  assertPromise(
    haveAllLastSecret(fake) || refusals.some((reason) => acceptableReasons.includes(reason)),
    'all pods started with the latest renewal',
    refusals.join(),
  );
  const logLength = fake.logEntries.length;
  fake.takeOver();
  await fake.runs(60);
  assertPromise(fake.logEntries.length === logLength, 'another leader replaces no pod (I7)');
  Object.assign(fake.cluster, { nodesAheadMs: 0, serverAheadMs: 0 });
  actions?.calmDown('pass');
  fake.text = 'good at last';
  const hasReachedAll = () =>
    fake.with(fake.text) === fake.workload.wanted && haveAllLastSecret(fake);
  await fake.runs(900 * sizeFactor(fake), () => fake.progress?.outcome !== null && hasReachedAll());
  assertPromise(
    hasReachedAll(),
    'without disturbances, a good edit reaches all pods, with the latest Secret',
  );
}

function haveAllLastSecret({ pods, startedWith, secret }: FakeCluster): boolean {
  return pods.every(({ uid }) => startedWith.get(uid) === secret);
}

function findRefusalsOfLastSecret({ progress, contents, secret }: FakeCluster): readonly string[] {
  if (progress === null || progress.phase === 'Healthy') return [];
  return progress.quarantined
    .filter(({ revision }) => contents.get(revision)?.secret === secret)
    .map(({ reason }) => reason);
}

/** If both clocks are behind the operator's, a new pod seems to have used up its timeout. */
function seemsToStartLate({ cluster, app, policy }: FakeCluster): boolean {
  const lostMs = -Math.max(cluster.nodesAheadMs, cluster.serverAheadMs);
  const roundingMs = 1_000;
  const probeMs = 1_000 * (app.probe?.periodSeconds ?? 0);
  return lostMs + roundingMs + app.startsInMs + probeMs >= timeoutMs(policy);
}

/** Longer than any pod needs to start, and than any clock is ahead. */
const QUIET_MS = 60_000;

/**
 * A renewal, an edit and its second try may each reach 8 pods at 41 s a pod, and roll back. That
 * takes 1,968 s. The rest is for the pods to recover first, and for the quiet minute.
 */
const SETTLE_SECONDS = 2_100;

/** The time limits are for 8 pods. The autoscaler may add more, which go one at a time. */
function sizeFactor({ workload }: FakeCluster): number {
  return Math.max(1, workload.wanted / 8);
}

/** Plays until nothing happens any more: no change for a minute, and no timer of the planner. */
async function settle(fake: FakeCluster): Promise<void> {
  const startedAt = fake.now;
  await fake.runs(SETTLE_SECONDS * sizeFactor(fake), () => {
    const changedAt = Math.max(startedAt, fake.logEntries.at(-1)?.at ?? 0);
    return fake.now > changedAt + QUIET_MS && fake.last?.wakeAt === null;
  });
}

/**
 * Compares the public status with the config that the Ready pods started on, including detached and
 * terminating pods. Describes the first false claim, or returns null.
 */
function findFalseStatus(
  fake: FakeCluster,
  situation: Situation,
  progress: Progress,
  pods: readonly Pod[],
): string | null {
  const serving = pods.filter((pod) => pod.readySince !== undefined || isTargetPod(pod));
  const podView = {
    vitals: serving.filter(isTargetPod),
    departing: serving.filter((pod) => !isTargetPod(pod)),
    unguarded: new Set(serving.flatMap(({ uid, slot }) => (slot === undefined ? uid : []))),
    namespace: 'shop',
    pinCommand: '',
    whyLeftOut: () => null,
    jobs: 0,
    unseen: [],
    restless: [],
  };
  const { phase, conditions } = judgeStatus(situation, progress, podView);
  const isProtected = conditions.some(
    ({ type, status }) => type === 'Protected' && status === 'True',
  );
  if (isProtected && serving.some((pod) => isTargetPod(pod) && pod.slot === undefined))
    return 'it is Protected with a pod without a pin';
  // Only pinned pods are compared. The simulation does not report when a source was edited, so the
  // planner cannot tell that an unpinned pod is outdated. It sets Protected to False instead.
  const ready = serving.filter(
    ({ readySince, slot }) => readySince !== undefined && slot !== undefined,
  );
  const stable = fake.contents.get(progress.stable ?? '')?.text;
  const other = ready.find((pod) => fake.revisionOf(pod) !== progress.stable);
  if (phase === 'Healthy' && other !== undefined)
    return `it is Healthy while ${other.name} serves ${fake.revisionOf(other)}`;
  const awaitsPods =
    fake.workload.wanted === 0 && progress.reasons[0]?.reason === 'AwaitingScaleUp';
  const textOfNextPod = awaitsPods ? fake.contents.get(progress.candidate ?? '')?.text : stable;
  if (phase === 'Healthy' && fake.text !== textOfNextPod)
    return `it is Healthy on ${stable}, and the source says ${fake.text}`;
  const failed = progress.quarantined.findLast(
    ({ rollout }) => rollout === progress.rollout,
  )?.revision;
  const hasReturned = progress.outcome === 'RolledBack' && situation.progress?.outcome === null;
  const left = ready.find((pod) => failed !== progress.stable && fake.revisionOf(pod) === failed);
  return hasReturned && left !== undefined
    ? `it is RolledBack while ${left.name} serves ${failed}`
    : null;
}

/**
 * While a dependency is away, no pod serves, and no operator can know that before a probe fails. So
 * the Ready pods count then. The same holds for a pod without a pin, which reads a bad edit by
 * itself. Any other Ready pod that is down does not count.
 */
function listSeemingToServe({ app, down, ready }: FakeCluster, faults: Faults): readonly Pod[] {
  if (!app.dependency || faults.wasDependencyAway) return ready;
  return ready.filter(({ uid, slot }) => !down.has(uid) || slot === undefined);
}

/** How many of the pods that were taken away at these times have no Ready successor yet. */
function countWithoutSuccessor(taken: readonly number[], serving: readonly Pod[]): number {
  const successors = serving.map(({ bornAt }) => bornAt).toSorted((a, b) => b - a);
  return taken.toReversed().filter((at) => {
    const isReplaced = (successors[0] ?? 0) >= at;
    if (isReplaced) successors.shift();
    return !isReplaced;
  }).length;
}

/**
 * Returns a function for after each reconcile. It counts the detached pods that have just ended,
 * each with a Ready successor of its own.
 */
function trackDetached(fake: FakeCluster, faults: Faults): () => number {
  /** By detached pod: the pods that cannot be its successor. */
  const excluded = new Map<string, Set<string>>();
  return () => {
    let relieved = 0;
    for (const { uid, terminating } of fake.pods.filter(({ isDetached }) => isDetached)) {
      const others = excluded.get(uid);
      if (!terminating && !others) excluded.set(uid, new Set(fake.pods.map((pod) => pod.uid)));
      if (!terminating || !others) continue;
      excluded.delete(uid);
      const successor = listSeemingToServe(fake, faults).find((pod) => !others.has(pod.uid));
      if (successor === undefined) continue;
      for (const uids of excluded.values()) uids.add(successor.uid);
      relieved++;
    }
    return relieved;
  };
}
