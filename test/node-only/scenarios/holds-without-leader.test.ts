/**
 * The planner holds the edit r2, and then the leader is away. A pod of a new template comes to the
 * webhook, as after `kubectl rollout restart`. It must get r1 (I17, I31).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { aPolicy } from '../../../lib/inject/testing/shapes.ts';
import { judgeLive } from '../../../lib/model/live-verdict.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { listReasons, type Reason, traitsOf } from '../../../lib/model/reasons.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import { withVerdict } from '../../../lib/model/testing/records.ts';
import { buildStatus } from '../../../lib/policy/policy-status.ts';
import { listChecksums, listRefusedChecksums } from '../../../lib/workloads/checksums.ts';
import type { PodManifest } from '../../../lib/workloads/pod-spec.ts';
import { createPinning } from '../../../operator/webhook/pinning.ts';
import { aCluster, apply, askedPods, type FakeCluster } from '../fake-cluster/index.ts';

const REVISIONS = ['r1', 'r2'].map((name) => ({
  name,
  sources: [{ kind: 'ConfigMap', name: 'web', digest: name.slice(1).repeat(16) } as const],
}));
const NEW_POD: PodManifest = {
  metadata: {
    labels: { app: 'web', 'pod-template-hash': 'new' },
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-new', uid: 'u', controller: true },
    ],
  },
  spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'web' } }] }] },
};

/** The kinds of reasons that wait for a person, a calendar or the fleet. */
const HOLDING_KINDS = ['stop', 'approval', 'decision', 'fleetQueue', 'fleetStop'];

for (const { code } of listReasons()) {
  const { kind, live } = traitsOf({ reason: code }) ?? assert.fail();
  // `kubectl rollout resume` ends this hold by itself, and its template needs the edit.
  const mustHold = HOLDING_KINDS.includes(kind) && code !== 'WorkloadPaused';
  if (!mustHold && live === 'free') continue;
  test(`without a leader, an edit with the reason ${code} stays out`, async () => {
    const reasons = [{ reason: code } as Reason];
    const verdict = judgeLive({ sourceRevision: 'r2', stableRevision: 'r1', reasons });
    // The status has no reason of this hold, so the webhook can only go by the verdict.
    const status = toStatus({ ...INITIAL_PROGRESS, stable: 'r1', ...withVerdict(verdict) });
    assert.equal(await askWebhook(status), 'r1');
  });
}

type Change = (fake: FakeCluster) => void;

const HOLDS: Readonly<Record<string, Change>> = {
  'spec.paused': (fake) => {
    fake.policy = { ...fake.policy, paused: true };
  },
  'kubectl reload pause': (fake) => fake.say({ pause: { by: 'alice', reason: 'errors' } }),
  'a freeze': (fake) => {
    fake.freeze = 'audit';
  },
  'a closed window': (fake) => {
    fake.window = { open: false, changesAt: fake.now + 1e7 };
  },
  'an invalid window': (fake) => {
    fake.window = { open: false, changesAt: null, mistake: 'no such zone' };
  },
  'an approval': (fake) => {
    const waves = fake.policy.waves.map((it, i) => ({ ...it, approval: i > 0 }));
    fake.policy = { ...fake.policy, waves };
  },
};

/** The message shows this hold first, and it does not keep an edit out by itself. */
const loseCopies: Change = (fake) => {
  fake.source = { kind: 'blocked', reason: 'RevisionNotKept', message: 'exceeded quota' };
};

for (const [name, hold] of Object.entries(HOLDS)) {
  test(`without a leader, an edit that ${name} holds stays out`, async () => {
    assert.equal(await askWebhook(toStatus(planCanary(hold))), 'r1');
  });

  test(`without a leader, ${name} holds an edit although the message names a quota`, async () => {
    const progress = planCanary(hold, loseCopies);
    assert.equal(progress.reasons[0]?.reason, 'RevisionNotKept');
    assert.equal(await askWebhook(toStatus(progress)), 'r1');
  });
}

test('without a leader, a new template reads an edit that nothing holds', async () => {
  assert.equal(await askWebhook(toStatus(planCanary(loseCopies))), 'the live objects');
});

/** The chart has a checksum of its ConfigMap, and one of a Secret. Each digit stands for a value. */
function checksums(config: number, secret: number, commit = 0) {
  const digest = (digit: number) => `${digit}`.repeat(64);
  return {
    'checksum/config': digest(config),
    'checksum/secret': digest(secret),
    commit: digest(commit),
  };
}

for (const [annotations, expected, what] of [
  [checksums(3, 1), 'the live objects', 'a fix of the ConfigMap'],
  [checksums(2, 1, 5), 'r1', 'the refused ConfigMap and a new commit'],
  [checksums(2, 3), 'r1', 'the refused ConfigMap and a new Secret'],
  [checksums(0, 1), 'r1', 'an old checksum, as after a rollout undo,'],
  [{}, 'r1', 'no checksum'],
] as const)
  test(`after a refused release, a template with ${what} gives a new pod ${expected}`, async () => {
    const aTemplate = (config: number) => ({ checksums: listChecksums(checksums(config, 1)) });
    const [older, serving, newest] = [aTemplate(0), aTemplate(1), aTemplate(2)];
    const refusedChecksums = listRefusedChecksums([{ newest, serving }], [older, serving, newest]);
    const status = toStatus({ ...INITIAL_PROGRESS, stable: 'r1', ...withVerdict('refused') });
    const memory = { ...status.memory, refusedChecksums };
    assert.equal(await askWebhook({ ...status, memory }, annotations), expected);
  });

/** r1 is stable, and the canary has r2. Then the changes happen. */
function planCanary(...changes: readonly Change[]): Progress {
  const fake = aCluster(4);
  const run = (seconds: number) => {
    for (let i = 0; i < seconds; i++) {
      fake.reconcile();
      for (const pod of askedPods(fake)) apply(fake, pod);
      fake.now += 1_000;
    }
  };
  run(10);
  fake.source = { kind: 'present', revision: 'r2' };
  fake.noteEdit();
  run(8);
  for (const change of changes) change(fake);
  run(100);
  return fake.progress ?? assert.fail();
}

function toStatus(progress: Progress): ReloadPolicyStatus {
  const facts = {
    progress,
    metadata: { name: 'web', namespace: 'shop' },
    generation: 1,
    memory: { templates: ['web-old'] },
    revisions: REVISIONS,
    observed: [],
    sourceRevision: 'r2',
    pods: [],
    departing: 0,
    publicStatus: {
      phase: progress.phase,
      message: '',
      findings: [],
      verdicts: [],
      conditions: [],
      failing: [],
      protectedCount: 0,
      changesAt: null,
    },
    assignments: [],
    now: 0,
  };
  return buildStatus(facts, undefined);
}

/** What the new pod reads. */
async function askWebhook(
  status: ReloadPolicyStatus,
  annotations = {},
): Promise<string | undefined> {
  const written = aPolicy({ sources: [{ configMap: { name: 'web' } }], handle: { restart: {} } });
  const pin = createPinning({ askSlot: async () => 'away', newSlot: () => 's' });
  const pod = { ...NEW_POD, metadata: { ...NEW_POD.metadata, annotations } };
  const pinning = await pin({ policy: { ...written, status }, pod, dryRun: false });
  if (pinning.kind !== 'pinned') return 'the live objects';
  return pinning.pod.metadata?.annotations?.['fleetreload.dev/revision'];
}
