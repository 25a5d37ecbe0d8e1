import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { createDiscovery } from './discover.ts';
import { observeLastWrites } from './last-writes.ts';

const WRITTEN = '2026-11-02T10:42:00Z';
const MANAGED_FIELDS = [
  { time: WRITTEN, fieldsV1: { 'f:data': {} } },
  { time: '2026-01-01T00:00:00Z', fieldsV1: { 'f:data': {} } },
  // A controller's annotation is no new password.
  { time: '2026-12-01T00:00:00Z', fieldsV1: { 'f:metadata': {} } },
];
const EDITED_AT = new Map([['ConfigMap/web', 1_000]]);

function setUp(live: string, restartedAt: string | undefined, seesSecrets: boolean) {
  const reads: unknown[] = [];
  const get = async (path: unknown) => {
    reads.push(path);
    return { metadata: { managedFields: MANAGED_FIELDS } };
  };
  const discovery = createDiscovery({ get } as Pick<Kube, 'get'>, () => '7', {
    secrets: () => seesSecrets,
  });
  const policy = {
    metadata: { namespace: 'shop' },
    status: { memory: { progress: { edit: { verdict: live } } } },
  };
  const usages = { 'ConfigMap/web': '', 'Secret/db': '' };
  const template = { owner: workloadId('Deployment', 'web'), number: 2, restartedAt, usages };
  const observe = () =>
    observeLastWrites(
      policy as ReloadPolicy,
      [template as unknown as Template],
      EDITED_AT,
      discovery,
    );
  return { observe, reads };
}

test('a restart with a refused edit reads each version of a live Secret once', async () => {
  const { observe, reads } = setUp('refused', 'now', true);
  await observe();
  assert.deepEqual(await observe(), { configMap: 1_000, secret: Date.parse(WRITTEN) });
  assert.equal(reads.length, 1);
});

for (const [live, restartedAt, seesSecrets, why] of [
  ['free', 'now', true, 'no edit is refused'],
  ['refused', undefined, true, 'nobody has restarted the workload'],
  ['refused', 'now', false, 'the operator may not read Secrets'],
] as const)
  test(`no Secret is read if ${why}`, async () => {
    const { observe, reads } = setUp(live, restartedAt, seesSecrets);
    assert.equal((await observe())?.secret ?? 0, 0);
    assert.deepEqual(reads, []);
  });
