/**
 * `aMachine` fakes the shell. Commands that match `failing` fail, and `outputs` maps a part of a
 * command to its output. `commands` records those that change something.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aMachine } from '../../cli/install/testing/a-machine.ts';
import { demo } from './demo.ts';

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

test('a failed build starts no cluster', async (t) => {
  const { machine, commands } = aMachine(t, { failing: /--target=demo/ });
  await assert.rejects(demo(machine), /docker failed/);
  assert.doesNotMatch(commands.join('\n'), /^kind/m);
});

test('a cluster that does not start leaves its logs, and advice for Podman', async (t) => {
  const { machine, commands } = aMachine(t, { failing: /^kind create/ });
  const calls = t.mock.method(machine, 'succeeds').mock;
  await assert.rejects(demo(machine), /Delegate=yes/);
  assert.match(commands.at(-2) ?? '', /^kind create .*--retain/);
  assert.deepEqual(
    calls.calls.slice(-2).map((call) => call.arguments[1]),
    ['export', 'delete'],
  );
});

test("the demo does not start kind's default node, whose kubelet has a fault with sidecars", async (t) => {
  const { machine, commands } = aMachine(t, {});
  await demo(machine);
  assert.match(commands.join('\n'), /^kind create .*--image=kindest\/node:v1\.34\.\d+@sha256:/m);
});

test('an old kind is not used, and KIND_IMAGE chooses the node image', async (t) => {
  const outputs = { 'kind version': 'kind v0.20.0 go1.20.4' };
  const { machine, commands } = aMachine(t, { outputs, env: { KIND_IMAGE: 'mirror/node:1' } });
  await demo(machine);
  assert.equal(machine.env['KIND'], '/cache/kind');
  assert.match(commands.join('\n'), /^kind create .*--image=mirror\/node:1$/m);
});
