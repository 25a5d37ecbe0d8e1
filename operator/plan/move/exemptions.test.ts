/**
 * Our sidecar or pin may keep a workload's pods from being created or from starting. An *exemption*
 * then lets the workload create unmanaged pods. Its verdict begins as `Trying`, and ends as
 * `Proved` (our change was the cause) or `Cleared` (it was not).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS, type Progress } from '../../../lib/model/progress.ts';
import type { Exemption, StartingPod } from '../../../lib/model/starts.ts';
import { decideExemptions } from './exemptions.ts';

const AT = 1_000_000;
/** By default, a managed pod that has failed three starts in the minute before AT. */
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
  ...changes,
});
/** The fields of a pod that is Ready after `starts` starts. */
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
const unmanagedPod = (changes: Partial<StartingPod>) =>
  aPod({ uid: 'web-2', name: 'web-2', isManaged: false, bornAt: AT + 3_000, ...changes });

type Given = {
  readonly pods?: readonly StartingPod[];
  /** The error with which the API server has been refusing new pods since 10 s before AT. */
  readonly refused?: string;
  /** The exemptions that are already in the status. */
  readonly before?: readonly Exemption[];
  readonly now?: number;
  readonly template?: string;
  readonly handle?: string;
  readonly usesPins?: boolean;
  readonly progress?: Partial<Progress>;
  /** The revision of the live objects. */
  readonly live?: string;
};
const AT_REST: Progress = { ...INITIAL_PROGRESS, stable: 'r1', outcome: 'Succeeded' };
/** Returns the exemption's verdict (null without one), and the names of the pods to remove. */
const decide = ({
  pods = [],
  refused,
  before = [],
  now = AT,
  template = 'web-1a',
  handle = 'h1',
  usesPins = false,
  ...given
}: Given) => {
  const workloads = [
    {
      template,
      pods,
      refused: refused === undefined ? null : { since: AT - 10_000, message: refused },
    },
  ];
  const progress = { ...AT_REST, ...given.progress };
  const source = { kind: 'present', revision: given.live ?? 'r1' } as const;
  const { exemptions, remove } = decideExemptions({
    before,
    handle,
    workloads,
    usesPins,
    progress,
    source,
    now,
  });
  return [exemptions[0]?.verdict ?? null, remove.map(({ name }) => name)];
};

for (const [given, expected, why] of [
  [{ pods: [aPod()] }, ['Trying', []], 'three failed starts trigger a trial without the sidecar'],
  [
    { pods: [aPod({ starts: [AT - 60_000, AT - 59_000] })] },
    [null, []],
    'two failed starts are not enough, because a database may be late',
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
  [
    { refused: 'forbidden', now: AT - 1 },
    [null, []],
    'the refusal is too recent, and the next pod may be accepted',
  ],
  [
    { refused: 'exceeded quota', pods: [aPod(ready())] },
    [null, []],
    'other pods were accepted, so the refusal has another cause',
  ],
] as const)
  test(`is the sidecar suspected? ${why}`, () => assert.deepEqual(decide(given), expected));

test('during a rollout, a failed start is blamed on the revision, not on the sidecar', () => {
  assert.deepEqual(decide({ pods: [aPod()], progress: { candidate: 'r2' } }), [null, []]);
});

test('while mode: Pin adds the sidecar, a failed start is blamed on the sidecar', () => {
  const progress = { stable: 'r1', candidate: 'r1', startedBy: { kind: 'Pin' } } as const;
  assert.deepEqual(decide({ pods: [aPod()], progress }), ['Trying', []]);
});

for (const [given, expected, why] of [
  [{ pods: [aPod()], now: AT + 1_000 }, ['Trying', []], 'the webhook may not know yet'],
  [
    { pods: [aPod(), aPod({ uid: 'web-3' })], now: AT + 2_000 },
    ['Trying', ['web-1']],
    'one pod is replaced to find out',
  ],
  [
    { pods: [unmanagedPod({ starts: [AT], trouble: null })], now: AT + 4_000 },
    ['Trying', []],
    'its successor is starting',
  ],
  [
    { pods: [aPod(), unmanagedPod(ready())] },
    ['Proved', ['web-1']],
    'a pod starts immediately without the sidecar, so the others are replaced',
  ],
  [
    { pods: [unmanagedPod(ready(1, AT - 1_000))] },
    ['Trying', []],
    'without a readiness probe a pod is Ready for a moment before it fails',
  ],
  [
    { pods: [unmanagedPod(ready(2))] },
    ['Cleared', []],
    'it needed two starts without the sidecar, too',
  ],
  [
    { pods: [unmanagedPod({})] },
    ['Cleared', ['web-2']],
    'it does not start without the sidecar either, so the next pod has it again',
  ],
  [
    { pods: [aPod(ready()), unmanagedPod({})] },
    ['Cleared', []],
    'it started with the sidecar after all',
  ],
] as const)
  test(`was the sidecar the cause? ${why}`, () =>
    assert.deepEqual(decide({ before: [exemption], ...given }), expected));

test('a cleared sidecar is suspected again only for another template or handle', () => {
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
    { pods: [unmanagedPod({})], now: AT + 4_000 },
    ['Proved', []],
    'the unmanaged pod was created, whether or not it starts',
  ],
  [
    { pods: [aPod({ bornAt: AT })], now: AT + 4_000 },
    ['Cleared', []],
    'a managed pod was created after all',
  ],
] as const)
  test(`did the sidecar or the pin cause the refusal? ${why}`, () =>
    assert.deepEqual(decide({ before: [refusal], ...given }), expected));

for (const [given, expected, why] of [
  [
    { pods: [aPod(ready())], refused: 'forbidden' },
    ['Trying', []],
    'the API server may have started refusing pinned pods',
  ],
  [
    { refused: 'forbidden', progress: { candidate: 'r2' }, live: 'r2' },
    ['Trying', []],
    'the content of a rollout cannot cause an admission refusal',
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
    assert.deepEqual(decide({ usesPins: true, ...given }), expected));

test('a pod that holds state stays if its sidecar fails, although its app once failed to start', () => {
  const pods = [aPod({ hasState: true, sidecarFault: { message: 'it ended', isPull: false } })];
  const before = [{ ...exemption, verdict: 'Proved', cause: 'NoImage' } as const];
  assert.deepEqual(decide({ pods, before, now: AT + 2_000 }), ['Proved', []]);
});

test('a workload is exempted while the sidecar image cannot be pulled, even if other pods have it', () => {
  const noImage = aPod({
    starts: [],
    begunAt: null,
    trouble: null,
    sidecarFault: { message: 'the image is not there', isPull: true },
  });
  const pods = [aPod({ ...ready(), uid: 'web-3' }), noImage];
  assert.deepEqual(decide({ pods, now: AT - 1 }), [null, []], 'the registry may be down briefly');
  assert.deepEqual(decide({ pods }), ['Proved', []]);
  const before = [{ ...exemption, verdict: 'Proved', cause: 'NoImage' } as const];
  assert.deepEqual(
    decide({ pods, before, now: AT + 1_000 }),
    ['Proved', []],
    'the webhook may not know yet',
  );
  assert.deepEqual(decide({ pods, before, now: AT + 2_000 }), ['Proved', ['web-1']]);
});

test('an image without sh is exempted at its first failure', () => {
  const pods = [aPod({ starts: [AT - 60_000], lacksShell: true })];
  assert.deepEqual(decide({ pods }), ['Proved', []]);
  const before = [{ ...exemption, verdict: 'Proved' } as const];
  assert.deepEqual(decide({ pods, before, now: AT + 2_000 }), ['Proved', ['web-1']]);
});

for (const [liveBefore, live, pods, verdict, why] of [
  ['r1', 'r1', [unmanagedPod(ready())], 'Proved', 'both pods had the same config'],
  ['r1', 'r2', [unmanagedPod(ready())], null, 'an edit may have cured the pod'],
  ['r1', 'r2', [], null, 'after an edit, the next pod gets the sidecar again'],
  ['r2', 'r2', [], 'Trying', 'an edit that was already waiting does not keep the workload down'],
  ['r2', 'r2', [unmanagedPod(ready())], null, 'that waiting edit may have cured the pod'],
] as const)
  test(`is the sidecar blamed? ${why}`, () => {
    const before = [{ ...exemption, revisions: { stable: 'r1', live: liveBefore } }];
    assert.deepEqual(decide({ before, pods, live, now: AT + 60_000 }), [verdict, []]);
  });

// biome-ignore format: a table
for (const [expected, when, changes, pods, usesPins] of [
  [true, 'the app starts only without it', {}, [], false],
  [true, 'an admission policy refuses it', { cause: 'Refused', message: 'image not allowed' }, [], false],
  [undefined, 'a pod with it has yet to start', {}, [aPod({ starts: [], trouble: null })], false],
  [undefined, 'a quota has refused it', { cause: 'Refused', message: 'exceeded quota: cpu' }, [], false],
  [undefined, 'its image cannot be pulled', { cause: 'NoImage' }, [], false],
  [undefined, 'the app fails without it, too', { verdict: 'Cleared' }, [], false],
  [undefined, 'only a pin was refused', { cause: 'Refused' }, [], true],
] as const)
  test(`the sidecar ${expected ? 'has' : 'has not'} failed for good if ${when}`, () => {
    const { hasSidecarFailed } = decideExemptions({
      before: [{ ...exemption, verdict: 'Proved', ...changes }],
      handle: 'h1',
      workloads: [{ template: 'web-1a', pods: [unmanagedPod(ready()), ...pods], refused: null }],
      usesPins,
      progress: AT_REST,
      source: { kind: 'present', revision: 'r1' },
      now: AT + 60_000,
    });
    assert.equal(hasSidecarFailed, expected);
  });
