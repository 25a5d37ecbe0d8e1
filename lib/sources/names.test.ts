import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripTemplate, type Template } from '../kube/templates.ts';
import { followNames, type Names } from './names.ts';
import { workloadId } from '../kube/workload-id.ts';

const [OLD, NEW] = ['web-7c8d9bk4t2', 'web-g5h6f2m9t8'];
const refs = (...names: readonly string[]) => names.map((name) => `ConfigMap/${name}`);

/** The templates of one Deployment, oldest first. Each has one envFrom entry for each of its names. */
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

const naming = (name: string) => ({
  spec: { sources: [{ configMap: { name, optional: false } }] },
});
const having = (name: string, names: Names = {}) => ({
  spec: { sources: [] },
  status: {
    revisions: [{ sources: [{ kind: 'ConfigMap' as const, name, digest: 'a' }] }],
    memory: { names },
  },
});
const ON_OLD = having('web', { 'ConfigMap/web': refs(OLD) });

for (const [policy, templates, source, objects, why] of [
  [having('web'), history('a', 'web', 'web'), 'web', [], 'an unchanged name needs no entry'],
  [
    { spec: ON_OLD.spec },
    history('a', OLD),
    'web',
    [OLD],
    'a source that is found in a template gets its name without the hash',
  ],
  [
    ON_OLD,
    history('a', OLD, NEW),
    'web',
    [NEW, OLD],
    'the newest template says which object is read',
  ],
  [ON_OLD, [], 'web', [OLD], 'a source keeps its object when its workload is gone'],
  [
    naming('web'),
    history('a', OLD, NEW),
    'web',
    [NEW, OLD],
    'a source that is named without the hash matches each hash',
  ],
  [
    naming(NEW),
    history('a', OLD),
    'web',
    [OLD],
    'a policy that is applied before its Deployment makes no edit yet',
  ],
  [naming(NEW), [], 'web', [NEW], 'without a template, the name in the policy counts'],
  [
    having('blue'),
    history('a', 'blue', 'green'),
    'blue',
    ['green'],
    'another name in the same place is the same source',
  ],
  [
    having('blue', { 'ConfigMap/blue': refs('green') }),
    history('a', 'green', 'red'),
    'blue',
    ['red', 'green'],
    'a source outlives its first template',
  ],
  [
    having('blue'),
    history('a', 'blue', 'green blue'),
    'blue',
    [],
    'an entry that is put in front is another source',
  ],
  [
    having('blue'),
    history('a', 'blue green', 'green'),
    'blue',
    [],
    'an entry that moves up is not the one that was removed',
  ],
  [
    naming('blue'),
    history('a', 'blue', 'green'),
    'blue',
    [],
    'a policy that names its source does not follow to another name',
  ],
  [
    ON_OLD,
    [...history('a', OLD, NEW), ...history('b', OLD)],
    'web',
    [OLD],
    'a workload never gets the object of another workload',
  ],
  [
    ON_OLD,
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
