import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { PROBE_ANSWER, PROBE_LABEL } from '../../../lib/access/webhook-probe.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { startInstallCheck } from './install-check.ts';

const failWith = (status: number) => Promise.reject(new KubeError('no', { status, reason: '' }));
const PROBES = {
  lost: async () => ({ metadata: {} }),
  answered: async () => ({ metadata: { labels: { [PROBE_LABEL]: PROBE_ANSWER } } }),
  outage: () => failWith(503),
  denied: () => failWith(403),
};

for (const [missing, probes, expected, title] of [
  [
    'paths',
    ['lost', 'outage', 'answered', 'lost'],
    [false, false, true, true],
    'a new install is Ready from the first answered probe on',
  ],
  ['keys', ['lost', 'answered'], [false, true], 'an install waits if our namespace was deleted'],
  ['nothing', ['lost'], [true], 'a restart does not wait for a broken webhook'],
  ['paths', ['denied'], [true], 'an install does not wait for a dry run that the cluster forbids'],
] as const)
  test(title, async () => {
    const clock = turnedClock();
    const readiness: boolean[] = [];
    const path = missing === 'paths' ? undefined : '/secret';
    const configuration = { metadata: {}, webhooks: [{ clientConfig: { service: { path } } }] };
    const kube = {
      get: async () => (missing === 'keys' ? null : {}),
      list: async () => ({ items: [configuration] }),
      // The other replica is quicker.
      patch: () => Promise.reject(new KubeError('no', { status: 422, reason: 'Conflict' })),
      create: () => PROBES[probes[readiness.length] ?? 'lost'](),
    };
    const whyUnready = await startInstallCheck({
      kube: kube as unknown as Kube,
      namespace: 'ours',
      name: 'fleet-reload',
      keys: 'keys',
      clock,
      log: { info: () => {}, warn: () => {} },
      signal: new AbortController().signal,
    });
    while (readiness.length < probes.length) {
      await settle();
      readiness.push(whyUnready() === null);
      clock.turn(1_000);
    }
    assert.deepEqual(readiness, expected);
  });
