/**
 * The first pods of a new workload may be created before its generated policy. `deferMs` says how
 * long they may wait for it: at most until the workload is 20 s old.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProtectable } from '../../../lib/policy/protection.ts';
import { until } from '../../../test/support/until.ts';
import { createPolicyGenerator } from '../../act/generate-policies.ts';
import { createDeferral } from './deferral.ts';

const NOW = 1_000_000;
const NEW_POLICY = { kind: 'policy', policy: { metadata: { uid: 'p' } } };
const DEFAULTS = {
  ageMs: 5_000,
  isProtected: true,
  isOptedOut: false,
  mode: 'Enforce',
  isRefused: false,
  failingMs: 0,
};

for (const [given, expected, why] of [
  [{}, 15_000, 'the workload is 5 s old'],
  [{ ageMs: 60_000 }, 0, 'the workload is not new'],
  [{ ageMs: -60_000 }, 20_000, "the operator's clock is behind"],
  [{ isProtected: false }, 0, 'the namespace gets no generated policies'],
  [{ isOptedOut: true }, 0, 'the workload opts out'],
  [{ mode: 'Observe' }, 0, 'the class only observes'],
  [{ isRefused: true }, 0, 'the cluster refuses our policies'],
  [{ failingMs: 500 }, 15_000, 'one failed reconcile may be a conflict'],
  [{ failingMs: 3_000 }, 0, 'a policy cannot write its first status'],
] as const)
  test(`pods may wait ${expected} ms for their policy: ${why}`, async (t) => {
    const { ageMs, isProtected, isOptedOut, mode, isRefused, failingMs } = {
      ...DEFAULTS,
      ...given,
    };
    const web = readProtectable('Deployment', {
      metadata: { name: 'web', uid: 'u', resourceVersion: '1' },
    });
    const warn = t.mock.fn();
    const context = {
      classesIn: () => ({ className: isProtected ? 'default' : null, bindingClass: null }),
      classOf: () => ({ mode }),
      workloadsIn: () => [{ ...web, namespace: 'shop', readsConfig: true, isOptedOut }],
      kube: { create: () => Promise.reject(new Error('exceeded quota')) },
      policies: { list: () => [], get: () => undefined },
      cache: { failingSince: new Map([['p', NOW - failingMs]]) },
      pods: { list: () => [] },
      sees: { policiesSince: () => 0 },
      // Only a leader writes policies, and only the `isRefused` case needs a write, which fails.
      lead: { isLeading: () => isRefused },
      isOff: () => false,
      log: { warn },
      shapeOf: () => undefined,
      isAnalysisPending: () => false,
      workloadOf: () => ({ createdAt: NOW - ageMs }),
      now: () => NOW,
    };
    const generator = createPolicyGenerator(context as never);
    const policies = { list: () => [NEW_POLICY] };
    const deferMs = createDeferral(generator, { ...context, policies } as never);
    t.after(() => generator.stop());
    if (isRefused) {
      await until('the write has failed', () => warn.mock.callCount() > 0);
      assert.match(JSON.stringify(warn.mock.calls[0]?.arguments), /exceeded quota/);
    }
    assert.equal(deferMs('shop', web.owner.key), expected);
    assert.equal(deferMs('shop', 'Deployment unknown'), 0);
  });
