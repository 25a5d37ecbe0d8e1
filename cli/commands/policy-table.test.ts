import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy, healthy, NOW, rolling } from '../testing/objects.ts';
import { renderPolicies, renderSummary } from './policy-table.ts';

const baking = {
  type: 'Ready',
  status: 'False',
  reason: 'Baking',
  message: '',
  lastTransitionTime: '2026-11-02T10:43:00Z',
} as const;
const policies = [
  aPolicy(healthy, 'checkout'),
  aPolicy({ ...rolling, conditions: [baking] }),
  { ...aPolicy({}, 'new'), status: undefined },
];

test('each policy has one row, with a wave only during a rollout and a - for unknown values', () => {
  assert.equal(
    renderPolicies(policies, { everywhere: false, wide: false, now: NOW }),
    `
NAME       PHASE         REASON   STABLE             CANDIDATE          WAVE   UP-TO-DATE   PROTECTED   AGE
checkout   Healthy       -        3f2a9c01d2e4b6a8   -                  -      4/5          4/5         3h
web        Progressing   Baking   3f2a9c01d2e4b6a8   9c01d2e4b6a83f2a   2/3    1/5          -           3h
new        -             -        -                  -                  -      -            -           3h
`.slice(1),
  );
});

test('wide output for all namespaces adds the namespace and the reason', () => {
  assert.equal(
    renderPolicies(policies.slice(1, 2), { everywhere: true, wide: true, now: NOW }),
    `
NAMESPACE   NAME   PHASE         REASON   STABLE             CANDIDATE          WAVE   UP-TO-DATE   PROTECTED   AGE   MESSAGE
shop        web    Progressing   Baking   3f2a9c01d2e4b6a8   9c01d2e4b6a83f2a   2/3    1/5          -           3h    wave 2 of 3 is baking
`.slice(1),
  );
});

test('a reason cannot inject line breaks or terminal escape sequences', () => {
  const withControlCharacters = aPolicy({ ...healthy, message: 'all\n\u001b[2Jgone\u202e' });
  assert.match(
    renderPolicies([withControlCharacters], { everywhere: false, wide: true, now: NOW }),
    /all \[2Jgone\n$/,
  );
});

for (const [status, expected, why] of [
  [
    healthy,
    'web Healthy, 4 of 5 applied: every pod is on stable\n',
    'between rollouts there is no wave',
  ],
  [
    rolling,
    'web Progressing, wave 2 of 3, 1 of 5 applied: wave 2 of 3 is baking\n',
    'a rollout shows its current wave',
  ],
  [{}, 'web has not been reconciled yet\n', 'a new policy has no status yet'],
] as const)
  test(`a policy's one-line summary: ${why}`, () =>
    assert.equal(renderSummary(aPolicy(status)), expected));
