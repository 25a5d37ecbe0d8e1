import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, type Tenant } from './attack.ts';
import { anApp } from './pods.ts';

attack(
  "a tenant uses a metrics gate to scan the operator's own ports and to request cloud credentials: the results reveal nothing",
  async ({ tenant, operator }) => {
    await tenant.apply(aSource('web-config', { a: '0' }));
    await tenant.apply(
      aPolicy('web', {}),
      anApp('web', { configMap: { name: 'web-config' } }, 'to.end()'),
    );
    await until(
      'the pod is connected',
      async () => (await tenant.policy('web'))?.status?.pods?.applied === 1,
      120_000,
    );
    // Loopback, and the IPv6 address of the metadata service of AWS.
    for (const host of ['127.0.0.1', '[fd00:ec2::254]'])
      assert.match(
        await probeWithGate(tenant, host, 9090),
        /loopback, link-local, unspecified or cloud metadata address/,
      );
    const host = operator.leader().status?.podIP ?? '';
    // An open port (9091, the leader's probes) and a closed one (9) must give the same message.
    const open = await probeWithGate(tenant, host, 9091);
    assert.match(open, /is not allowed: .* the Helm value egress.allow/);
    assert.equal(await probeWithGate(tenant, host, 9), open);
  },
);

let gateCount = 0;

/** Returns the message of a gate with this address, with the port masked. */
async function probeWithGate(tenant: Tenant, host: string, port: number): Promise<string> {
  const name = `asks-${++gateCount}`;
  const prometheus = { address: `http://${host}:${port}`, query: 'up' };
  await tenant.apply(
    aPolicy('web', { gates: { metrics: [{ name, prometheus, min: '1', interval: '1s' }] } }),
  );
  await tenant.apply(aSource('web-config', { a: name }));
  let message = '';
  const isHeld = async () => {
    const gates = (await tenant.policy('web'))?.status?.gates;
    message = gates?.find((gate) => gate.name === name)?.message ?? '';
    return message.includes('Prometheus at');
  };
  await until(`the gate on ${host}:${port} answers`, isHeld, 60_000);
  return message.replaceAll(name, 'NAME').replaceAll(`:${port}`, ':PORT');
}
