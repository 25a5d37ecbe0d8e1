import assert from 'node:assert/strict';
import { attack, residentMb } from './attack.ts';
import { RESTRICTED } from './pods.ts';

const PODS = 60;
/** The allowed memory growth, including the operator's other work. */
const MAX_GROWTH_MB = 100;

attack(
  'a tenant makes and deletes pods with a megabyte of labels: the operator keeps none of it',
  async ({ tenant, cluster, operator }) => {
    const before = await residentMb(operator);
    const pods = `/api/v1/namespaces/${tenant.namespace}/pods`;
    for (let i = 0; i < PODS; i++) {
      // The pod is never scheduled. All its labels are distinct.
      const metadata = {
        name: `pod-${i}`,
        labels: { ...labelsOf(i), 'fleetreload.dev/inject': 'false' },
      };
      await cluster.kube.create(pods, {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        spec: {
          ...RESTRICTED.pod,
          schedulerName: 'nobody',
          containers: [{ ...RESTRICTED.container, name: 'a', image: 'a' }],
        },
      });
      await cluster.kube.remove(`${pods}/pod-${i}`, { gracePeriodSeconds: 0 });
    }
    const grown = (await residentMb(operator)) - before;
    assert.ok(
      grown < MAX_GROWTH_MB,
      `the leader has ${Math.round(grown)} MB more after ${PODS} pods of a megabyte`,
    );
  },
);

function labelsOf(pod: number): Readonly<Record<string, string>> {
  const prefix = `${'a'.repeat(50)}.`.repeat(4);
  return Object.fromEntries(
    Array.from({ length: 3_000 }, (_, i) => [
      `${prefix}${pod}x${i}.b/${'n'.repeat(55)}`,
      'v'.repeat(60),
    ]),
  );
}
