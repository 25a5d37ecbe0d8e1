/**
 * The largest (1.5 MB) and most numerous objects that a tenant can create must take little memory
 * and work. The tests count steps instead of measuring time.
 */

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import pLimit from 'p-limit';
import { RE2JS } from 're2js';
import { expression, isSlowToCompile } from '../../crds/re2.ts';
import type { Reload } from '../../crds/reload.ts';
import { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { expressionOf } from '../../lib/gates/http/http.ts';
import { lastReloadOf, MAX_RELOADS, reloadsOf } from '../../lib/policy/policy-reloads.ts';
import {
  MAX_CONDITIONS,
  MAX_SPEC_BYTES,
  type PolicyEntry,
  readPolicy,
} from '../../lib/policy/read-policy.ts';
import { sourceReader } from '../../lib/sources/read.ts';
import { MAX_KEYS } from '../../lib/sources/source-kinds.ts';
import { firstLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { stripBudget } from '../../lib/workloads/namespace-limits.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import type { Selector } from '../../lib/workloads/selector.ts';
import { stripWorkload } from '../../lib/workloads/workloads.ts';
import { budgetsOver } from '../observe/pods/selected-pods.ts';
import { findConflict } from '../observe/policies/other-policies.ts';
import { aPolicy } from '../report/history/testing/a-shop.ts';

const metadata = { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', generation: 1 };
const many = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

const raw = (spec: object) => ({
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata,
  spec,
});
const SPEC = {
  sources: [{ configMap: { name: 'web' } }],
  targets: { selector: { matchLabels: { app: 'web' } } },
  handle: { http: { port: 80, path: '/' } },
};
const LARGE_SELECTOR: Selector = {
  matchExpressions: many(16, (i) => ({
    key: `k${i}`,
    operator: 'NotIn',
    values: many(64, (j) => `v${j}`),
  })),
};

test('a policy with a 1.4 MB Job template is refused and cached without the template', () => {
  const job = {
    template: { spec: { containers: [{ name: 'a', args: ['x'.repeat(1_400_000)] }] } },
  };
  const entry = readPolicy(raw({ ...SPEC, gates: { job } }));
  assert.ok(entry.kind === 'policy' && JSON.stringify(entry).length < MAX_SPEC_BYTES);
  assert.match(
    entry.refused ?? '',
    /^spec has 14\d{5} characters, and at most 65536 are allowed: shorten it/,
  );
});

for (const className of [undefined, 'default'])
  test(`a policy ${className ? 'with' : 'without'} a class that outgrows its limit is held, and still selects its pods`, () => {
    const job = { template: { spec: { containers: [{ name: 'a', args: ['x'.repeat(66_000)] }] } } };
    const usual = readPolicy(raw({ ...SPEC, className }));
    const entry = readPolicy(raw({ ...SPEC, className, gates: { job } }));
    assert.ok(entry.kind === 'policy' && usual.kind === 'policy');
    assert.match(entry.refused ?? '', /^spec has 66\d{3} characters/);
    assert.deepEqual(entry.policy.spec, usual.policy.spec);
  });

test('a policy with the largest selector that the CRD allows is refused', () => {
  const entry = readPolicy(raw({ ...SPEC, targets: { selector: LARGE_SELECTOR } }));
  assert.match(
    (entry.kind === 'policy' && entry.refused) || '',
    new RegExp(
      `has 1040 labels and values, and at most ${MAX_CONDITIONS}.*new pods read the sources directly`,
    ),
  );
});

test('reading a policy compiles none of its expressions', (t) => {
  const compile = t.mock.method(RE2JS, 'compile');
  assert.equal(
    readPolicy(
      raw({
        ...SPEC,
        gates: { http: [{ name: 'a', port: 80, path: '/', expect: { matches: 'ok' } }] },
      }),
    ).kind,
    'policy',
  );
  assert.equal(compile.mock.callCount(), 0);
});

test('the memory budget of a namespace fits a thousand ordinary policies, but not a hundred huge ones', () => {
  const refusals = (count: number, spec: object) => {
    const kept: PolicyEntry[] = [];
    while (kept.length < count) kept.push(readPolicy(raw(spec), undefined, () => kept));
    return kept.flatMap((entry) =>
      entry.kind === 'policy' ? (entry.refused ?? []) : entry.message,
    );
  };
  assert.deepEqual(refusals(1_000, ReloadPolicySpec.parse(SPEC)), []);
  const refused = refusals(100, {
    ...SPEC,
    preflight: {
      jsonSchema: [{ source: 'web', key: 'a.json', schema: { enum: many(21_000, () => ({})) } }],
    },
  });
  // Only six of the hundred fit into the budget.
  assert.equal(refused.length, 94);
  assert.match(refused[0] ?? '', /^the policies of this namespace need more than 16 MiB/);
});

test('a 1 MB owner uid is dropped from a cached Deployment', () => {
  const ownerReferences = [
    { kind: 'Prometheus', name: 'web', controller: true, uid: 'x'.repeat(1_000_000) },
  ];
  assert.ok(
    JSON.stringify(stripWorkload('Deployment', { metadata: { ...metadata, ownerReferences } }))
      .length < 1_000,
  );
});

test('a status update does not parse the spec again', () => {
  const before = readPolicy(raw(SPEC));
  const after = readPolicy({ ...raw({}), metadata: { ...metadata, resourceVersion: '2' } }, before);
  assert.ok(before.kind === 'policy' && after.kind === 'policy');
  assert.equal(after.policy.spec, before.policy.spec);
  assert.equal(after.policy.metadata.resourceVersion, '2');
});

test('stripping a pod with 20,000 containers takes linear work', () => {
  let reads = 0;
  const container = (i: number) => ({
    get name() {
      reads++;
      return `c${i}`;
    },
    restartPolicy: 'Always',
    ready: true,
  });
  const containers = many(20_000, container);
  const pod: RawPod = {
    metadata,
    spec: { initContainers: containers },
    status: { initContainerStatuses: containers, containerStatuses: containers },
  };
  stripPod(pod, stripPod(pod));
  assert.ok(reads < 30 * containers.length, `${reads} names were read`);
});

test('a 256 KiB left-out annotation is truncated in the cache', () => {
  const annotations = {
    'fleetreload.dev/left-out': 'x'.repeat(262_000),
    'fleetreload.dev/unpinnable': 'x'.repeat(100),
  };
  assert.ok(JSON.stringify(stripPod({ metadata: { ...metadata, annotations } })).length < 4_000);
});

test('a PodDisruptionBudget with an oversized selector covers all pods and allows no disruption', () => {
  const budget = stripBudget({
    metadata,
    spec: { selector: LARGE_SELECTOR },
    status: { disruptionsAllowed: 5, observedGeneration: 1 },
  });
  assert.deepEqual(budget, { name: 'web', namespace: 'shop', selector: {}, left: 0 });
});

test('10,000 PodDisruptionBudgets over 1,000 pods collapse into one that allows no disruption', () => {
  const allPods = many(1_000, (i) => stripPod({ metadata: { ...metadata, uid: `${i}` } }));
  const budgets = many(10_000, (i) => ({
    name: `b${i}`,
    namespace: 'shop',
    selector: {},
    left: 1,
  }));
  const [only, ...more] = budgetsOver(allPods, budgets);
  assert.deepEqual([only?.left, only?.uids.size, more.length], [0, 1_000, 0]);
});

test('a ConfigMap with 150,000 keys holds its policy, and reading stops at the key limit', async () => {
  const data = Object.fromEntries(many(150_000, (i) => [i.toString(36).padStart(4, 'a'), '']));
  const buffers = mock.method(Buffer, 'allocUnsafeSlow');
  const reader = sourceReader(
    { get: async () => ({ metadata, data }) as never },
    () => '1',
    () => Buffer.alloc(32),
  );
  const reading = await reader.read('shop/web', [
    { kind: 'ConfigMap', name: 'web', keys: null, optional: false },
  ]);
  assert.equal(
    reading.kind === 'blocked' && reading.message,
    `ConfigMap web has more than ${MAX_KEYS} keys, the limit for all sources of a policy together: remove keys`,
  );
  assert.equal(buffers.mock.callCount(), MAX_KEYS + 1);
  buffers.mock.restore();
});

test('among 200,000 Reloads the highest number is found', () => {
  const reloads = many(
    200_000,
    (i) => ({ metadata: { ...metadata, name: `web-${i + 1}` }, spec: { policy: 'web' } }) as Reload,
  );
  assert.equal(lastReloadOf(aPolicy({}), reloads, null), 200_000);
});

test('with 200,000 Reloads, a reconcile uses only the latest records', () => {
  const reloads = many(
    200_000,
    (i) => ({ metadata, spec: { policy: 'web', rollout: i + 1 } }) as Reload,
  );
  // Most records have numbers above the current rollout.
  const seen = reloadsOf(aPolicy({ rollout: 50_000 }), reloads);
  assert.deepEqual([seen[0]?.spec.rollout, seen.length], [50_000, MAX_RELOADS]);
});

test('only the displayed part of a 1 MB response is scanned', () => {
  const codePointAt = mock.method(String.prototype, 'codePointAt');
  assert.equal(firstLine('\u0001'.repeat(1024 * 1024), 160).length, 160);
  assert.ok(codePointAt.mock.callCount() <= 161);
  codePointAt.mock.restore();
});

for (const text of [
  'a{0,1000}|'.repeat(25),
  `(?:${'(|a)'.repeat(61)}){1000}`,
  `(((${'(|b)'.repeat(50)}){9}){9}){9}`,
  `(${'(|c)'.repeat(50)})\\Q\\E{1000}`,
  `(${'(|d)'.repeat(50)})(?i){1000}`,
  `(${'(|e)'.repeat(50)}[(]\\(\\Q(\\E){1000}`,
  `(?i)${'\\pL'.repeat(80)}`,
  `(?i)${'[A-𐐀]'.repeat(40)}`,
  `(?i)${'[k-\\x{10ffff}]'.repeat(16)}`,
  `(${'a?'.repeat(100)}[(-[:alpha:]){500}`,
  `[+-[:alpha:]${'a{0,1000}|'.repeat(20)}]`,
])
  test(`an expression that is slow to compile is rejected: ${text.slice(0, 24)}`, () => {
    assert.ok(text.length <= 256 && isSlowToCompile(text));
    assert.ok(expression('matches').safeParse(text).success, 'the CRD schema accepts it');
    const read = expressionOf(text, pLimit(1));
    assert.match(read instanceof Problem ? read.message : '', /^matches takes too long to read/);
  });

test('ordinary expressions are accepted', () => {
  for (const text of [
    '^(ok|warm)$',
    '(?i)^größe: \\d{1,6}$',
    '"status":\\s*"(green|yellow)"',
    '[0-9a-f]{64}',
    '^[-[:alnum:]]{1,63}\\.[a-z]{2,6}$',
    '^ok: (\\w|-){1,253}$',
    '"status":\\s*"ok"(.|\\n){0,200}"db"',
    '^"status":"ok","digest":"(?:[0-9a-f]{2}){64}"$',
    '^(\\d{1,3}\\.){3}\\d{1,3}$',
  ])
    assert.equal(isSlowToCompile(text), false);
});

test('an unterminated character class does not stall the cost estimate', () => {
  for (const text of [`[+-[:alpha:]\\Q][${'\\d'.repeat(100)}`, `[${'\\d'.repeat(100)}`])
    assert.equal(isSlowToCompile(text), false);
});

test('checking a thousand policies for conflicts yields to the event loop', async () => {
  const policies = many(1_000, (i) => ({
    kind: 'policy' as const,
    policy: { ...aPolicy({}), metadata: { ...metadata, uid: `${i}`, name: `a${i}` } },
  }));
  const mine = { ...aPolicy({}), metadata: { ...metadata, uid: 'mine', name: 'z' } };
  let hasYielded = false;
  setImmediate(() => (hasYielded = true));
  await findConflict(mine, [], { policies: { get: () => undefined, list: () => policies } });
  assert.ok(hasYielded);
});
