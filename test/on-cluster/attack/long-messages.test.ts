import assert from 'node:assert/strict';
import type { RawPod } from '../../../lib/workloads/pods.ts';
import { until } from '../../support/until.ts';
import { attack, removeAll, residentMb } from './attack.ts';
import { RESTRICTED } from './pods.ts';

const PODS = 150;
/**
 * The name of a missing claim, which the scheduler quotes in the pod's status. The € makes V8 store
 * two bytes per character: 0.8 MB for one pod, and 120 MB for all.
 */
const CLAIM = `€${'x'.repeat(400_000)}`;
const MAX_GROWTH_MB = 80;

attack(
  'a tenant makes pods about which the scheduler writes very long messages: the operator keeps only their beginnings',
  async ({ tenant, cluster, operator, say }) => {
    const before = await residentMb(operator);
    const pods = `/api/v1/namespaces/${tenant.namespace}/pods`;
    for (let i = 0; i < PODS; i++) {
      const volumes = [{ name: 'a', persistentVolumeClaim: { claimName: `${i}${CLAIM}` } }];
      const spec = {
        ...RESTRICTED.pod,
        volumes,
        containers: [{ ...RESTRICTED.container, name: 'a', image: 'a' }],
      };
      await cluster.kube.create(pods, {
        metadata: { name: `pod-${i}`, labels: { 'fleetreload.dev/inject': 'false' } },
        spec,
      });
      const isQuoted = async () =>
        JSON.stringify((await cluster.kube.get<RawPod>(`${pods}/pod-${i}`))?.status).length >
        CLAIM.length;
      await until('the scheduler has quoted the claim', isQuoted, 60_000);
    }
    const grown = Math.round((await residentMb(operator)) - before);
    say(`the leader has ${grown} MB more after ${PODS} pods`);
    assert.ok(grown < MAX_GROWTH_MB, `${grown} MB`);
    await removeAll(cluster, pods);
  },
);
