import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { parseBound } from '../../lib/kube/replica-sets.ts';
import type { Template } from '../../lib/kube/workloads.ts';
import type { ActContext } from './act-context.ts';
import { sweepBounds } from './write-bounds.ts';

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
    'a release goes on alone when the reconciles have failed for ten minutes',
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
      owner: 'Deployment web',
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
