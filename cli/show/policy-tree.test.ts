/** Tests the tree of waves and pods that `kubectl reload get NAME` prints. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../lib/text/problem.ts';
import type { ObservedPod } from '../cluster/pods.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import {
  aPolicy,
  aReload,
  CANDIDATE,
  healthy,
  remembering,
  rolling,
  STABLE,
} from '../testing/objects.ts';
import { buildPolicyTree } from './policy-tree.ts';
import { plain, renderTree } from './screen.ts';

const STABLE_REPORT: PodReport = {
  running: { revision: STABLE, proof: 'Confirmed' },
  assignment: null,
  isAcknowledged: true,
  refused: null,
  trouble: null,
};

function pod(
  name: string,
  report: Partial<PodReport>,
  overrides: Partial<ObservedPod> = {},
): ObservedPod {
  return {
    name,
    ready: true,
    managed: true,
    report: { ...STABLE_REPORT, ...report },
    ...overrides,
  };
}

const assignedAt = (at: string) => ({ attempt: '7.1', revision: CANDIDATE, at: Date.parse(at) });

const PODS = [
  pod('web-a', {
    running: { revision: CANDIDATE, proof: 'Confirmed' },
    assignment: assignedAt('2026-11-02T10:42:01Z'),
  }),
  pod('web-b', {
    assignment: assignedAt('2026-11-02T10:43:01Z'),
    refused: {
      attempt: '7.1',
      revision: CANDIDATE,
      message: 'nginx master 7 kept its workers 12, 13 for 3s after SIGHUP',
    },
  }),
  pod('web-c', {}),
  pod('web-d', { trouble: 'not connected to the operator: ECONNREFUSED' }, { ready: false }),
  { name: 'web-old', ready: true, managed: false, report: null },
];

test('a rollout is shown as a tree of waves and their pods, within 60 columns', () => {
  const shown = renderTree(
    buildPolicyTree({ policy: aPolicy(rolling), reload: aReload(7), pods: PODS }),
    { columns: 60, paint: plain },
  );
  assert.equal(
    shown,
    `
web  Progressing
│  wave 2 of 3 is baking
├─ stable     3f2a9c01d2e4b6a8
├─ candidate  9c01d2e4b6a83f2a
└─ web-7  [█████░░░░░░░░░░░░░░░] 1 of 4 on the candidate
   │  the sources changed (by kubectl-client-side-apply)
   ├─ ✓ wave 1  up to 1  1 in all, done after 4s
   │  └─ ✓ web-a  9c01d2e4b6a83f2a  Confirmed
   ├─ ● wave 2  up to 50%  2 in all, open, approved by alice
   │  └─ ✗ web-b  3f2a9c01d2e4b6a8  refused
   │        refused 9c01d2e4: nginx master 7 kept its
   │        workers 12, 13 for 3s after SIGHUP
   ├─ ○ wave 3  up to 100%
   └─ not updated
      ├─ ! web-d    3f2a9c01d2e4b6a8  in trouble, not Ready
      │     not connected to the operator: ECONNREFUSED
      ├─ ✓ web-c    3f2a9c01d2e4b6a8  Confirmed
      └─ ! web-old  not protected
`.slice(1),
  );
  assert.ok(shown.split('\n').every(({ length }) => length <= 60));
});

test('a pod that is created during a rollout and assigned stable is not part of the rollout', () => {
  const newPod = pod('web-e', {
    assignment: { attempt: '7.1', revision: STABLE, at: Date.parse('2026-11-02T10:43:01Z') },
  });
  const shown = renderTree(
    buildPolicyTree({ policy: aPolicy(rolling), reload: aReload(7), pods: [newPod] }),
    {
      columns: null,
      paint: plain,
    },
  );
  assert.match(shown, /└─ not updated\n.* web-e /);
});

test('between rollouts, the tree shows the pods and the last outcome', () => {
  const policy = aPolicy({
    ...healthy,
    rollout: 6,
    outcome: 'RolledBack',
    phase: 'Degraded',
    message: 'quarantined',
  });
  const reload = aReload(6, {}, { outcome: 'RolledBack', message: 'web-a refused it' });
  assert.equal(
    renderTree(buildPolicyTree({ policy, reload, pods: PODS.slice(2, 3) }), {
      columns: null,
      paint: plain,
    }),
    `
web  Degraded
│  quarantined
├─ stable     3f2a9c01d2e4b6a8
├─ web-6  RolledBack
│     the sources changed (by kubectl-client-side-apply)
│     web-a refused it
└─ 1 pod
   └─ ✓ web-c  3f2a9c01d2e4b6a8  Confirmed
`.slice(1),
  );
});

test('the tree reports that a policy has no pods, or has not been reconciled', () => {
  assert.equal(
    renderTree(buildPolicyTree({ policy: aPolicy(healthy), reload: null, pods: [] }), {
      columns: null,
      paint: plain,
    }),
    `
web  Healthy
│  every pod is on stable
├─ stable     3f2a9c01d2e4b6a8
└─ no pod is selected
`.slice(1),
  );
  const unseen = { ...aPolicy({}), status: undefined };
  assert.match(
    renderTree(buildPolicyTree({ policy: unseen, reload: null, pods: [] }), {
      columns: null,
      paint: plain,
    }),
    /^web  not reconciled yet\n/,
  );
});

test('with many pods, those with problems are listed first and the rest are counted', () => {
  const pods = [
    ...Array.from({ length: 30 }, (_, i) => pod(`web-${i + 10}`, {})),
    ...PODS.slice(3, 4),
  ];
  const lines = renderTree(buildPolicyTree({ policy: aPolicy(healthy), reload: null, pods }), {
    columns: null,
    paint: plain,
  })
    .trimEnd()
    .split('\n');
  assert.match(lines.find((line) => line.includes('web-')) ?? '', /web-d/);
  assert.equal(lines.at(-1)?.trim(), '└─ and 11 more');
});

test('a forbidden log is reported, and the state of its pod is left unknown', () => {
  const pods = [
    { name: 'web-a', ready: true, managed: true, report: new Problem('pods "web-a" is forbidden') },
  ];
  const shown = renderTree(buildPolicyTree({ policy: aPolicy(healthy), reload: null, pods }), {
    columns: null,
    paint: plain,
  });
  assert.match(shown, /\? web-a {2}not known\n.*pods "web-a" is forbidden/);
});

test('without permission to read pods, the tree uses the counts in the policy', () => {
  const message = 'pods is forbidden: User "carol" cannot list it';
  const text = renderTree(
    buildPolicyTree({ policy: aPolicy(rolling), reload: aReload(7), pods: new Problem(message) }),
    {
      columns: null,
      paint: plain,
    },
  );
  assert.match(text, /web-7 {2}\[█+░+\] 1 of 4 on the candidate\n/);
  assert.match(
    text,
    /└─ pods are not known\n {6}pods is forbidden: User "carol" cannot list it\n$/,
  );
});

test('a renewal counts the replaced pods, and a rollout without waves shows no upcoming waves', () => {
  const show = (status: typeof rolling, pods: readonly ObservedPod[]) =>
    renderTree(buildPolicyTree({ policy: aPolicy(status), reload: null, pods }), {
      columns: 100,
      paint: plain,
    });
  const replaced = pod('web-a', {
    assignment: { ...assignedAt('2026-11-02T10:42:01Z'), revision: STABLE },
  });
  const renewal = show({ ...rolling, candidateRevision: STABLE }, [replaced, pod('web-b', {})]);
  assert.match(renewal, /1 of 2 replaced/);
  assert.doesNotMatch(renewal, /candidate/);
  assert.doesNotMatch(
    show({ ...rolling, ...remembering({ noWaves: 'GoingBack' }) }, PODS),
    /○ wave/,
  );
});
