/** Tests the text that `kubectl reload plan` prints before an edit is applied. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import type { Kube } from '../../lib/kube/client.ts';
import { DETACHED_PREFIX } from '../../lib/workloads/pod-marks.ts';
import { aPolicy, healthy, NOW, rolling } from '../testing/objects.ts';
import { plan } from './plan.ts';
import { type PlanFacts, renderPlan } from './render-plan.ts';

const FACTS: PlanFacts = {
  policy: aPolicy(healthy),
  deliveries: [],
  specDiff: '',
  pods: { total: 10, managed: 10 },
  freeze: null,
  sourceDiff: 'ConfigMap web-config, a: new, 1 byte\n',
  changedKeys: [{ kind: 'ConfigMap', name: 'web-config', key: 'a' }],
  forbiddenSources: new Map(),
  quarantineMessage: null,
  olderPolicy: null,
  isCandidate: false,
  reloads: [],
  now: NOW,
};

const WAVES = `
WAVE   UP TO   PODS   BAKE   APPROVAL
1      1       1      2s     -
2      50%     5      30s    Required
3      100%    10     30s    -

At most 2 of 10 pods are unavailable at once.
It takes 62s of bakes at least, not counting approvals: there is no successful rollout yet to estimate the rest from.
A bake is extended until the readiness probes of reloaded pods have had time to fail.

Gates, in each bake: readiness, errors
`;

test('a plan shows the changes, the pods in each wave, the duration and the gates', () => {
  assert.equal(renderPlan(FACTS), `${FACTS.sourceDiff}${WAVES}`);
});

test('a plan that replaces pods announces no extended bake', () => {
  const policy = aPolicy(healthy, 'web', { handle: { restart: {} } });
  assert.doesNotMatch(renderPlan({ ...FACTS, policy }), /is extended/);
});

test('a plan with Auto says how the changed keys arrived last time, or that they restart', () => {
  const keys = ['a', 'b'].map((key) => ({ file: `configmaps/web-config/${key}`, way: 'Unread' }));
  const status = { ...healthy, memory: { progress: { arrivals: { setup: 'a', keys } } } };
  const planWith = (restartOn: object, deliveries: PlanFacts['deliveries'] = []) => {
    const handle = { fileWatch: {}, restartOn: { auto: true, ...restartOn } };
    return renderPlan({
      ...FACTS,
      deliveries,
      policy: aPolicy(status as never, 'web', { handle }),
    });
  };
  assert.match(planWith({}), /With Auto, [^]*last edit of a of .*: pods replaced, because .*\n\n/);
  const restart = { source: 'ConfigMap/web-config', delivery: 'Restart', reason: null } as const;
  for (const text of [planWith({ keys: ['a'] }), planWith({}, [restart])])
    assert.match(text, /^The pods would be replaced, because a of ConfigMap web-config needs/m);
});

test('there is no plan if nothing changes', () => {
  assert.match(renderPlan({ ...FACTS, sourceDiff: '' }), /^web: nothing would be rolled out/);
});

test('the plan for a new policy shows everything except the changes', () => {
  const text =
    'web is not in the cluster yet: pods that already have these files are adopted, and the others are updated as follows:\n';
  assert.equal(renderPlan({ ...FACTS, specDiff: null }), `${text}${WAVES}`);
});

test('the plan for an edited policy shows how the next source edit would roll out', () => {
  const edited = 'ReloadPolicy web, spec: changed, 5 bytes\n';
  const nothing =
    'web: nothing would be rolled out: the sources match the stable revision\nThe next edit would roll out as follows:\n';
  assert.equal(
    renderPlan({ ...FACTS, specDiff: edited, sourceDiff: '' }),
    `${edited}\n${nothing}${WAVES}`,
  );
});

test('the plan reports that it cannot tell whether a forbidden source has changed', () => {
  const forbidden = new Map([['Secret web-tls', 'secrets "web-tls" is forbidden']]);
  assert.equal(
    renderPlan({ ...FACTS, sourceDiff: '', forbiddenSources: forbidden }),
    `Whether Secret web-tls changed is not known: secrets "web-tls" is forbidden\n${WAVES}`,
  );
});

const window = (cron: string) => ({ windows: [{ cron, duration: '1h' }] });
const pods = (total: number, managed: number) => ({
  pods: { total, managed },
});

// NOW is 10:45 UTC on 2026-11-02, and each window is open for one hour.
for (const [overrides, expected, why] of [
  [
    { quarantineMessage: 'web-b refused it' },
    'It was refused before: web-b refused it. It gets a new canary only if the sources have had other content since.',
    'the revision is quarantined',
  ],
  [
    { freeze: 'the namespace shop is frozen: the audit' },
    'It would wait: the namespace shop is frozen: the audit.',
    'a freeze',
  ],
  [
    { policy: aPolicy(healthy, 'web', { paused: true }) },
    'It would wait: the policy is paused.',
    'the policy is paused',
  ],
  [
    { policy: aPolicy(healthy, 'web', window('0 2 * * *')) },
    'It would wait for the next window at 2026-11-03T02:00:00Z.',
    'a closed window',
  ],
  [
    { policy: aPolicy(healthy, 'web', window('0 10 * * *')) },
    'Its window is open until 2026-11-02T11:00:00Z; the next one opens at 2026-11-03T10:00:00Z.',
    'an open window',
  ],
  [
    { policy: aPolicy(healthy, 'web', window('0 10 * * *')), now: NOW + 14.5 * 60_000 },
    'Its window is open until 2026-11-02T11:00:00Z; the next one opens at 2026-11-03T10:00:00Z. It would not finish by then, and would continue in the next one.',
    'a window that closes before the rollout would end',
  ],
  [
    { policy: aPolicy(healthy, 'web', window('0 2 30 2 *')) },
    'It would wait: spec.windows[0].cron "0 2 30 2 *" never opens in the next 4 years: use a date and time that exist, or remove it.',
    'a window on February 30',
  ],
  [
    { policy: aPolicy(rolling) },
    'web-7 is under way: it would be superseded.',
    'another revision is rolling out',
  ],
  [
    { policy: aPolicy(rolling), isCandidate: true },
    'web-7 is already rolling it out.',
    'this revision is already rolling out',
  ],
  [
    { policy: aPolicy(rolling, 'web', { onNewRevision: 'Finish' }) },
    'web-7 is under way: it would end first.',
    'the current rollout must finish first',
  ],
  [
    { olderPolicy: 'all' },
    'It would send nothing: all is older and has some of these pods. Make their selectors exclude each other.',
    'an older policy selects the same pods',
  ],
  [pods(0, 0), 'No pod is selected now.', 'no pod is selected'],
  [
    pods(5, 3),
    '2 of 5 pods are not protected: edits reach them without waves.',
    'some pods are not managed',
  ],
  [
    {
      policy: aPolicy(healthy, 'web', {
        gates: { http: [{ name: 'health', port: 80, path: '/' }] },
      }),
    },
    'Gates, in each bake: readiness, health, errors',
    'the policy has its own gate',
  ],
] as const)
  test(`the plan lists obstacles and checks: ${why}`, () => {
    const lines = renderPlan({ ...FACTS, ...overrides }).split('\n');
    assert.ok(lines.includes(expected), lines.join('\n'));
  });

/** A Ready pod of the Deployment web. `label` is the value of its label pod-template-hash. */
function aPod(name: string, hash: string, label = hash) {
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `web-${hash}`, controller: true },
  ];
  return {
    metadata: {
      name,
      uid: name,
      generateName: `web-${hash}-`,
      labels: { app: 'web', 'pod-template-hash': label },
      ownerReferences,
    },
    status: { phase: 'Running', containerStatuses: [{ name: 'app', ready: true }] },
  };
}

for (const [extraPod, why] of [
  [
    aPod('web-c', 'v1', `${DETACHED_PREFIX}v1`),
    'a detached pod serves until its successor is Ready',
  ],
  [aPod('web-c', 'v2'), 'a release has made a pod of the new template'],
] as const)
  test(`the plan for 2 replicas has 2 pods: ${why}`, async () => {
    const objects: Readonly<Record<string, object>> = {
      'reloadpolicies/web': aPolicy(healthy, 'web', { handle: { restart: {} } }),
      'configmaps/web-config': { data: { workers: '2' } },
      'deployments/web': { spec: { replicas: 2 } },
    };
    const kube = {
      get: async (path: string) => objects[path.split('/').slice(-2).join('/')] ?? null,
      list: async (path: string) => ({
        metadata: {},
        items: path.endsWith('/pods') ? [aPod('web-a', 'v1'), aPod('web-b', 'v1'), extraPod] : [],
      }),
      close: async () => {},
    } as unknown as Kube;
    const program = new Command();
    let printed = '';
    plan.add(program, {
      open: async () => ({ kube, namespace: 'shop' }),
      end: ({ stdout }) => void (printed = stdout),
    });
    await program.parseAsync(['plan', 'web'], { from: 'user' });
    assert.match(printed, /100% +2 .*At most 1 of 2 pods/s);
  });
