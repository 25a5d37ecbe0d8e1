import assert from 'node:assert/strict';
import { isReady } from '../../support/containers.ts';
import type { Operator } from '../../support/operator.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aStranger, aTargetPod, injects } from './pods.ts';

/** Longer than the kubelet needs to find a replica not Ready: three probes that wait 5 s each. */
const HELD_MS = 20_000;

attack(
  'a pod without a token holds hundreds of connections to each port of the operator and of its webhook: replicas stay Ready, and pods get their sidecar',
  async ({ tenant, operator }) => {
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
    await tenant.apply(aStranger(scriptFor(operator)));
    await until(
      'the stranger holds its connections',
      async () => /holding/.test(await tenant.kubectl(['logs', 'stranger']).catch(() => '')),
      60_000,
    );
    const end = performance.now() + HELD_MS;
    while (performance.now() < end) {
      assert.ok(await injects(tenant, aTargetPod('web')), 'a pod got no sidecar');
      assert.ok(
        [...operator.pods(), ...operator.webhooks()].every(isReady),
        'a replica is not Ready',
      );
    }
    assert.ok(
      (await operator.metrics()).includes('fleetreload_rollouts_total'),
      'the metrics cannot be read',
    );
  },
);

/**
 * The script reconnects whenever it is cut off. Its connections take turns sending nothing, half a
 * request, or the start of a TLS handshake.
 */
function scriptFor(operator: Operator): string {
  // Metrics, probes, slots (or admission, on the webhook), and the streams of sidecars.
  const ports = [9090, 9091, 9443, 8443];
  const to = [...operator.pods(), ...operator.webhooks()].flatMap(({ status }) =>
    ports.map((port) => ({ host: status?.podIP, port })),
  );
  return `
    const words = ['', 'GET /metrics HTTP/1.1\\r\\nhost:', '\\x16\\x03\\x01\\x02\\x00\\x01'];
    const hold = (to, i) => {
      const socket = require('net').connect(to, () => socket.write(words[i % 3], 'latin1'));
      socket.on('error', () => {}).on('close', () => setTimeout(hold, 50, to, i)).resume();
    };
    for (const to of ${JSON.stringify(to)}) for (let i = 0; i < 300; i++) hold(to, i);
    setTimeout(() => console.log('holding'), 2000);
  `;
}
