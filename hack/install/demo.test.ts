/**
 * `aMachine` fakes the shell. Commands that match `failing` fail, and `outputs` maps a part of a
 * command to its output. `commands` records those that change something.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { demo } from './demo.ts';
import { aMachine } from './testing/a-machine.ts';

test("a failed demo deletes its kind cluster, and never uses the user's kubeconfig", async (t) => {
  const { machine, commands } = aMachine(t, { env: { KUBECONFIG: '/my/own' }, failing: /^node/ });
  await assert.rejects(demo(machine), /node failed/);
  assert.equal(commands.at(-1), 'kind delete cluster --name=fleet-reload-demo');
  assert.doesNotMatch(machine.env['KUBECONFIG'] ?? '', /my\/own/);
});

for (const [what, options] of [
  ['namespace', { env: { REGISTRY: 'example.com' }, outputs: { '-oname': 'namespace/shop' } }],
  ['kind cluster', { outputs: { 'get clusters': 'fleet-reload-demo' } }],
] as const)
  test(`the demo does not touch a ${what} that it did not create`, async (t) => {
    const { machine, commands } = aMachine(t, options);
    await assert.rejects(demo(machine), /would change|exists/);
    assert.deepEqual(commands, []);
  });
