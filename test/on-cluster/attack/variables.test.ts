/**
 * `attack` itself checks that the operator does not restart or lose its Lease, and that edits in
 * another namespace, the neighbour's, are not slowed down too much. `measured()` counts those
 * edits.
 */

import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { RESTRICTED } from './pods.ts';

const PODS = 4;
const VARIABLES = 8_000;
const KEYS = 4_000;
/** The tenant keeps editing until this many of the neighbour's edits have rolled out. */
const NEIGHBOUR_EDITS = 15;

attack(
  "a tenant creates pods with thousands of variables and a source with thousands of keys: a neighbour's edits still roll out",
  async ({ tenant, measured, say }) => {
    const keys = Object.fromEntries(Array.from({ length: KEYS }, (_, i) => [`k${i}`, '1']));
    const handle = { fileWatch: {}, restartOn: { variables: true } };
    await tenant.create(aSource('web-config', keys), aPolicy('web', { handle }));
    for (let pod = 0; pod < PODS; pod++) await tenant.create(aPodWithVariables(pod));
    await until(
      'the operator has looked at the policy',
      async () => (await tenant.policy('web'))?.status?.phase !== undefined,
      60_000,
    );
    const before = measured();
    let edits = 0;
    while (measured() < before + NEIGHBOUR_EDITS)
      await tenant.edit('web-config', { k0: `${edits++}` });
    say(`the tenant edited its source ${edits} times`);
  },
);

/** An unscheduled pod that pretends to have our sidecar and to be pinned to an immutable copy. */
function aPodWithVariables(pod: number): object {
  const env = Array.from({ length: VARIABLES }, (_, i) => ({
    name: `v${i}`,
    valueFrom: { configMapKeyRef: { name: 'q-0123456789abcdef', key: `${pod}.${i}` } },
  }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `web-${pod}`, labels: { app: 'web', 'fleetreload.dev/inject': 'false' } },
    spec: {
      ...RESTRICTED.pod,
      schedulerName: 'nobody',
      volumes: [{ name: 'state', emptyDir: {} }],
      initContainers: [
        {
          ...RESTRICTED.container,
          name: 'fleet-reload',
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
          image: 'a',
        },
      ],
      containers: [{ ...RESTRICTED.container, name: 'a', image: 'a', env }],
    },
  };
}
