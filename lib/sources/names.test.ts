/**
 * Tools such as kustomize rename a ConfigMap with each edit. The source `web` then keeps its name,
 * while its object changes from `web-<old hash>` to `web-<new hash>`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNames } from '../model/testing/records.ts';
import { stripTemplate, type Template } from '../workloads/templates.ts';
import { workloadId } from '../workloads/workload-id.ts';
import { followNames, type Names } from './names.ts';

const [OLD, NEW] = ['web-7c8d9bk4t2', 'web-g5h6f2m9t8'];
const refs = (...names: readonly string[]) => names.map((name) => `ConfigMap/${name}`);

/**
 * The templates of one Deployment, oldest first. Each is given as the space-separated names of the
 * ConfigMaps in its envFrom.
 */
function history(owner: string, ...templates: readonly string[]): readonly Template[] {
  return templates.map((names, i) => {
    const spec = {
      containers: [
        { name: 'app', envFrom: names.split(' ').map((name) => ({ configMapRef: { name } })) },
      ],
    };
    const metadata = {
      name: `${owner}-${i}`,
      uid: '',
      resourceVersion: '',
      creationTimestamp: `2026-01-0${i + 1}`,
    };
    return {
      ...stripTemplate({ metadata, spec: { template: { spec } }, revision: i + 1 }),
      owner: workloadId('Deployment', owner),
    };
  });
}

/** A policy that lists its source in its spec. */
const policyListing = (name: string) => ({
  spec: { sources: [{ configMap: { name, optional: false } }] },
});
/** A policy that lists no sources, and found this one in a pod template earlier. */
const policyThatFound = (name: string, names: Names = {}) => ({
  spec: { sources: [] },
  status: {
    revisions: [{ sources: [{ kind: 'ConfigMap' as const, name, digest: 'a' }] }],
    memory: withNames(names),
  },
});
const POLICY_ON_OLD = policyThatFound('web', { 'ConfigMap/web': refs(OLD) });

// `objects` are the expected objects of `source`, with the one in use first. It is empty if the
// source needs no entry.
for (const [policy, templates, source, objects, why] of [
  [
    policyThatFound('web'),
    history('a', 'web', 'web'),
    'web',
    [],
    'an unchanged name needs no entry',
  ],
  [
    { spec: POLICY_ON_OLD.spec },
    history('a', OLD),
    'web',
    [OLD],
    'a source that is found in a template gets its name without the hash',
  ],
  [
    POLICY_ON_OLD,
    history('a', OLD, NEW),
    'web',
    [NEW, OLD],
    'the newest template says which object is read',
  ],
  [POLICY_ON_OLD, [], 'web', [OLD], 'a source keeps its object when its workload is gone'],
  [
    policyListing('web'),
    history('a', OLD, NEW),
    'web',
    [NEW, OLD],
    'a source that is named without the hash matches each hash',
  ],
  [
    policyListing(NEW),
    history('a', OLD),
    'web',
    [OLD],
    'a policy that is applied before its Deployment makes no edit yet',
  ],
  [policyListing(NEW), [], 'web', [NEW], 'without a template, the name in the policy counts'],
  [
    policyThatFound('blue'),
    history('a', 'blue', 'green'),
    'blue',
    ['green'],
    'another name in the same place is the same source',
  ],
  [
    policyThatFound('blue', { 'ConfigMap/blue': refs('green') }),
    history('a', 'green', 'red'),
    'blue',
    ['red', 'green'],
    'a source outlives its first template',
  ],
  [
    policyThatFound('blue'),
    history('a', 'blue', 'green blue'),
    'blue',
    [],
    'an entry that is put in front is another source',
  ],
  [
    policyThatFound('blue'),
    history('a', 'blue green', 'green'),
    'blue',
    [],
    'an entry that moves up is not the one that was removed',
  ],
  [
    policyListing('blue'),
    history('a', 'blue', 'green'),
    'blue',
    [],
    'a policy that names its source does not follow to another name',
  ],
  [
    POLICY_ON_OLD,
    [...history('a', OLD, NEW), ...history('b', OLD)],
    'web',
    [OLD],
    'a workload never gets the object of another workload',
  ],
  [
    POLICY_ON_OLD,
    [...history('a', OLD, NEW), ...history('b', OLD, NEW)],
    'web',
    [NEW, OLD],
    'two workloads change together',
  ],
] as const)
  test(why, () => {
    assert.deepEqual(
      followNames(policy, templates),
      objects.length === 0 ? {} : { [`ConfigMap/${source}`]: refs(...objects) },
    );
  });

test('a source that joins its origin again leaves no entry of its own', () => {
  const sources = ['web', OLD].map((name) => ({ kind: 'ConfigMap' as const, name, digest: 'a' }));
  const names = { [`ConfigMap/${OLD}`]: refs(OLD, NEW), 'ConfigMap/web': refs(NEW) };
  const status = {
    stableRevision: 'r1',
    revisions: [{ name: 'r1', sources }],
    memory: withNames(names),
  };
  const templates = [...history('a', NEW, OLD), ...history('b', NEW, OLD)];
  assert.deepEqual(followNames({ spec: { sources: [] }, status }, templates), {
    'ConfigMap/web': refs(OLD, NEW),
  });
});
