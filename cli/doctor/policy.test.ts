import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { aPolicy, counts, healthy, rolling } from '../testing/objects.ts';
import { checkPolicy, findOtherRestarts } from './policy.ts';
import type { AnnotatedObject } from '../migrate/tools.ts';

const all = { ...counts, total: 4 };
const conditions = (message: string) => [
  { type: 'Ready' as const, status: 'False' as const, reason: 'Paused', message, lastTransitionTime: '2026-11-02T10:42:00Z' },
];

for (const [status, says, unknown, title] of [
  [{ ...healthy, pods: all }, null, undefined, 'one at rest'],
  [{ ...rolling, pods: all }, null, undefined, 'one that rolls out'],
  [{}, /^no operator has looked at it yet$/, true, 'one that is new'],
  [
    { ...healthy, phase: 'Degraded', message: 'web-1 refused it' },
    /^it is Degraded, web-1 refused it: see where by get web$/,
    undefined,
    'one that failed',
  ],
  [
    { ...healthy, phase: 'Paused', message: 'ConfigMap web-config is not there' },
    /^it is Paused, ConfigMap web-config is not there/,
    true,
    'one that is held, as a person may want it',
  ],
  [
    { ...healthy, phase: 'Paused', message: 'it waits', conditions: conditions('it waits. 1 pod takes no part (web-1)') },
    /^it is Paused, it waits\. 1 pod takes no part \(web-1\)/,
    true,
    'one that is held, and has pods that do not take part',
  ],
  [
    { ...healthy, pods: { ...all, total: 0, managed: 0, connected: 0 } },
    /^it selects no pod: compare spec\.targets with the workloads, or the labels of the pods$/,
    true,
    'one without pods',
  ],
  [
    { ...healthy, pods: { ...all, managed: 3, connected: 3 } },
    /^1 of 4 pods takes no part: see which by get web, and why by doctor with its name$/,
    true,
    'one with pods that do not take part',
  ],
  [
    { ...healthy, pods: { ...all, connected: 2 } },
    /^2 of 4 sidecars are not connected: see which by get web, and why by doctor with its name$/,
    true,
    'one with pods that are away',
  ],
] as const satisfies readonly (readonly [ReloadPolicyStatus, RegExp | null, true | undefined, string])[])
  test(`of a policy is said whether it is well: ${title}`, () => {
    const { title, problem, unknown: isUnknown } = checkPolicy(aPolicy(status));
    assert.equal(title, 'policy web is well');
    if (says === null) assert.equal(problem, null);
    else assert.match(problem ?? '', says);
    assert.equal(isUnknown, unknown);
  });

const workload = (labels: Readonly<Record<string, string>>, annotations: Readonly<Record<string, string>>): AnnotatedObject => ({
  kind: 'Deployment',
  metadata: { name: 'web', annotations },
  spec: { template: { metadata: { labels } } },
});
const WAVE = { 'wave.pusher.com/update-on-config-change': 'true' };

test('a workload that another tool restarts, too, is named with what to do', () => {
  const { matchLabels = {} } = aPolicy({}).spec.targets.selector ?? {};
  assert.match(
    findOtherRestarts([aPolicy({})], [workload(matchLabels, WAVE)]) ?? '',
    /^wave restarts those of Deployment web: remove its annotations/,
  );
  assert.equal(findOtherRestarts([aPolicy({})], [workload(matchLabels, {})]), null);
  assert.equal(findOtherRestarts([aPolicy({})], [workload({ app: 'other' }, WAVE)]), null);
});
