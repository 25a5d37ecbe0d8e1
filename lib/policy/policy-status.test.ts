/**
 * The status of a policy is the operator's only memory. These tests check that the planner's state
 * (`Progress`) survives a round trip through it, and that it stays small.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { fullStatus } from '../../crds/fixtures/full-status.ts';
import { LISTED_MESSAGE_MAX, MESSAGE_MAX } from '../../crds/kind.ts';
import { readMemory } from '../../crds/memory.ts';
import { QUARANTINED_MAX, ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { APPROVED_BY_MAX, BY_MAX, Outcome, WAVES_MAX } from '../../crds/rollout.ts';
import { INITIAL_PROGRESS } from '../model/progress.ts';
import { sayReasons } from '../model/reasons.ts';
import type { Progress, RevisionAnswer, TargetPod } from '../model/situation.ts';
import { buildStatus as build, progressOf, type StatusFacts } from './policy-status.ts';

test('the fullest status of two sources is under 16 KiB', () => {
  const status = fullStatus();
  assert.deepEqual(ReloadPolicyStatus.parse(status), status);
  assert.ok(bytesOf(status) < 16 * 1024, `${bytesOf(status)} bytes`);
  const progress = progressOf(status);
  assert.ok(progress);
  const rewritten = buildStatus({ ...EMPTY_FACTS, progress }, undefined);
  for (const [field, value] of Object.entries(rewritten))
    if (!FIELDS_NOT_FROM_PROGRESS.includes(field))
      assert.deepEqual(value, status[field as keyof ReloadPolicyStatus], field);
});

test('10,000 pods that all refuse and 17 gates that all fail make a status under 32 KiB, and nothing that the planner remembers is lost', () => {
  const progress = progressOf(fullStatus());
  assert.ok(progress?.candidate);
  const pods = Array.from({ length: 10_000 }, (_, i) =>
    aRefusingPod(`${i}`.padStart(63, 'p'), progress.candidate ?? ''),
  );
  const gates = Array.from({ length: 17 }, (_, i) => ({
    gate: `gate-${i}`,
    kind: 'fail' as const,
    message: 'x'.repeat(500),
  }));
  const facts = {
    ...EMPTY_FACTS,
    revisions: fullStatus().revisions ?? [],
    observed: fullStatus().observedSources ?? [],
    pods,
    gates,
  };

  const fullest = buildStatus({ ...facts, progress }, undefined);
  assert.ok(bytesOf(fullest) < 32 * 1024, `${bytesOf(fullest)} bytes`);
  assert.deepEqual(progressOf(fullest), progress);
});

for (const [proof, ready, confirmed, told, why] of [
  ['Confirmed', true, 1, 0, 'verify has passed'],
  ['Delivered', true, 0, 1, 'its app was only told'],
  ['Booted', true, 1, 0, 'it started with the files'],
  ['Adopted', true, 1, 0, 'it had the files from its start'],
  ['Booted', false, 0, 0, 'it is not Ready on them'],
] as const)
  test(`a pod with a sidecar is ${confirmed ? '' : 'not '}confirmed if ${why}`, () => {
    const progress = { ...INITIAL_PROGRESS, stable: 'r1' };
    const running = { revision: 'r1', at: 0, proof };
    const pod = { ...aRefusingPod('web-0', 'r1'), refused: null, asked: null, ready, running };
    const assignments = [{ pod: pod.name, uid: pod.uid, revision: 'r1', attempt: '0.1' }];
    const { pods } = buildStatus({ ...EMPTY_FACTS, progress, pods: [pod], assignments }, undefined);
    assert.deepEqual([pods?.applied, pods?.confirmed, pods?.told], [1, confirmed, told]);
  });

test('a status from before `memory` existed keeps stable, candidate, rollout, quarantine and undo', () => {
  const { memory: _, ...old } = fullStatus();
  const read = progressOf(ReloadPolicyStatus.parse({ ...old, epoch: 3, forgiven: 1, heard: [] }));
  assert.deepEqual(read, { ...progressOf(fullStatus()), progressedAt: null, startedBy: null });
  assert.deepEqual(
    [read?.stable, read?.rollout, read?.quarantined.length],
    [old.stableRevision, 1234, QUARANTINED_MAX],
  );
});

test('the memory accepts unknown fields, truncates long texts, and omits initial values', () => {
  const progress = { ...INITIAL_PROGRESS, added: [{ text: 'x'.repeat(1000), at: null }] };
  const { memory } = ReloadPolicyStatus.parse(buildStatus({ ...EMPTY_FACTS, progress }, undefined));
  assert.deepEqual(memory?.progress, {
    added: [{ text: `${'x'.repeat(MESSAGE_MAX - 1)}…`, at: null }],
  });
});

test('a condition has the public reason, and status.reasons has the detail code', () => {
  const progress: Progress = { ...INITIAL_PROGRESS, reasons: [{ reason: 'AwaitingQuiet' }] };
  const { conditions, reasons } = buildStatus({ ...EMPTY_FACTS, progress }, undefined, {
    conditions: [{ type: 'Ready', status: 'False', reason: 'AwaitingQuiet', message: '' }],
  });
  assert.deepEqual([conditions?.[0]?.reason, reasons?.[0]?.reason], ['Pending', 'AwaitingQuiet']);
});

test('a finding changes the public phase, and the planner still reads its own', () => {
  const progress: Progress = {
    ...INITIAL_PROGRESS,
    phase: 'Paused',
    reasons: [{ reason: 'PolicyPaused' }],
  };
  const status = buildStatus({ ...EMPTY_FACTS, progress }, undefined, {
    phase: 'Degraded',
    findings: [{ reason: 'PodsFailing', text: 'all' }],
  });
  assert.deepEqual(
    [status.phase, status.reasons?.map(({ reason }) => reason)],
    ['Degraded', ['PodsFailing', 'PolicyPaused']],
  );
  assert.deepEqual(progressOf(status), progress);
});

test('a detached pod that still serves is counted', () => {
  const status = buildStatus(
    {
      ...EMPTY_FACTS,
      progress: INITIAL_PROGRESS,
      pods: [aRefusingPod('web-1', 'r2')],
      departing: 1,
    },
    undefined,
  );
  assert.deepEqual([status.pods?.total, status.pods?.ready, status.pods?.protected], [2, 2, 0]);
});

for (const [rollout, withdrawn, expected, when] of [
  [7, undefined, ['web-1'], 'while the sources have the edit'],
  [7, 'Sources', [], 'not after a revert'],
  [8, undefined, [], 'not during the next rollout'],
] as const)
  test(`a pod that has refused an edit is listed as failed: ${when}`, () => {
    const failure = progressOf(fullStatus())?.quarantined[0] ?? assert.fail();
    const quarantined = [{ ...failure, revision: 'r2', rollout: 7, withdrawn }];
    const progress = { ...INITIAL_PROGRESS, stable: 'r1', rollout, quarantined };
    const pods = [aRefusingPod('web-1', 'r2')];
    const { failedPods = [] } = buildStatus({ ...EMPTY_FACTS, progress, pods }, undefined);
    assert.deepEqual(
      failedPods.map(({ name }) => name),
      expected,
    );
  });

test('all that the planner remembers can be written to a status and read back without loss', () => {
  fc.assert(
    fc.property(arbitraryProgress(), (progress) => {
      const written = JSON.stringify(buildStatus({ ...EMPTY_FACTS, progress }, undefined));
      assert.equal(readMemory(JSON.parse(written).memory).fault, null);
      assert.deepEqual(progressOf(ReloadPolicyStatus.parse(JSON.parse(written))), progress);
    }),
  );
});

/** Status fields that are not derived from the progress of the planner. */
const FIELDS_NOT_FROM_PROGRESS = [
  'message',
  'observedGeneration',
  'revisions',
  'pods',
  'protected',
  'observedSources',
  'failedPods',
  'conditions',
];

/** Calls the real `buildStatus` with a default public status, which has no findings. */
function buildStatus(
  facts: Omit<StatusFacts, 'publicStatus' | 'metadata'>,
  before: undefined,
  statusFields: Partial<StatusFacts['publicStatus']> = {},
) {
  const { phase, reasons } = facts.progress;
  const empty = {
    verdicts: [],
    findings: [],
    conditions: [],
    failing: [],
    protectedCount: 0,
    changesAt: null,
  };
  return build(
    {
      ...facts,
      metadata: { name: 'web', namespace: 'shop' },
      publicStatus: { phase, message: sayReasons(reasons), ...empty, ...statusFields },
    },
    before,
  );
}

const EMPTY_FACTS = {
  departing: 0,
  generation: 1,
  memory: { epoch: 42, digestKey: '01234567' },
  revisions: [],
  observed: [],
  pods: [],
  assignments: [],
  now: 0,
};

function arbitraryProgress(): fc.Arbitrary<Progress> {
  const count = fc.nat(999_999_999);
  const revision = fc
    .bigInt({ min: 0n, max: 2n ** 64n - 1n })
    .map((n) => n.toString(16).padStart(16, '0'));
  const at = fc.integer({ min: 0, max: Date.parse('2999-12-31T23:59:59.999Z') });
  const textUpTo = (maxLength: number) =>
    fc.string({ maxLength, unit: 'binary' }).filter((text) => text.length <= maxLength);
  const failure = fc.constantFrom('PodRefused', 'GateFailed', 'DeadlineExceeded');
  const upTo = fc.oneof(
    fc.integer({ min: 1, max: 100_000 }),
    fc.integer({ min: 1, max: 100 }).map((percent) => `${percent}%` as const),
  );
  return plainRecord({
    rollout: count,
    wave: count,
    edit: fc.option(
      plainRecord({
        verdict: fc.constantFrom(...(['free', 'held', 'refused'] as const)),
        isBypassFree: fc.boolean(),
        seen: fc.constantFrom(null, { revision: 'r2', at: 5 }),
      }),
    ),
    evidence: fc.array(plainRecord({ revision, isValid: fc.boolean(), loggedUntil: at })),
    arrivals: fc.constantFrom(null, {
      setup: 'a',
      keys: [{ file: 'configmaps/web/a', way: 'Unread' as const }],
    }),
    stable: fc.option(revision),
    stableSince: fc.option(at),
    candidate: fc.option(revision),
    startedAt: fc.option(at),
    bakeStartedAt: fc.option(at),
    waves: fc.array(
      plainRecord({
        upTo,
        pods: count,
        openedAt: at,
        passedAt: fc.option(at),
        approvedBy: fc.option(textUpTo(APPROVED_BY_MAX)),
      }),
      {
        maxLength: WAVES_MAX,
      },
    ),
    quarantined: fc.array(
      plainRecord({
        revision,
        at,
        reason: failure,
        message: textUpTo(LISTED_MESSAGE_MAX),
        rollout: count,
      }),
    ),
    startedBy: fc.option(
      fc.oneof(
        plainRecord({
          kind: fc.constantFrom('Edit' as const, 'Renewal' as const, 'SecondTry' as const),
        }),
        plainRecord({
          kind: fc.constantFrom('Retry', 'Undo', 'Rollback'),
          by: textUpTo(BY_MAX),
          reason: fc.option(textUpTo(LISTED_MESSAGE_MAX)),
        }),
      ),
    ),
    noWaves: fc.constantFrom(null, 'GoingBack'),
    unhealthy: fc.array(textUpTo(60)),
    takenBack: fc.array(plainRecord({ revision, base: revision }), { maxLength: 3 }),
    podFailures: fc.array(
      fc.record({ pod: textUpTo(60), message: textUpTo(60) }, { noNullPrototype: true }),
    ),
    gateFailures: fc.array(plainRecord({ gate: textUpTo(60), message: textUpTo(60) })),
    stillFailing: fc.array(textUpTo(60)),
    canaries: fc.array(textUpTo(60)),
    releases: fc.array(
      plainRecord({
        owner: textUpTo(60),
        template: textUpTo(60),
        from: textUpTo(60),
        revision,
        rollout: count,
        noWaves: fc.constant(null),
        isPassed: fc.boolean(),
      }),
    ),
    earlier: fc.array(
      plainRecord({ revision, specs: revision, templates: fc.option(revision), leftAt: at }),
    ),
    edits: fc.array(
      plainRecord({
        revision,
        at,
        isFirst: fc.boolean(),
        pods: count,
        ready: count,
        wave: fc.option(fc.integer({ min: 1, max: WAVES_MAX })),
        message: fc.option(textUpTo(LISTED_MESSAGE_MAX)),
      }),
      { maxLength: 3 },
    ),
    progressedAt: fc.option(at),
    failed: fc.option(plainRecord({ reason: failure, message: textUpTo(MESSAGE_MAX) })),
    forgiven: count,
    isCure: fc.boolean(),
    awaitsControls: fc.boolean(),
    repeats: fc.array(plainRecord({ revision, count })),
    skippedGates: fc.array(revision),
    isUrgent: fc.boolean(),
    noRoom: fc.option(fc.constant({ owner: 'Deployment web', until: 1000, message: 'full' })),
    backlog: fc.constantFrom(null, {
      since: 1,
      firstRollout: 1,
      revision: 'r3',
      edits: 2,
      sources: [{ source: 'ConfigMap/web', rollouts: 1 }],
    }),
    usedMarks: fc.array(fc.stringMatching(/^[0-9a-f]{8}$/), { maxLength: 16 }),
    started: fc.constantFrom(null, { stable: { revision: 'r1', specs: 'a' }, candidate: 'r2' }),
    isAtZero: fc.boolean(),
    actions: fc.array(
      plainRecord({
        verb: fc.constantFrom('abort', 'pause', 'promote', 'approve'),
        wave: fc.option(fc.integer({ min: 1, max: WAVES_MAX })),
        by: textUpTo(BY_MAX),
        reason: fc.option(textUpTo(LISTED_MESSAGE_MAX)),
        at,
        refused: fc.option(textUpTo(LISTED_MESSAGE_MAX)),
      }),
      { maxLength: 4 },
    ),
    undone: fc.option(revision),
    signals: fc.option(fc.constant({ rollout: 3, sources: ['AccessLog'], gates: ['health'] })),
    renewedAt: fc.option(at),
    stableSpecs: fc.option(revision),
    candidateSpecs: fc.option(revision),
    pace: fc.constantFrom('Moving', 'Held', 'Overdue'),
    lastAnswer: fc.option(
      plainRecord<RevisionAnswer>({ reload: textUpTo(253), refused: fc.option(textUpTo(253)) }),
    ),
    outcome: fc.option(fc.constantFrom(...Outcome.options)),
    phase: fc.constantFrom('Healthy', 'Progressing', 'Paused', 'Degraded'),
    reasons: fc.array(
      fc.oneof(
        plainRecord({ reason: fc.constant('PolicyPaused' as const) }),
        plainRecord({
          reason: fc.constant('AwaitingApproval' as const),
          wave: count,
          waves: count,
        }),
        plainRecord({
          reason: fc.constant('PodsBehind' as const),
          revision,
          names: fc.array(textUpTo(253), { maxLength: 4 }),
        }),
        plainRecord({ reason: failure, revision, text: textUpTo(LISTED_MESSAGE_MAX) }),
      ),
      { minLength: 1, maxLength: 5 },
    ),
  });
}

/** Never generates a null prototype, because `deepEqual` compares prototypes too. */
function plainRecord<T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> {
  return fc.record<T>(model, { noNullPrototype: true });
}

function aRefusingPod(name: string, revision: string): TargetPod {
  const refused = { revision, attempt: '1', at: 0, message: 'x'.repeat(500) };
  return {
    uid: name,
    name,
    bornAt: 0,
    managed: true,
    phase: 'running',
    ready: true,
    unreadySince: null,
    startedAt: [],
    endedAt: [],
    topology: {},
    link: { kind: 'connected' },
    running: null,
    asked: null,
    refused,
  };
}

function bytesOf(status: ReloadPolicyStatus): number {
  return Buffer.byteLength(JSON.stringify(status));
}
