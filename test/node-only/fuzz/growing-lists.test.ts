/**
 * A tenant chooses the length of each list in its objects. So the work of a watch must grow with
 * the sum of two lengths, and never with their product. This test grows each pair of lists.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  stripAutoscaler,
  stripBudget,
  stripLimitRange,
  stripQuota,
} from '../../../lib/kube/namespace-limits.ts';
import { stripNode } from '../../../lib/kube/nodes.ts';
import { isSpecTooLarge } from '../../../lib/kube/pod-size.ts';
import { stripPod } from '../../../lib/kube/pods.ts';
import { stripRoleBinding } from '../../../lib/kube/role-bindings.ts';
import { stripTemplate } from '../../../lib/kube/templates.ts';
import { aHeavyPodSpec, many } from '../../../lib/kube/testing/large-pod.ts';
import { stripWorkload, WORKLOADS } from '../../../lib/kube/workloads.ts';
import { withOtherOwner } from '../../../lib/policy/other-owners.ts';
import { stripReload } from '../../../lib/policy/policy-reloads.ts';
import { readProtectable } from '../../../lib/policy/protection.ts';
import { CLASS_WATCH, readPolicy } from '../../../lib/policy/read-policy.ts';
import { stripRequest } from '../../../operator/observe/policies/actions-and-requests.ts';
import { countWork } from './count-work.ts';
import {
  anObject,
  aPod,
  aQuota,
  aSelector,
  aStatus,
  aTemplate,
  type List,
} from './growing-objects.ts';

type Build = (list: List) => object;
type Strip = (raw: never) => unknown;

/** The lists are longer than the caps on what is cached, and short enough for the analysis. */
const [FIRST_LENGTH, STEP] = [260, 40];

const readPod: Strip = (raw) => withOtherOwner(stripPod(raw), raw);
const withSpec =
  (kind: string, build: Build): Build =>
  (list) =>
    anObject(list, { kind, spec: build(list), status: aStatus(list) });
const sourcesIn = (list: List, field: string) => list(field, (name) => ({ kind: 'Secret', name }));
const wavesIn = (list: List) => list('waves', () => ({ upTo: 1 }));

/** Namespaces, ConfigMaps and Secrets are not here: their watches only look up single keys. */
const KINDS: readonly (readonly [string, Build, Strip])[] = [
  ['Pod', aPod, readPod],
  [
    'workload of any kind',
    (list) =>
      anObject(list, {
        spec: {
          template: aTemplate(list),
          strategy: { canary: { steps: list('status', () => ({ pause: {} })) } },
        },
        status: aStatus(list),
      }),
    (raw) => [
      WORKLOADS.map(({ kind }) => stripWorkload(kind, raw)),
      readProtectable('Deployment', raw),
    ],
  ],
  [
    'ReplicaSet or ControllerRevision',
    (list) => anObject(list, { spec: { template: aTemplate(list) } }),
    stripTemplate,
  ],
  ['PodDisruptionBudget', withSpec('', (list) => ({ selector: aSelector(list) })), stripBudget],
  [
    'LimitRange',
    withSpec('', (list) => ({
      limits: list('limits', (cpu) => ({ type: 'Container', max: { cpu } })),
    })),
    stripLimitRange,
  ],
  ['ResourceQuota', aQuota, stripQuota],
  [
    'HorizontalPodAutoscaler',
    withSpec('', (list) => ({ metrics: list('metrics', () => ({})) })),
    stripAutoscaler,
  ],
  ['Node', withSpec('', () => ({})), stripNode],
  [
    'RoleBinding',
    (list) =>
      anObject(list, {
        roleRef: { kind: 'ClusterRole', name: 'a' },
        subjects: list('subjects', (name) => ({ name })),
      }),
    (raw) => stripRoleBinding(raw, { name: 'a', account: 'a' }, 'system'),
  ],
  [
    'ReloadPolicy',
    withSpec('ReloadPolicy', (list) => ({
      targets: { selector: aSelector(list) },
      sources: list('sources', (name) => ({ secret: { name } })),
      waves: wavesIn(list),
    })),
    readPolicy,
  ],
  ['ReloadClass', withSpec('ReloadClass', (list) => ({ waves: wavesIn(list) })), CLASS_WATCH.strip],
  [
    'Reload',
    withSpec('Reload', (list) => ({
      policy: 'web',
      rollout: 1,
      revision: '0123456789abcdef',
      sources: sourcesIn(list, 'sources'),
      fromSources: sourcesIn(list, 'fromSources'),
    })),
    orRefused(stripReload),
  ],
  [
    'ReloadRequest',
    withSpec('ReloadRequest', () => ({ policy: 'web', action: 'Pause', rollout: 1 })),
    orRefused(stripRequest),
  ],
];

for (const [kind, build, strip] of KINDS)
  test(`the work for a ${kind} grows only with its size`, () => {
    assert.deepEqual(findProducts(build, strip), []);
  });

test('a search of one list for each item of another is found', () => {
  const build: Build = (list) => ({
    a: list('a', String),
    b: list('b', String),
    c: list('c', String),
  });
  const search = ({ a, b }: Record<'a' | 'b', string[]>) => a.filter((it) => b.includes(it));
  assert.deepEqual(findProducts(build, search), ['a × b']);
});

test('a further event of a pod that is too large does not read its long list', () => {
  const raw = { metadata: { name: 'a', uid: '1', resourceVersion: '1' }, spec: aHeavyPodSpec() };
  const before = stripPod(raw);
  assert.ok(countWork(raw, (it) => stripPod(it, before)) < 1_000);
});

/** The watch skips an object that its schema refuses. The work until then still counts. */
function orRefused(strip: Strip): Strip {
  return (raw) => {
    try {
      return strip(raw);
    } catch {
      return null;
    }
  };
}

/** Returns the pairs of lists whose work grows faster than their lengths. */
function findProducts(build: Build, strip: Strip): readonly string[] {
  const found = new Set<string>();
  build((name) => {
    found.add(name);
    return [];
  });
  const names = [...found];
  const pairs = names.flatMap((a, i) => names.slice(i + 1).map((b) => [a, b]));
  // The first call also builds the schemas.
  measure(pairs[0] ?? [], FIRST_LENGTH);
  return pairs.filter(isProduct).map((pair) => pair.join(' × '));

  /**
   * Linear work adds the same in both steps. One unit for each pair of items adds 2 × STEP² more in
   * the second.
   */
  function isProduct(pair: readonly string[]): boolean {
    const [first = 0, second = 0, third = 0] = many(3, (i) =>
      measure(pair, FIRST_LENGTH + i * STEP),
    );
    return third - second - (second - first) > STEP ** 2 / 2;
  }

  function measure(pair: readonly string[], length: number): number {
    const raw: { readonly spec?: object } = build((name, createItem) =>
      many(pair.includes(name) ? length : 1, (i) => createItem(`${1_000 + i}`)),
    );
    assert.ok(!isSpecTooLarge(raw.spec), 'the size limit would hide the analysis');
    // The watches compare what they keep as JSON.
    return countWork(raw, (counted) => JSON.stringify(strip(counted)));
  }
}
