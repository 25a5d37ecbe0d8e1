import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { getPolicy } from './objects.ts';

const forbid = () =>
  Promise.reject(new KubeError('forbidden', { status: 403, reason: 'Forbidden' }));

for (const [name, get, expected, why] of [
  ['wbe', async () => null, /there is no ReloadPolicy wbe/, 'learns that a name does not exist'],
  ['deployment/web', async () => null, /forbidden/, 'cannot search by workload'],
  ['web', forbid, /forbidden/, 'also sees that get is forbidden'],
] as const)
  test(`a user who may not list policies ${why}`, async () => {
    const kube = { get, list: forbid } as unknown as Kube;
    await assert.rejects(getPolicy({ kube, namespace: 'shop' }, name), expected);
  });
