/**
 * Policies that share a source take turns: one tries an edit first, and the others wait until its
 * first wave has passed. The clock starts at 0, so `1969-12-31T23:50:00Z` is ten minutes ago.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { createExpiring } from '../../../lib/limits/limiters.ts';
import { findCandidateRefuser, waitForTurn } from './other-policies.ts';

const sourcesAt = (digest: string) => [{ kind: 'ConfigMap' as const, name: 'shared', digest }];
const OLD = { name: 'r1', sources: sourcesAt('1') };
const NEW = { name: 'r2', sources: sourcesAt('2') };
const AT_REST: ReloadPolicyStatus = {
  rollout: 1,
  phase: 'Healthy',
  stableRevision: 'r1',
  revisions: [OLD],
  pods: { managed: 3 } as never,
};
const ROLLING: ReloadPolicyStatus = {
  ...AT_REST,
  phase: 'Progressing',
  candidateRevision: 'r2',
  revisions: [OLD, NEW],
  waves: [{ upTo: '1' } as never],
};

/** Policies web and api share an edited ConfigMap. `status` is the status of api. */
function askForTurn(
  status: ReloadPolicyStatus,
  {
    now = 0,
    turns = createExpiring<string>(10, () => now),
    policyName = 'web',
    namespace = 'shop',
  } = {},
) {
  const policies = [aPolicy('web', AT_REST, namespace), aPolicy('api', status, namespace)];
  const asking = policies.find(({ metadata }) => metadata.name === policyName);
  const reading = { kind: 'present', revision: NEW } as never;
  return waitForTurn(asking as never, reading, aContext(policies, turns), now);
}

function aContext(policies: readonly object[], turns: object) {
  return {
    policies: { list: () => policies.map((policy) => ({ kind: 'policy', policy })) },
    reloads: { list: () => [] },
    cache: { newest: (policy: unknown) => policy, turns },
  } as never;
}

function aPolicy(name: string, status: ReloadPolicyStatus, namespace: string) {
  const spec = { sources: [{ configMap: { name: 'shared' } }], targets: {}, handle: {} };
  return { metadata: { name, namespace, uid: `${namespace}/${name}` }, spec, status };
}

type Case = [what: string, status: ReloadPolicyStatus, expected: ReturnType<typeof askForTurn>];

const SHORT_WAVE = { upTo: '1', passTime: 'now', shortened: { seconds: 90 } } as never;

const cases: Case[] = [
  ['has passed a short bake: this one follows', { ...ROLLING, waves: [SHORT_WAVE] }, null],
  [
    'has passed a short bake, and 20 pods read the source: this one waits',
    { ...ROLLING, waves: [SHORT_WAVE], pods: { managed: 17 } as never },
    { kind: 'begun', policy: 'api' },
  ],
  ['has not begun: this one begins', AT_REST, null],
  [
    'rolls it out, and its first wave has not passed: this one waits',
    ROLLING,
    { kind: 'begun', policy: 'api' },
  ],
  [
    'has passed its first wave: this one follows',
    { ...ROLLING, waves: [{ upTo: '1', passTime: 'now' } as never] },
    null,
  ],
  [
    'has been paused for ten minutes: it gives up its turn',
    {
      ...ROLLING,
      phase: 'Paused',
      waves: [{ upTo: '1', openTime: '1969-12-31T23:50:00Z' } as never],
    },
    null,
  ],
  [
    'is held, and one of its pods has the edit: this one waits',
    {
      ...ROLLING,
      phase: 'Paused',
      waves: [{ upTo: '1', openTime: '1969-12-31T23:50:01Z' } as never],
    },
    { kind: 'begun', policy: 'api' },
  ],
  ['has no pods: it proves nothing', { ...ROLLING, pods: { managed: 0 } as never }, null],
  [
    'has it as stable: this one follows',
    { ...AT_REST, stableRevision: 'r2', revisions: [NEW] },
    null,
  ],
  [
    'refused it: this one waits for another edit',
    {
      ...AT_REST,
      revisions: [OLD, NEW],
      quarantined: [{ revision: 'r2', reason: 'PodRefused', message: '', failureTime: '' }],
    },
    { kind: 'refused', policy: 'api' },
  ],
  [
    'will retry it: this one waits',
    {
      ...AT_REST,
      revisions: [OLD, NEW],
      quarantined: [
        { revision: 'r2', reason: 'Undecided', message: '', failureTime: '1970-01-01T00:00:00Z' },
      ],
    },
    { kind: 'begun', policy: 'api' },
  ],
  [
    'was rolled back by a user: the edit does not count as refused',
    {
      ...AT_REST,
      revisions: [OLD, NEW],
      quarantined: [{ revision: 'r2', reason: 'Undone', message: '', failureTime: '' }],
    },
    null,
  ],
];

for (const [what, status, expected] of cases)
  test(`when two policies share an edited source, and the other one ${what}`, () =>
    assert.deepEqual(askForTurn(status), expected));

test('one of two concurrent reconciles gets the turn, and loses it if its rollout does not start', () => {
  let now = 0;
  const turns = createExpiring<string>(10, () => now);
  assert.equal(askForTurn(AT_REST, { turns }), null);
  assert.deepEqual(askForTurn(AT_REST, { turns, policyName: 'api' }), {
    kind: 'claimed',
    policy: 'web',
  });
  assert.equal(askForTurn(AT_REST, { turns }), null, 'it keeps its turn');
  now = 5_000;
  assert.equal(askForTurn(AT_REST, { turns, policyName: 'api', now }), null);
});

test('the same edit in another namespace does not erase a claim', () => {
  const turns = createExpiring<string>(10, () => 0);
  assert.equal(askForTurn(AT_REST, { turns }), null);
  assert.equal(askForTurn(AT_REST, { turns, namespace: 'blog' }), null);
  assert.equal(askForTurn(AT_REST, { turns, policyName: 'api' })?.kind, 'claimed');
});

test('a policy without pods claims no turn', () => {
  const turns = createExpiring<string>(10, () => 0);
  const asleep = { ...AT_REST, pods: { total: 0, managed: 0 } as never };
  assert.equal(askForTurn(asleep, { turns, policyName: 'api' }), null);
  assert.equal(askForTurn(asleep, { turns }), null);
  assert.equal(askForTurn(asleep, { turns, policyName: 'api' })?.kind, 'claimed');
});

for (const [title, kind, stableOfRefuser, expected] of [
  ['a pass does not outweigh a refusal', 'ConfigMap', 'r1', 'worker'],
  ['a pass lets a changed Secret through, whoever has refused it', 'Secret', 'r1', undefined],
  [
    'a refusal ends when its policy accepts the edit, also without pods',
    'ConfigMap',
    'r3',
    undefined,
  ],
] as const)
  test(title, () => {
    const revisions = [OLD, NEW, { ...NEW, name: 'r3' }].map(({ name, sources }) => ({
      name,
      sources: sources.map((it) => ({ ...it, kind })),
    }));
    const statuses: Record<string, ReloadPolicyStatus> = {
      web: ROLLING,
      api: { ...AT_REST, stableRevision: 'r2' },
      worker: {
        ...AT_REST,
        stableRevision: stableOfRefuser,
        pods: { managed: 0 } as never,
        quarantined: [{ revision: 'r2', reason: 'PodRefused', message: '', failureTime: '' }],
      },
    };
    const policies = Object.entries(statuses).map(([name, it]) =>
      aPolicy(name, { ...it, revisions }, 'shop'),
    );
    const context = aContext(
      policies,
      createExpiring<string>(10, () => 0),
    );
    const web = policies[0] as never;
    const reading = { kind: 'present', revision: revisions[1] } as never;
    assert.equal(waitForTurn(web, reading, context, 0)?.policy, expected);
    assert.equal(findCandidateRefuser(web, context, 0), expected);
  });

test('a failure that waits for a person also pauses a running neighbour', () => {
  const memory = { progress: { failed: { reason: 'PodRestarted', message: '' } } } as never;
  const policies = [
    aPolicy('web', ROLLING, 'shop'),
    aPolicy('api', { ...ROLLING, memory }, 'shop'),
  ];
  assert.equal(findCandidateRefuser(policies[0] as never, aContext(policies, {}), 0), 'api');
});
