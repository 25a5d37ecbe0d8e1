/**
 * Adds random user actions, such as pause or abort, and random gate results to the simulations in
 * restarts.test.ts and releases.test.ts. After each reconcile, it checks the invariants
 * ("promises") about them. Numbers such as I10 refer to docs/design/promises.md.
 */

import assert from 'node:assert/strict';
import type {
  Gate,
  Plan,
  Progress,
  Revision,
  RevisionRequest,
  Situation,
} from '../../../lib/model/situation.ts';
import { countReached, runsCandidate } from '../../../operator/plan/pods/index.ts';
import { causeOf } from '../../../operator/plan/state/index.ts';
import { viewOf } from '../../../operator/plan/steps/index.ts';
import { type FakeCluster, measureGates, recordMeasurement } from '../fake-cluster/index.ts';
import type { AssertPromise } from './promise-report.ts';
import type { Random } from './random.ts';
import type { Script } from './script.ts';

const GATES: readonly Gate[] = [
  { kind: 'job', name: 'job' },
  { kind: 'answers', name: 'health', failures: 1 },
  {
    kind: 'values',
    name: 'errors',
    min: null,
    max: 1,
    failures: 1,
    noData: 'Pause',
    dryRun: false,
    comparesControl: false,
  },
  { kind: 'errors', name: 'errors', dryRun: false },
];
const RESULTS = ['pass', 'pass', 'fail', 'no answer'] as const;
const ACTIONS = [
  'pause',
  'resume',
  'resume',
  'approve',
  'approve',
  'promote',
  'promote fully',
  'abort',
  'retry',
  'retry',
  'undo',
] as const;
type Action = (typeof ACTIONS)[number];

/**
 * A reconcile takes up one action or request before it judges the wave, so a failed gate may wait
 * for a few of them.
 */
const MAX_RECONCILES_AFTER_FAILURE = 8;

/** How often the simulation has reached each state, such as `abort accepted`. */
export type Reached = Map<string, number>;

/** Fails if the random runs never reached one of these states, which would leave it untested. */
export function assertReached(reached: Reached, states: readonly string[]): void {
  const missed = states.filter((state) => !reached.has(state));
  assert.deepEqual(
    missed,
    [],
    `no story came to these states. Reached: ${JSON.stringify([...reached])}`,
  );
}

/**
 * Gives the policy a random gate, and extends two hooks of the fake cluster. `check` then plays the
 * user and the gate in each second, and `checkPlan` asserts the promises after each reconcile.
 */
export function playActionsAndGates(
  fake: FakeCluster,
  script: Script,
  random: Random,
  promise: AssertPromise,
  reached: Reached,
) {
  const { check, checkPlan } = fake;
  const onFailure = script.value('onFailure', () => (random.chance(0.4) ? 'Pause' : 'Rollback'));
  const gateKind = script.value('gate', () => random.pick(GATES).kind);
  const gates = GATES.filter(({ kind }) => kind === gateKind);
  fake.policy = { ...fake.policy, gates, onFailure, deadlineMs: 90_000 };
  const usesErrorsGate = fake.policy.gates[0]?.kind === 'errors';
  const stables = new Set<Revision>();
  /** Aborted revisions for which nobody has asked a retry since. */
  const aborted = new Set<Revision>();
  let result: (typeof RESULTS)[number] = 'pass';
  let isLastResultPass = false;
  let reconcilesAfterFailure = 0;
  /** The time of the last reconcile, if that one ignored a failed gate. */
  let ignoredAt: number | null = null;
  let isCalm = false;

  function countIgnoredFailure(): void {
    promise(
      ++reconcilesAfterFailure <= MAX_RECONCILES_AFTER_FAILURE,
      'a gate that fails stops the rollout',
    );
  }

  /** Performs an action as the user alice. */
  function act(action: Action): void {
    const { rollout = 0, waves = [], quarantined = [] } = fake.progress ?? {};
    const author = { by: 'alice', reason: `at ${fake.now}` };
    const ask = (kind: RevisionRequest['kind'], revision: Revision, of: number | null) => {
      fake.requests = [
        ...fake.requests,
        { ...author, reload: `${kind} ${fake.now}`, kind, revision, rollout: of, missing: null },
      ];
    };
    fake.log(`alice: ${action}`);
    switch (action) {
      case 'pause':
      case 'abort':
        return fake.say({ [action]: author });
      case 'resume':
        return fake.say({ pause: null });
      case 'approve':
      case 'promote':
        return fake.say({ [action]: { ...author, wave: waves.length + 1 } });
      case 'promote fully':
        return fake.say({ promote: { ...author, wave: null } });
      case 'retry':
        for (const it of quarantined) if (it.rollout === rollout) aborted.delete(it.revision);
        return ask('retry', '', rollout);
      case 'undo': {
        const position = script.thisSecond('undo to', () =>
          stables.size > 0 ? random.below(stables.size) : null,
        );
        const revision = [...stables][(position ?? 0) % stables.size];
        if (revision !== undefined) ask('goTo', revision, null);
      }
    }
  }

  fake.check = () => {
    check();
    // Also count each second without a reconcile. Otherwise a planner that ignores the failure and
    // never wakes up again would stay below the limit.
    if (ignoredAt !== null && ignoredAt < fake.now) countIgnoredFailure();
    const { progress } = fake;
    if (progress === null) return;
    if (progress.stable !== null) stables.add(progress.stable);
    if (isCalm) {
      // The person does only what the status asks for (I14).
      if (hasReason(progress, 'RolloutPaused')) act('resume');
      if (hasReason(progress, 'AwaitingApproval')) act('approve');
      // Leave out detached pods, because one may be serving in place of a broken canary.
      const attached = fake.serving.filter(({ isDetached }) => !isDetached);
      const arePodsWell =
        attached.length >= fake.workload.wanted || /\bgate \w+:/.test(fake.message);
      if (hasReason(progress, 'CannotRollBack') && arePodsWell) act('promote fully');
      if (hasReason(progress, 'AwaitingDecision')) act('abort');
    } else {
      const share = progress.candidate === null ? 0.02 : 0.06;
      const action = script.thisSecond('action', () =>
        random.chance(share) ? random.pick(ACTIONS) : null,
      );
      if (action !== null) act(action);
      const drawResult = () => (random.chance(0.03) ? random.pick(RESULTS) : null);
      result = script.thisSecond('gate', drawResult) ?? result;
    }
    if (!fake.last?.measure?.canary.length) return;
    if (result !== 'no answer') {
      isLastResultPass = result === 'pass';
      measureGates(fake, () => !isLastResultPass);
    } else if (usesErrorsGate) {
      // This gate always reports. An app without logs and counters passes, as documented.
      isLastResultPass = true;
      recordMeasurement(fake, 'errors', {
        kind: 'unknown',
        at: fake.now,
        message: 'no data',
        mistake: false,
      });
    }
  };

  fake.checkPlan = (situation, plan, pods) => {
    checkPlan(situation, plan, pods);
    ignoredAt = null;
    const { progress: before } = situation;
    const after = plan.progress;
    // A policy that lost its status has forgotten the quarantine.
    if (before === null) return aborted.clear();
    for (const state of findStates(situation, plan, result))
      reached.set(state, (reached.get(state) ?? 0) + 1);
    // A revert asks for its config, as a retry does. A new pod spec tries it again, too.
    if (after.startedBy?.kind === 'Rollback' || after.startedBy?.kind === 'Release')
      aborted.delete(after.candidate ?? '');
    // An abort lasts only while the sources have the revision.
    const { source } = situation;
    for (const revision of aborted)
      if (source.kind === 'present' && source.revision !== revision) aborted.delete(revision);
    promise(
      after.candidate === null || !aborted.has(after.candidate),
      'an aborted revision does not roll out again unless it is retried or applied again',
    );
    const step = describeStep(situation, before, after);
    checkApproval(situation, step);
    if (before.candidate === null) return;
    checkAbort(situation, step, before.candidate);
    checkSecondTry(step);
    if (!step.isSameRollout) return;
    checkHolds(situation, plan, step);
    checkGatePassed(situation, step);
    checkFailureIsNoticed(step);
  };

  function checkApproval({ actions, policy }: Situation, step: RolloutStep): void {
    const { after, isSameRollout, opened, newWave, isPromoted } = step;
    const needsApproval = after.noWaves === null;
    if (
      needsApproval &&
      policy.waves.some(({ upTo, approval }) => approval && upTo === newWave?.upTo)
    )
      promise(
        isPromoted || (isSameRollout && actions?.approve?.wave === opened + 1),
        'a wave that needs approval does not open without one',
      );
  }

  function checkAbort({ actions }: Situation, step: RolloutStep, candidate: Revision): void {
    const { before, after } = step;
    if (actions?.abort != null && causeOf(before).restart === null) {
      promise(
        after.candidate === null && after.stable === before.stable,
        'an abort ends the rollout at once',
      );
      // If the rollout had only a new template, its content is stable and stays good.
      if (candidate !== before.stable) aborted.add(candidate);
    }
  }

  function checkSecondTry({ before, after }: RolloutStep): void {
    const isSuspected = after.quarantined.some(
      ({ rollout, reason }) => rollout === before.rollout && reason === 'Suspected',
    );
    promise(
      !isSuspected || before.startedBy?.kind !== 'SecondTry',
      'a second suspicion refuses the edit',
    );
  }

  function checkHolds({ actions, freeze }: Situation, plan: Plan, step: RolloutStep): void {
    const { before, after, isForward } = step;
    // An edit that was accepted at zero replicas goes on, while no pod serves anything else.
    const wasAcceptedAtZero =
      before.isAtZero &&
      before.waves.length > 0 &&
      before.rollout === after.rollout &&
      fake.serving.every((pod) => fake.revisionOf(pod) === before.candidate);
    const isFrozen = freeze !== null && after.noWaves !== 'GoingBack' && !wasAcceptedAtZero;
    if (actions?.pause != null || isFrozen || after.failed !== null)
      promise(
        (!isForward || isEndedByTemplate(fake, before, after)) && plan.restarts?.slots === 0,
        'a rollout that is paused, frozen or failed gives the candidate to no further pod (I10)',
      );
  }

  function checkGatePassed(situation: Situation, step: RolloutStep): void {
    const { policy } = situation;
    const { before, after, opened, isPromoted, isForward, measuredWave } = step;
    const isMeasured = measuredWave === before.wave;
    // At zero replicas no pod needs protection, and no gate can be measured.
    const needsGate = after.noWaves === null && !isPromoted && fake.workload.wanted > 0;
    // The next change ends the last bake, if an earlier wave has passed and no gate has failed.
    const isCutShort =
      (isEndedByTemplate(fake, before, after) || isReleaseEndedByEdit(fake, before, after)) &&
      before.waves.some(({ passedAt }) => passedAt !== null) &&
      (!isMeasured || isLastResultPass);
    const endsWave = isForward && opened > 0 && needsGate && !isCutShort;
    // The gate `errors` cannot compare pods in four cases:
    // - Bakes are skipped, because stable is failing and the canary is not (`isCure`).
    // - No canary is serving, and a promotion has accepted that failure (`forgiven`).
    // - All pods run the candidate.
    // - `pin` skips its bakes, because the new pods get the config of the old ones.
    const hasNoCanary =
      after.forgiven > 0 && !fake.serving.some((pod) => fake.revisionOf(pod) === before.candidate);
    const isSameConfig = before.startedBy?.kind === 'Pin' && before.startedBy.skipsBakes === true;
    const cannotCompare =
      usesErrorsGate &&
      (after.isCure || isSameConfig || hasNoCanary || isOnAllPods(situation, before));
    // A wave that adds no pod continues the bake, whose pods were compared already.
    const reachOf = (wave: number) =>
      countReached(before.waves[wave]?.upTo ?? 0, fake.workload.wanted);
    const addsNoPod = measuredWave !== null && reachOf(before.wave) <= reachOf(measuredWave);
    const wasCompared = usesErrorsGate && addsNoPod && isLastResultPass;
    const hasGatePassed = isMeasured ? isLastResultPass : cannotCompare || wasCompared;
    if (endsWave)
      promise(hasGatePassed, 'a wave ends only after its gate passed, or by a promotion');
    if (endsWave && usesErrorsGate && !cannotCompare)
      promise(
        situation.now - situation.leaderSince >= Math.min(...policy.waves.map((it) => it.bakeMs)),
        'a new leader compares the pods for a whole bake',
      );
  }

  function checkFailureIsNoticed({ before, after, isPromoted, measuredWave }: RolloutStep): void {
    const isIgnored =
      measuredWave === before.wave &&
      !hasReason(after, 'AwaitingReports') &&
      !isLastResultPass &&
      !isPromoted &&
      fake.workload.wanted > 0 &&
      after.candidate !== null &&
      after.failed === null;
    ignoredAt = isIgnored ? fake.now : null;
    if (isIgnored) countIgnoredFailure();
    else reconcilesAfterFailure = 0;
  }

  return {
    /** No random action follows, and the gate keeps this result. */
    calmDown(lastResult: typeof result): void {
      isCalm = true;
      result = lastResult;
    },
  };
}

/** What one reconcile did to the rollout. */
type RolloutStep = {
  readonly before: Progress;
  readonly after: Progress;
  readonly isSameRollout: boolean;
  /** How many waves of this rollout had opened before the reconcile. */
  readonly opened: number;
  readonly newWave: Progress['waves'][number] | undefined;
  /** A promotion covers the next wave. */
  readonly isPromoted: boolean;
  /** A wave opened, or the rollout succeeded. */
  readonly isForward: boolean;
  /** The wave in which the current bake was measured, or null if it has no measurements. */
  readonly measuredWave: number | null;
};

function describeStep(
  { actions, measured }: Situation,
  before: Progress,
  after: Progress,
): RolloutStep {
  const isSameRollout = after.rollout === before.rollout;
  const opened = isSameRollout ? before.waves.length : 0;
  const newWave = after.waves[opened];
  const isPromoted =
    isSameRollout &&
    actions?.promote != null &&
    (actions.promote.wave ?? Number.POSITIVE_INFINITY) > opened;
  const isForward = newWave !== undefined || after.outcome === 'Succeeded';
  const isBakeMeasured =
    measured?.rollout === before.rollout && measured.since === before.bakeStartedAt;
  const measuredWave = isBakeMeasured ? measured.wave : null;
  return { before, after, isSameRollout, opened, newWave, isPromoted, isForward, measuredWave };
}

/**
 * The rollout succeeded early, because a newer template arrived when all serving pods already ran
 * the candidate. See operator/plan/judge/early-success.ts.
 */
function isEndedByTemplate(fake: FakeCluster, before: Progress, after: Progress): boolean {
  const { name, since = 0 } = fake.templates.at(-1) ?? {};
  const isInRollout = before.releases.some(
    ({ template, rollout }) => template === name && rollout === before.rollout,
  );
  const hasNextTemplate = !isInRollout && since > (before.startedAt ?? 0);
  return hasNextTemplate && hasSucceededOnAllPods(fake, before, after);
}

/**
 * A release that had reached all pods succeeded early, because another edit arrived. Superseding it
 * instead would have started the old template again, even if that differs only in a checksum.
 */
function isReleaseEndedByEdit(fake: FakeCluster, before: Progress, after: Progress): boolean {
  const isRelease =
    before.candidateSpecs !== before.stableSpecs ||
    before.releases.some(({ rollout }) => rollout === before.rollout);
  const hasNextEdit = fake.contents.get(before.candidate ?? '')?.text !== fake.text;
  return isRelease && hasNextEdit && hasSucceededOnAllPods(fake, before, after);
}

function hasSucceededOnAllPods(fake: FakeCluster, before: Progress, after: Progress): boolean {
  const serving = fake.serving.filter(({ isDetached }) => !isDetached);
  const servesOnlyCandidate = serving.every((pod) => fake.revisionOf(pod) === before.candidate);
  const isUp = serving.length > 0 || fake.workload.wanted === 0 || fake.pods.length === 0;
  return after.outcome === 'Succeeded' && servesOnlyCandidate && isUp && before.failed === null;
}

/** A pod whose app has not started serves nothing that a gate could compare. */
function isOnAllPods(situation: Situation, progress: Progress): boolean {
  const view = viewOf(situation, progress);
  return view.pods.every((pod) => pod.phase === 'booting' || runsCandidate(pod, view));
}

function hasReason({ reasons }: Progress, code: string): boolean {
  return reasons.some(({ reason }) => reason === code);
}

/** The states to which this reconcile has brought the rollout. */
function findStates(
  { progress: before, requests }: Situation,
  { progress: after, answer }: Plan,
  result: string,
): readonly string[] {
  if (before === null) return [];
  const isNew = (code: string) => hasReason(after, code) && !hasReason(before, code);
  const opened = after.rollout === before.rollout ? after.waves[before.waves.length] : undefined;
  return [
    ...after.actions
      .filter((it) => !before.actions.includes(it))
      .map(({ verb, refused }) => `${verb} ${refused === null ? 'accepted' : 'refused'}`),
    answer !== null && `${requests[0]?.kind} ${answer.refused === null ? 'accepted' : 'refused'}`,
    hasReason(before, 'RolloutPaused') &&
      after.candidate === before.candidate &&
      !after.actions.some(({ verb }) => verb === 'pause') &&
      'resumed',
    opened?.approvedBy != null && 'a person opened a wave',
    opened?.approvedBy === null && 'a gate passed',
    isNew('GateFailed') &&
      (after.failed === null ? 'a gate failed' : 'a gate failed, and a person has to decide'),
    isNew('DeadlineExceeded') &&
      result === 'no answer' &&
      before.bakeStartedAt !== null &&
      'a gate did not answer until the deadline',
  ].filter((state) => state !== false);
}
