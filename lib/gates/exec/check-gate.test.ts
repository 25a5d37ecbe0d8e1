import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkOf, Handle } from '../../../crds/handles/handle.ts';
import { digestCommand } from '../../workloads/pod-marks.ts';
import type { GateContext } from '../gate.ts';
import { aBake } from '../testing/a-bake.ts';
import { listMeasuredGates } from './check-gate.ts';
import { exec } from './exec-gate.ts';

const check = { container: 'app', command: ['app', '--test'] };
const handle = Handle.parse({ fileWatch: {}, check, timeout: '5m' });
const bake = aBake({ gates: {}, measure: { runsCheck: true } });
const spec = { ...bake.policy.spec, handle };

test('the check is a gate only in a bake that asks for it', () => {
  assert.equal(listMeasuredGates(spec, aBake({ gates: {} }).measure).exec, undefined);
  assert.partialDeepStrictEqual(listMeasuredGates(spec, bake.measure).exec, [
    { name: 'handle.check', ...check, timeout: '1m' },
  ]);
});

// The first two pods are the canary.
for (const [states, expected] of [
  ['passes passes passes', { kind: 'answers', asked: ['uid-1', 'uid-2'] }],
  ['fails passes passes', { kind: 'answers', wrong: [{ pod: 'uid-1' }] }],
  ['fails fails fails', { message: 'not judged: pods on stable fail it, too' }],
  ['passes older passes', { message: 'not judged: uid-2 is older than it' }],
] as const)
  test(`the check as a gate, in pods where it: ${states}`, async () => {
    const stateOf = (uid: string) => states.split(' ')[Number(uid.slice(-1)) - 1];
    const digest = digestCommand(checkOf(handle) ?? assert.fail());
    const context: Pick<GateContext, 'podOf' | 'runInPod'> = {
      podOf: (uid) => {
        const commands = stateOf(uid) === 'older' ? [] : [digest];
        return { name: uid, ip: '127.0.0.1', managed: true, commands };
      },
      runInPod: async (uid) => ({ wrong: stateOf(uid) === 'fails' ? 'exited with 1' : null }),
    };
    const [entry = assert.fail()] = listMeasuredGates(spec, bake.measure).exec ?? [];
    const gate = exec.measure(entry, context as GateContext);
    assert.partialDeepStrictEqual(await gate.measure(bake, new AbortController().signal), expected);
  });
