/**
 * Tests `kubectl reload wait`. It exits with 0 if the edit has rolled out, 1 after a failure, 4 if
 * a later edit has replaced it, and 6 after its timeout.
 *
 * `spec.change` names an edit, for example by its commit. Most tests wait for the change c2, which
 * comes after c1 and before c3.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { aPolicy, CANDIDATE, counts, healthy } from '../testing/objects.ts';

/** A policy with `spec.change` and a true condition `type`. Its status is about `statusChange`. */
function policyAt(
  change: string,
  type: 'Ready' | 'Stalled' | 'Reconciling',
  statusChange = change,
): ReloadPolicy {
  const conditions = [
    {
      type,
      status: 'True' as const,
      reason: 'Some',
      message: '',
      lastTransitionTime: '2026-11-02T10:42:00Z',
    },
  ];
  return aPolicy({ ...healthy, observedGeneration: 1, change: statusChange, conditions }, 'web', {
    change,
    handle: { restart: {} },
  });
}

/**
 * For each kubeconfig context, the policy at each poll. The last entry repeats. Null means that the
 * policy does not exist, and `silent` that the API server does not answer.
 */
type Contexts = Readonly<Record<string, readonly (ReloadPolicy | null | 'silent')[]>>;

const DONE = policyAt('c2', 'Ready');

for (const [contexts, timeout, exitCode, expected, why] of [
  [
    { a: [DONE], b: [null, policyAt('c1', 'Stalled'), DONE] },
    '1m',
    0,
    /^a: .*\nb: /,
    'waits for a change that is on its way',
  ],
  [
    { a: [DONE], b: [policyAt('c1', 'Ready')] },
    '1s',
    6,
    /b: .* its spec.change is c1/,
    'ignores the success of the previous change',
  ],
  [
    { a: [policyAt('c2', 'Ready', 'c1')] },
    '1s',
    6,
    /annotation fleetreload.dev\/change/,
    'ignores a status that describes the previous change',
  ],
  [
    { a: [policyAt('c2', 'Reconciling'), policyAt('c3', 'Ready')] },
    '1m',
    4,
    /a later edit/,
    'does not accept the success of a later change',
  ],
  [
    { a: ['silent'], b: [DONE] },
    '1s',
    1,
    /^b: .*\na: the API server does not answer/,
    'fails without hanging if a cluster does not respond',
  ],
  [
    { a: [policyAt('c2', 'Stalled')], b: [policyAt('c1', 'Ready')] },
    '1h',
    1,
    /b: web is no longer being watched/,
    'ends when the edit fails anywhere',
  ],
] as const satisfies readonly (readonly [Contexts, string, number, RegExp, string])[])
  test(`wait --change ${why}`, async () => {
    const outcomes = await waitInContexts(contexts, timeout);
    assert.match(
      outcomes.map(({ stdout, stderr }) => stdout + stderr.join('\n')).join(''),
      expected,
    );
    assert.equal(outcomes.at(-1)?.exitCode, exitCode);
  });

const PREFLIGHT_FAILED = aPolicy(
  {
    ...policyAt('c2', 'Stalled').status,
    phase: 'Degraded',
    reasons: [{ reason: 'PreflightFailed', text: 'no JSON' }],
    conditions: (['Stalled', 'Ready'] as const).map((type) => ({
      type,
      status: type === 'Stalled' ? 'True' : 'False',
      reason: 'PreflightFailed',
      message: '',
      lastTransitionTime: '2026-11-02T10:42:00Z',
    })),
  },
  'web',
  { change: 'c2', handle: { restart: {} } },
);
const SEE_DETAILS = 'see the details with kubectl reload get web -n shop';

for (const [policy, nextStep, when] of [
  [
    PREFLIGHT_FAILED,
    'fix the change, or revert the edit that this command shows: kubectl reload diff web -n shop',
    'after a bad edit',
  ],
  [policyAt('c2', 'Stalled'), SEE_DETAILS, 'after any other failure'],
  [policyAt('c2', 'Reconciling'), SEE_DETAILS, 'after its timeout'],
] as const)
  test(`wait gives a next step ${when}`, async () => {
    const [outcome] = await waitInContexts({ a: [policy] }, '0s');
    assert.equal(outcome?.stderr.at(-1), `a: Next step: ${nextStep}`);
  });

for (const [laterContent, exitCode, what] of [
  ['workers 1', 0, 'an annotation'],
  ['workers 2', 4, 'the content'],
] as const)
  test(`wait ends with ${exitCode} if ${what} changes before the operator has seen the edit`, async () => {
    const observedSources = [{ kind: 'ConfigMap', name: 'web-config', resourceVersion: '2' }];
    let polls = 0;
    const get = async (path: string) => {
      if (path.includes('/configmaps/'))
        return {
          metadata: { resourceVersion: `${polls}` },
          data: { conf: polls === 1 ? 'workers 1' : laterContent },
        };
      polls++;
      const seen = polls > 1 && { observedSources, sourceRevision: CANDIDATE };
      return { ...DONE, status: { ...DONE.status, ...seen } };
    };
    const outcome = await waitWithClient({ get }, 'web');
    assert.deepEqual([outcome?.exitCode, polls], [exitCode, 2]);
  });

test('wait --release reports a failure even if its details cannot be read', async () => {
  const deployment = {
    metadata: { name: 'web', annotations: { 'meta.helm.sh/release-name': 'shop' } },
    spec: { template: { metadata: { labels: { app: 'web' } }, spec: { containers: [] } } },
  };
  const list = async (path: string) => {
    if (path.endsWith('/pods'))
      throw new KubeError('GET /pods: no answer', { status: null, reason: 'Timeout' });
    if (path.endsWith('/deployments')) return { metadata: {}, items: [deployment] };
    return { metadata: {}, items: path.endsWith('/reloadpolicies') ? [PREFLIGHT_FAILED] : [] };
  };
  const outcome = await waitWithClient({ get: async () => null, list }, '--release=shop');
  assert.match(outcome?.stderr.join() ?? '', /web failed: /);
  assert.equal(outcome?.exitCode, 1);
});

const SETTLED = { observedGeneration: 2, replicas: 3, updatedReplicas: 3, availableReplicas: 3 };

for (const [app, spec, status, exitCode, when] of [
  ['web', {}, {}, 0, 'its workload is at rest'],
  ['web', {}, { observedGeneration: 1 }, 6, 'the controller has not seen a new template'],
  ['web', {}, { replicas: 4, updatedReplicas: 1 }, 6, 'a new template is on its way'],
  ['web', {}, { availableReplicas: 0 }, 6, 'no pod of the new template is available'],
  ['web', {}, { availableReplicas: 2 }, 0, 'one pod is unavailable, which the policy accepts'],
  ['web', { paused: true }, { updatedReplicas: 0 }, 0, 'the new template is paused'],
  ['api', {}, { updatedReplicas: 1 }, 0, 'another workload is updating'],
] as const)
  test(`wait for a Healthy policy ends with ${exitCode} if ${when}`, async () => {
    const template = { metadata: { labels: { app } }, spec: { containers: [] } };
    const deployment = {
      metadata: { name: app, generation: 2 },
      spec: { replicas: 3, template, ...spec },
      status: { ...SETTLED, ...status },
    };
    const get = async (path: string) => (path.includes('/reloadpolicies/') ? DONE : null);
    const list = async (path: string) => ({
      metadata: {},
      items: path.endsWith('/deployments') ? [deployment] : [],
    });
    const outcome = await waitWithClient({ get, list }, 'web', '--timeout=0s');
    assert.equal(outcome?.exitCode, exitCode, outcome?.stderr.join());
  });

/** test/verdicts.test.ts has the exit code of each verdict. */
function withVerdicts(...states: readonly ('Lacks' | 'Unknown')[]): ReloadPolicy {
  const verdicts = states.map((state) => ({ state, reason: 'Newer', pods: 2, message: state }));
  return aPolicy({ ...DONE.status, verdicts });
}
const UNCONFIRMED = withVerdicts('Unknown');

for (const [flags, exitCode] of [
  [[], 8],
  [['--allow-unconfirmed'], 8],
  [['--allow-pending-restart'], 3],
  [['--allow-pending-restart', '--allow-unconfirmed'], 0],
] as const)
  test(`wait ${flags.join(' ')} names lacking and unknown pods, and ends with ${exitCode}`, async () => {
    const policy = withVerdicts('Lacks', 'Unknown');
    const get = async (path: string) => (path.includes('/reloadpolicies/') ? policy : null);
    const outcome = await waitWithClient({ get }, 'web', ...flags);
    assert.deepEqual(
      [outcome?.exitCode, outcome?.stderr],
      [exitCode, ['web: Lacks', 'web: Unknown']],
    );
    assert.match(outcome?.stdout ?? '', /^web has pods that do not run the edit/);
  });

test('wait gives no verdict before the operator has seen the edit of a Live source', async () => {
  const db = { source: 'Secret/db', live: { version: '2', writtenAt: 0, keys: 'all', values: [] } };
  const policy = { ...DONE, status: { ...DONE.status, memory: { sources: [db] } } };
  const get = async (path: string) => {
    if (path.endsWith('/secrets/db')) return { metadata: { resourceVersion: '3' } };
    return path.includes('/reloadpolicies/') ? policy : null;
  };
  const outcome = await waitWithClient({ get }, 'web', '--timeout=0s');
  assert.equal(outcome?.exitCode, 6);
  assert.match(outcome.stderr.join(), /has not seen the last edit of Secret db/);
});

test('wait succeeds at zero replicas, and does not call the workload up to date', async () => {
  const policy = { ...DONE, status: { ...DONE.status, pods: { ...counts, total: 0 } } };
  const get = async (path: string) => (path.includes('/reloadpolicies/') ? policy : null);
  const outcome = await waitWithClient({ get }, 'web');
  assert.equal(outcome?.exitCode, 0);
  assert.match(outcome.stdout, /^web has no pods, so nothing has tried the edit: /);
});

function passedWith(finding: 'MoreErrors' | 'HigherLatency', policy = DONE, kind = 'ConfigMap') {
  const waves = [{ upTo: '1', pods: 1, openTime: '2026-11-02T10:42:00Z', finding }];
  const observedSources = [{ kind, name: 'web', resourceVersion: '1' }];
  return { ...policy, status: { ...policy.status, outcome: 'Succeeded', waves, observedSources } };
}

for (const [policy, flags, exitCode, when] of [
  [passedWith('MoreErrors'), [], 7, 'the edit has more errors'],
  [passedWith('MoreErrors'), ['--allow-more-errors'], 0, 'the pipeline accepts more errors'],
  [passedWith('MoreErrors', UNCONFIRMED), ['--allow-unconfirmed'], 7, 'another flag is set'],
  [passedWith('MoreErrors', UNCONFIRMED), ['--allow-more-errors'], 3, 'nothing is confirmed'],
  [passedWith('HigherLatency'), [], 7, 'the edit is slower'],
  [passedWith('HigherLatency'), ['--allow-more-errors'], 0, 'the pipeline accepts a slower edit'],
] as const)
  test(`wait prints a finding, and ends with ${exitCode} if ${when}`, async () => {
    const get = async (path: string) => (path.includes('/reloadpolicies/') ? policy : null);
    const outcome = await waitWithClient({ get }, 'web', ...flags);
    assert.equal(outcome?.exitCode, exitCode);
    assert.match(outcome.stderr.join(), /wave 1 passed with/);
    assert.doesNotMatch(outcome.stderr.join(), /revoked/);
  });

test('wait warns against a rollback if the errors may be those of a revoked login', async () => {
  const policy = passedWith('MoreErrors', DONE, 'Secret');
  const get = async (path: string) => (path.includes('/reloadpolicies/') ? policy : null);
  const outcome = await waitWithClient({ get }, 'web');
  assert.equal(outcome?.exitCode, 7);
  assert.match(outcome.stderr.join(), /revoked a login, .* do not roll back/);
});

async function waitWithClient(calls: object, ...args: string[]): Promise<Outcome | undefined> {
  const outcomes: Outcome[] = [];
  const list = async () => ({ metadata: {}, items: [] });
  const kube = { list, ...calls, close: async () => {} } as unknown as Kube;
  await createProgram({
    open: async () => ({ kube, namespace: 'shop' }),
    end: (outcome) => void outcomes.push(outcome),
  }).parseAsync(['wait', '--timeout=30s', ...args], { from: 'user' });
  return outcomes[0];
}

async function waitInContexts(contexts: Contexts, timeout: string): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const open = async ({ context = '' }) => {
    const policies = [...(contexts[context] ?? [])];
    const get = async (path: string) => {
      if (!path.includes('/reloadpolicies/')) return null;
      const policy = policies.length > 1 ? policies.shift() : policies[0];
      if (policy === 'silent')
        throw new KubeError('GET /: no answer', { status: null, reason: 'Timeout' });
      return policy;
    };
    return {
      kube: {
        get,
        list: async () => ({ metadata: {}, items: [] }),
        close: async () => {},
      } as unknown as Kube,
      namespace: 'shop',
    };
  };
  const args = [
    'wait',
    'web',
    '--change=c2',
    `--contexts=${Object.keys(contexts).join()}`,
    `--timeout=${timeout}`,
  ];
  await createProgram({ open, end: (outcome) => void outcomes.push(outcome) }).parseAsync(args, {
    from: 'user',
  });
  return outcomes;
}
