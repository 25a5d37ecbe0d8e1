import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandOfGate } from '../../../crds/gates/exec.ts';
import { digestCommand } from '../../workloads/pod-marks.ts';
import type { Bake, GateContext } from '../gate.ts';
import { aBake } from '../testing/a-bake.ts';
import { exec } from './exec-gate.ts';

type State = 'passes' | 'fails' | 'disconnected' | 'older' | 'no sidecar';

/** web-1 and web-2 are the canary, and web-3 is on stable. */
function measure(states: readonly State[], fields: Partial<Bake['measure']> = {}) {
  const gates = { exec: [{ name: 'lookup', container: 'app', command: ['lookup'] }] };
  const bake = aBake({ gates, measure: fields });
  const spec = bake.policy.spec.gates.exec?.[0] ?? assert.fail();
  const stateOf = (uid: string) => states[Number(uid.slice(-1)) - 1];
  const context: Pick<GateContext, 'podOf' | 'runInPod'> = {
    podOf: (uid) => ({
      name: uid.replace('uid', 'web'),
      ip: '127.0.0.1',
      managed: stateOf(uid) !== 'no sidecar',
      commands: stateOf(uid) === 'older' ? [] : [digestCommand(commandOfGate(spec))],
    }),
    runInPod: async (uid) => {
      if (stateOf(uid) === 'disconnected') return { wrong: 'not connected', isUnrun: true };
      assert.match(stateOf(uid) ?? '', /passes|fails/);
      return { wrong: stateOf(uid) === 'fails' ? 'exited with 1' : null };
    },
  };
  return exec.measure(spec, context as GateContext).measure(bake, new AbortController().signal);
}

const PASSED = { kind: 'answers', asked: ['uid-1', 'uid-2'], wrong: [] };
const FAILED = { ...PASSED, wrong: [{ pod: 'web-1', message: 'web-1: exited with 1' }] };
const held = (message: string, mistake: boolean) => ({ kind: 'unknown', message, mistake });

for (const [states, outcome, why] of [
  [['passes', 'passes', 'fails'], PASSED, 'stable does not matter'],
  [['fails', 'passes', 'passes'], FAILED, 'the edit has broken it'],
  [['fails', 'passes', 'older'], FAILED, 'a pod without the command excuses nothing'],
  [['fails', 'passes', 'disconnected'], FAILED, 'nor does a pod that was not asked'],
  [['fails', 'older', 'passes'], { ...FAILED, asked: ['uid-1'] }, 'only pods that ran it count'],
  [
    ['fails', 'fails', 'fails'],
    {
      ...held('the gate proves nothing: pods on stable fail it, too: web-3: exited with 1', true),
      isOutage: true,
    },
    'the edit is not to blame',
  ],
  [
    ['passes', 'older', 'passes'],
    held(
      'web-2 was created without this command: abort the rollout, and run kubectl reload pin',
      true,
    ),
    'a pod that cannot run it has not passed',
  ],
  [['passes', 'disconnected', 'passes'], held('web-2: not connected', false), 'it may come back'],
  [
    ['no sidecar', 'no sidecar', 'passes'],
    {
      kind: 'compared',
      state: 'not judged',
      message: 'not judged: no updated pod has the sidecar',
    },
    'a policy can still leave its pods',
  ],
] as const)
  test(`${states.join(', ')}: ${why}`, async () =>
    assert.deepEqual(await measure(states), outcome));

test('a changed Secret is a cure if only the pods on stable fail', async () => {
  const changed = { secretChange: {} } as Partial<Bake['measure']>;
  const cure = { ...PASSED, failsOnlyOnStable: true };
  assert.deepEqual(await measure(['passes', 'passes', 'fails'], changed), cure);
  assert.deepEqual(await measure(['passes', 'passes', 'older'], changed), PASSED);
});
