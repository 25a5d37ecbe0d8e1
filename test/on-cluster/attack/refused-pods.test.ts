import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, residentMb } from './attack.ts';
import { aTargetPod } from './pods.ts';

/** Together 280 MB: more than a replica of the webhook has. */
const PODS = 100;
const MAX_GROWTH_MB = 100;

attack(
  'a tenant creates pods with 2.8 MB slot annotations, which the API server refuses after the webhook has seen them: none is retained',
  async ({ tenant, operator }) => {
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', { handle: { restart: {} } }),
    );
    await until(
      'the source is adopted',
      async () => (await tenant.policy('web'))?.status?.stableRevision !== undefined,
      60_000,
    );
    const before = await residentMb(operator);
    const pod = aTargetPod('web');
    // The webhook asks the leader for a slot only if this hash ties the pod to a Deployment.
    const labels = { app: 'web', 'pod-template-hash': '5d9c7b' };
    const ownerReferences = [
      { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d9c7b', uid: 'a', controller: true },
    ];
    for (let i = 0; i < PODS; i++) {
      const annotations = { 'fleetreload.dev/slot': `${i}${'x'.repeat(2_800_000)}` };
      const body = JSON.stringify({
        ...pod,
        metadata: { name: 'Not_A_Name', labels, ownerReferences, annotations },
      });
      await assert.rejects(
        tenant.kubectl(['create', '--validate=false', '-f', '-'], body),
        /Invalid value: "Not_A_Name"/,
      );
    }
    const grown = (await residentMb(operator)) - before;
    assert.ok(grown < MAX_GROWTH_MB, `the leader has ${Math.round(grown)} MB more`);
  },
);
