import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { aMember } from '../testing/fleet-members.ts';
import { anAnswer } from '../testing/objects.ts';

/** The user may only read the namespace `locked`, and a request in `broken` fails. */
async function run(
  command: string,
  policies = ['broken', 'locked', 'shop'].map((it) => aMember(it, {})),
) {
  const written: (string | undefined)[] = [];
  const kube: Partial<Kube> = {
    get: async <T>() => anAnswer() as T,
    list: async <T>(path: string) => ({
      metadata: { resourceVersion: '1' },
      items: (path.includes('/shop/') ? policies.slice(-1) : policies) as T[],
    }),
    create: async <T>(path: string, body: object) => {
      if (path.includes('/broken/')) throw new Error('the quota is used up');
      if (path.endsWith('/reloadrequests')) written.push(path.split('/').at(-2));
      return {
        metadata: { name: 'a' },
        status: { allowed: !JSON.stringify(body).includes('locked') },
      } as T;
    },
    close: async () => {},
  };
  const outcomes: Outcome[] = [];
  const open = async () => ({ namespace: 'shop', kube: kube as Kube });
  await createProgram({ open, end: (it) => void outcomes.push(it) }).parseAsync(
    command.split(' '),
    { from: 'user' },
  );
  const text = outcomes.flatMap(({ stdout, stderr }) => [stdout, ...stderr]).join('');
  return { written, text, exitCode: outcomes.at(-1)?.exitCode };
}

test('an abort goes on past a missing right and an error, and names both', async () => {
  const { written, text, exitCode } = await run('abort change/id:1a2b3c4d --yes');
  assert.deepEqual([written, exitCode], [['shop'], 1]);
  assert.match(text, /you may not .*: locked\/web\n1 of 3 .*\nbroken: the quota/);
});

test('-n limits a shared change to one namespace', async () => {
  const { written, exitCode } = await run('abort change/id:1a2b3c4d --yes -n shop');
  assert.deepEqual([written, exitCode], [['shop'], 0]);
});

test('an option for one workload is refused for a shared change', async () => {
  const { written, exitCode } = await run('undo change/id:1a2b3c4d --yes --to 3f2a');
  assert.deepEqual([written, exitCode], [[], 2]);
});

test('a name selects only the policies whose own record has it', async () => {
  const { written, text } = await run('abort change/v7 --yes', [
    aMember('staging', { name: 'v7', id: 'aa' }),
    aMember('hostile', { name: 'v7' }),
    aMember('victim', {}),
  ]);
  assert.deepEqual(written, ['staging', 'hostile']);
  assert.match(text, /This name stands for 2 different contents/);
});

test('a name cannot imitate an id', async () => {
  const { written } = await run('abort change/id:1a2b3c4d --yes', [
    aMember('staging', {}),
    aMember('hostile', { id: 'aa', name: '1a2b3c4d' }),
    aMember('sly', { id: 'bb', name: 'id:1a2b3c4d' }),
  ]);
  assert.deepEqual(written, ['staging']);
});

test('a name on two sources is refused, unless the address names the source', async () => {
  const policies = [
    aMember('staging', { name: 'v7', id: 'aa', source: 'ConfigMap/flags' }),
    aMember('hostile', { name: 'v7' }),
  ];
  const { written, exitCode, text } = await run('abort change/v7 --yes', policies);
  assert.deepEqual([written, exitCode], [[], 1]);
  assert.match(text, /Name the source: .* change\/v7@shops\/ConfigMap\/flags/);
  for (const address of ['change/v7@ConfigMap/flags', 'change/v7@shops/ConfigMap/flags'])
    assert.deepEqual((await run(`abort ${address} --yes`, policies)).written, ['staging']);
});

test('own values that are shown as one change do not widen a command', async () => {
  const policies = [aMember('staging', {}), aMember('tenant', { id: 'aa' })];
  const { written, text } = await run('abort change/id:1a2b3c4d --yes', policies);
  assert.deepEqual(written, ['staging']);
  assert.match(text, /skip \(its change has another address\): tenant/);
});
