import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { parseBound } from '../../lib/kube/replica-sets.ts';
import type { Template } from '../../lib/kube/templates.ts';
import type { ActContext } from './act-context.ts';
import { writeSets } from './write-bounds.ts';
import { sweepBounds } from './sweep-bounds.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { workloadId } from '../../lib/kube/workload-id.ts';

const POLICY = aPolicy({ handle: { restart: {} } });
const MINUTE_MS = 60_000;
const NOW = 60 * MINUTE_MS;

// Times are minutes before now.
for (const [phase, failingFor, bound, age, stays, why] of [
  ['Progressing', null, 'candidate.1', 30, true, 'a bound stays while the reconciles succeed'],
  [
    'Progressing',
    9,
    'candidate.1',
    30,
    true,
    'a bound stays while the reconciles have failed for less than ten minutes',
  ],
  [
    'Progressing',
    11,
    'candidate.1',
    30,
    false,
    'a release is no longer held once reconciles have failed for ten minutes',
  ],
  [
    'Paused',
    11,
    'candidate.1',
    30,
    true,
    'a release that waits for a person stays held when the reconciles fail',
  ],
  [
    'Degraded',
    11,
    'refused.0',
    30,
    true,
    'a refused template stays refused when the reconciles fail',
  ],
  [
    'Degraded',
    11,
    'candidate.0',
    5,
    false,
    'a template that no reconcile has seen does not wait for ever',
  ],
] as const)
  test(why, async (t) => {
    const policy = { ...POLICY, status: { stableRevision: 'a', phase } };
    const labels = POLICY.spec.targets.selector?.matchLabels;
    const set = {
      namespace: 'shop',
      name: 'web-2',
      owner: workloadId('Deployment', 'web'),
      labels,
      bound: parseBound(bound),
      since: NOW - age * MINUTE_MS,
    };
    const patched: string[] = [];
    const context = {
      kube: { patch: async (path: string) => void patched.push(path) },
      policies: { list: () => [{ kind: 'policy', policy }] },
      isLabelled: () => true,
      webhookPods: { areDown: () => false },
      cache: {
        failingSince: new Map(
          failingFor === null ? [] : [[POLICY.metadata.uid, NOW - failingFor * MINUTE_MS]],
        ),
      },
      lead: { isLeading: () => true },
      pods: { list: () => [] },
      log: { info: () => {} },
      now: () => NOW,
    } as unknown as ActContext;
    const swept = Promise.withResolvers<void>();
    const templates = () => {
      swept.resolve();
      return [set as Template];
    };
    t.after(sweepBounds(templates, context).stop);
    await swept.promise;
    await setImmediate();
    assert.deepEqual(patched, stays ? [] : ['/apis/apps/v1/namespaces/shop/replicasets/web-2']);
  });

test('a refused write stops only the later writes of its own Deployment', async () => {
  const { patches, retryAt } = await writeFloors(['a-refused', 'a-2', 'b-1']);
  assert.deepEqual([...patches.keys()], ['b-1']);
  assert.notEqual(retryAt, null);
});

test('a new bound on a full ReplicaSet also brings its desired-replicas up to date', async () => {
  const { patches } = await writeFloors(['a-1']);
  assert.match(patches.get('a-1') ?? '', /desired-replicas","value":"1"/);
});

/** Each set has the one pod that its Deployment wants. Its first letter names that Deployment. */
async function writeFloors(names: readonly string[]) {
  const templates = names.map((name) => ({
    name,
    owner: workloadId('Deployment', name.charAt(0)),
    size: 1,
  }));
  const patches = new Map<string, string>();
  const patch = async (path: string, body: object) => {
    if (path.endsWith('refused')) throw new KubeError('no', { status: 403, reason: 'Forbidden' });
    patches.set(path.split('/').at(-1) ?? '', JSON.stringify(body));
  };
  const log = { info: () => {}, warn: () => {} };
  const retryAt = await writeSets(
    { templates, workloadOf: () => ({ wanted: 1, surge: 0 }) } as never,
    templates.map(({ name, owner }) => ({
      owner: owner.key,
      template: name,
      bound: parseBound('rest.0'),
      size: 1,
    })),
    { kube: { patch }, lead: { isLeading: () => true }, log, now: () => NOW } as never,
  );
  return { patches, retryAt };
}
