/** A sidecar that restarts around a check or a signal. See ../testing/fake-pod.ts for `pod`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Handle } from '../../lib/protocol/protocol.ts';
import { failed } from '../state/work.ts';
import { finishUntil, outcomes } from '../testing/ending.ts';
import { aRunningPod, assigned, type FakePod } from '../testing/fake-pod.ts';

const check = { container: 'app', digest: 'c0ffee' };
const SIGNAL = { kind: 'signal', signal: 'SIGHUP', process: 'app', container: null, check };
const ANSWERS = { kind: 'http', port: 80, path: '/', jsonPath: null, equals: null } as const;

function crashInCheck(pod: FakePod, handle: Handle, when: 'before' | 'after' = 'before'): void {
  pod.post(assigned('r2', '2.1', { handle }));
  finishUntil(pod, 'fire');
  pod.crash(when);
}

for (const verify of [null, ANSWERS])
  test(`an app that watches its files still needs the check's result (verify: ${verify?.kind})`, () => {
    const pod = aRunningPod(undefined, true);
    crashInCheck(pod, { kind: 'fileWatch', verify, check });
    assert.equal(pod.pending(), 'fire');
    pod.finish({ ...failed('the check exited with 1'), isByCheck: true });
    pod.settle();
    assert.match(outcomes(pod).join(), /^r2 refused the check exited with 1/);
    assert.equal(pod.inPlace(), 'r1');
  });

test('an app that still answers on its old config confirms no unchecked files', () => {
  const pod = aRunningPod();
  crashInCheck(pod, { ...SIGNAL, verify: ANSWERS });
  if (pod.pending() === 'verify') pod.finish({ kind: 'proved' });
  pod.settle();
  assert.deepEqual(outcomes(pod), [
    'r2 refused unknown: the sidecar was restarted during the check or the reload; back on r1',
  ]);
  assert.deepEqual([pod.inPlace(), pod.running()], ['r1', 'r1']);
});

test('new workers show that the check has passed', () => {
  const pod = aRunningPod();
  crashInCheck(pod, { ...SIGNAL, verify: { kind: 'workers' } }, 'after');
  pod.settle();
  assert.deepEqual([outcomes(pod), pod.fires], [['r2 applied Confirmed'], ['r2 2.1']]);
});

const UNCHECKED = { kind: 'signal', signal: 'SIGHUP', process: 'app', container: null };

test('an answer without `equals` confirms no signal that may not have been sent', () => {
  const pod = aRunningPod();
  crashInCheck(pod, { ...UNCHECKED, verify: ANSWERS });
  if (pod.pending() === 'verify') pod.finish({ kind: 'proved' });
  pod.settle();
  assert.deepEqual(outcomes(pod), [
    'r2 refused unknown: the sidecar was restarted during the reload; back on r1',
  ]);
});

test('nor does it confirm the way back', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1', { handle: { ...UNCHECKED, verify: ANSWERS } }));
  finishUntil(pod, 'verify');
  pod.finish(failed('it answered 500'));
  finishUntil(pod, 'fire');
  pod.crash('before');
  if (pod.pending() === 'verify') pod.finish({ kind: 'proved' });
  pod.settle();
  assert.match(outcomes(pod).join(), /whether the app is back is unknown$/);
});
