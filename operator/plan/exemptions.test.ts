import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideExemptions } from './exemptions.ts';
import { INITIAL_PROGRESS, type Progress } from '../../lib/model/progress.ts';
import type { Exemption, StartingPod } from '../../lib/model/starts.ts';

const AT = 1_000_000;
const aPod = (changes: Partial<StartingPod> = {}): StartingPod => ({
  uid: 'web-1',
  name: 'web-1',
  bornAt: AT - 60_000,
  isManaged: true,
  readySince: null,
  unreadySince: AT - 60_000,
  begunAt: AT - 60_000,
  starts: [AT - 60_000, AT - 59_000, AT - 48_000],
  trouble: 'container app ended with exit code 100',
  noImage: null,
  ...changes,
});
/** It is Ready, and was started so often. */
const ready = (starts = 1, readySince = AT - 40_000) => ({
  readySince,
  unreadySince: null,
  trouble: null,
  starts: Array(starts).fill(AT - 41_000),
});
const exemption: Exemption = {
  template: 'web-1a',
  handle: 'h1',
  at: AT,
  verdict: 'Trying',
  cause: 'NotStarted',
  message: 'the pod did not start',
};
const without = (changes: Partial<StartingPod>) =>
  aPod({ uid: 'web-2', name: 'web-2', isManaged: false, bornAt: AT + 3_000, ...changes });

type Given = {
  readonly pods?: readonly StartingPod[];
  readonly refused?: string;
  readonly before?: readonly Exemption[];
  readonly now?: number;
  readonly template?: string;
  readonly handle?: string;
  readonly isPinning?: boolean;
  readonly progress?: Partial<Progress>;
  /** What the live objects say. */
  readonly live?: string;
};
const setsOutsideWaves: Progress = { ...INITIAL_PROGRESS, stable: 'r1', outcome: 'Succeeded' };
const decide = ({
  pods = [],
  refused,
  before = [],
  now = AT,
  template = 'web-1a',
  handle = 'h1',
  isPinning = false,
  ...given
}: Given) => {
  const workloads = [
    {
      template,
      pods,
      refused: refused === undefined ? null : { since: AT - 10_000, message: refused },
    },
  ];
  const progress = { ...setsOutsideWaves, ...given.progress };
  const source = { kind: 'present', revision: given.live ?? 'r1' } as const;
  const { exemptions, remove } = decideExemptions({
    before,
    handle,
    workloads,
    isPinning,
    progress,
    source,
    now,
  });
  return [exemptions[0]?.verdict ?? null, remove.map(({ name }) => name)];
};

for (const [given, expected, why] of [
  [
    { pods: [aPod()] },
    ['Trying', []],
    'three starts in vain are a reason to try without the sidecar',
  ],
  [
    { pods: [aPod({ starts: [AT - 60_000, AT - 59_000] })] },
    [null, []],
    'two are not: its database may come late',
  ],
  [
    { pods: [aPod(), aPod(ready())] },
    [null, []],
    'another pod of the template started with the sidecar',
  ],
  [{ pods: [aPod({ begunAt: AT - 600_000 })] }, [null, []], 'it ran for minutes before it failed'],
  [
    { pods: [aPod(), aPod({ starts: [], trouble: null, begunAt: AT - 600_000 })] },
    [null, []],
    'another pod was Ready long after it began',
  ],
  [{ pods: [aPod({ trouble: null })] }, [null, []], 'a pod that runs is not suspected'],
  [{ refused: 'forbidden' }, ['Trying', []], 'the API server refused the first pod'],
  [{ refused: 'forbidden', now: AT - 1 }, [null, []], 'the API server may take the next one'],
  [
    { refused: 'exceeded quota', pods: [aPod(ready())] },
    [null, []],
    'it let others in, so it refuses for another reason',
  ],
] as const)
  test(`is the sidecar suspected? ${why}`, () => assert.deepEqual(decide(given), expected));

test('while a revision rolls out, a pod that does not start speaks against that revision, not against the sidecar', () => {
  assert.deepEqual(decide({ pods: [aPod()], progress: { candidate: 'r2' } }), [null, []]);
});

for (const [given, expected, why] of [
  [{ pods: [aPod()], now: AT + 1_000 }, ['Trying', []], 'the webhook may not know yet'],
  [
    { pods: [aPod(), aPod({ uid: 'web-3' })], now: AT + 2_000 },
    ['Trying', ['web-1']],
    'one pod is replaced to find out',
  ],
  [
    { pods: [without({ starts: [AT], trouble: null })], now: AT + 4_000 },
    ['Trying', []],
    'its successor is starting',
  ],
  [
    { pods: [aPod(), without(ready())] },
    ['Proved', ['web-1']],
    'without the sidecar it starts at once: the others follow',
  ],
  [
    { pods: [without(ready(1, AT - 1_000))] },
    ['Trying', []],
    'without a readiness probe a pod is Ready for a moment before it fails',
  ],
  [{ pods: [without(ready(2))] }, ['Cleared', []], 'it needed two starts without the sidecar, too'],
  [
    { pods: [without({})] },
    ['Cleared', ['web-2']],
    'it does not start without the sidecar either, so the next pod has it again',
  ],
  [
    { pods: [aPod(ready()), without({})] },
    ['Cleared', []],
    'it started with the sidecar after all',
  ],
] as const)
  test(`was the sidecar the cause? ${why}`, () =>
    assert.deepEqual(decide({ before: [exemption], ...given }), expected));

test('a cause that was cleared is not suspected again, and another template or handle begins anew', () => {
  const before = [{ ...exemption, verdict: 'Cleared' } as const];
  const given = { pods: [aPod()], before };
  assert.deepEqual(decide(given), ['Cleared', []]);
  assert.deepEqual(decide({ ...given, template: 'web-2b' }), ['Trying', []]);
  assert.deepEqual(decide({ ...given, handle: 'h2' }), ['Trying', []]);
  assert.deepEqual(decide({ before: [{ ...exemption, verdict: 'Proved' }], template: 'web-2b' }), [
    null,
    [],
  ]);
});

const refusal: Exemption = { ...exemption, cause: 'Refused' };

for (const [given, expected, why] of [
  [
    { refused: 'forbidden', now: AT + 299_000 },
    ['Trying', []],
    'a ReplicaSet tries again after a while',
  ],
  [
    { refused: 'exceeded quota', now: AT + 300_000 },
    ['Cleared', []],
    'the unmanaged pod is refused, too',
  ],
  [
    { pods: [without({})], now: AT + 4_000 },
    ['Proved', []],
    'the unmanaged pod was made, whatever becomes of it',
  ],
  [
    { pods: [aPod({ bornAt: AT })], now: AT + 4_000 },
    ['Cleared', []],
    'a managed pod was made after all',
  ],
] as const)
  test(`was the sidecar or the pin why pods were refused? ${why}`, () =>
    assert.deepEqual(decide({ before: [refusal], ...given }), expected));

for (const [given, expected, why] of [
  [
    { pods: [aPod(ready())], refused: 'forbidden' },
    ['Trying', []],
    'the API server may refuse pins since a while',
  ],
  [
    { refused: 'forbidden', progress: { candidate: 'r2' }, live: 'r2' },
    ['Trying', []],
    'no content makes the API server refuse a pod',
  ],
  [
    {
      pods: [aPod(ready())],
      refused: 'forbidden',
      progress: { quarantined: [{ revision: 'r2' } as never] },
      live: 'r2',
    },
    [null, []],
    'a pod without a pin would start on an edit that was refused, and others serve',
  ],
  [{ pods: [aPod()] }, [null, []], 'a crash says nothing about the pin'],
  [
    { pods: [aPod()], live: 'r2' },
    [null, []],
    'without the pin the pod would start on another edit',
  ],
] as const)
  test(`is the pin suspected? ${why}`, () =>
    assert.deepEqual(decide({ isPinning: true, ...given }), expected));

test('a workload does without the sidecar while its image is not there, though other pods have it', () => {
  const noImage = aPod({
    starts: [],
    begunAt: null,
    trouble: null,
    noImage: 'the image is not there',
  });
  const pods = [aPod({ ...ready(), uid: 'web-3' }), noImage];
  assert.deepEqual(
    decide({ pods, now: AT - 1 }),
    [null, []],
    'the registry may be away for a moment',
  );
  assert.deepEqual(decide({ pods }), ['Proved', []]);
  const before = [{ ...exemption, verdict: 'Proved', cause: 'NoImage' } as const];
  assert.deepEqual(
    decide({ pods, before, now: AT + 1_000 }),
    ['Proved', []],
    'the webhook may not know yet',
  );
  assert.deepEqual(decide({ pods, before, now: AT + 2_000 }), ['Proved', ['web-1']]);
});

test('a workload that an earlier version exempted for a crash gets its pin back', () => {
  const before = [{ ...exemption, verdict: 'Proved' } as const];
  assert.deepEqual(decide({ isPinning: true, pods: [aPod()], before }), [null, []]);
});
