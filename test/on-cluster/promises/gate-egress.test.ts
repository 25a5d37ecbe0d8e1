/**
 * A tenant points metrics gates at the node, and at the operator's own pod in another namespace.
 */

import assert from 'node:assert/strict';
import { appConfig } from '../../support/app-fleet.ts';
import { GATED_FLEET, gated } from '../../support/gated-fleet.ts';
import { kubectl } from '../../support/kubectl.ts';
import { storiesOf } from '../../support/story.ts';

const story = storiesOf(GATED_FLEET);

story(
  'a gate reaches only the pods of its own namespace, and a refusal names the Helm value',
  async (fleet) => {
    const readPod = (namespace: string, field: string) =>
      kubectl(['get', 'pods', '-n', namespace, '-o', `jsonpath={.items[0].${field}}`]);
    const [ownPod, nodeIp, foreignIp] = await Promise.all([
      readPod(fleet.namespace, 'metadata.name'),
      readPod(fleet.namespace, 'status.hostIP'),
      readPod('fleet-reload-system', 'status.podIP'),
    ]);
    const foreign = 'fleet-reload-metrics.fleet-reload-system';
    await kubectl(
      ['apply', '-n', fleet.namespace, '-f', '-'],
      `
apiVersion: v1
kind: Service
metadata: { name: own }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: alias }
spec: { type: ExternalName, externalName: ${foreign}.svc.cluster.local }
---
apiVersion: v1
kind: Service
metadata: { name: forged }
spec: { ports: [{ port: 80 }] }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: forged, labels: { kubernetes.io/service-name: forged } }
addressType: IPv4
ports: [{ name: "", port: 9090 }]
endpoints: [{ addresses: [${foreignIp}], targetRef: { kind: Pod, name: ${ownPod} } }]
`,
    );
    const refused = [
      `${foreign}:9090`,
      `${foreignIp}:9090`,
      `${nodeIp}:10250`,
      'alias:9090',
      'forged',
    ];
    const gates = refused.map(aGate);
    await gated(fleet, { metrics: gates });
    await fleet.until('the status warns before any edit', ({ conditions = [] }) =>
      conditions.some(({ message }) =>
        message.includes(`add ${foreign} to the Helm value egress.allow`),
      ),
    );

    await fleet.edit(appConfig('v2'));
    const { rollout = 0 } = await fleet.until(
      'each gate is refused',
      (status) =>
        status.phase === 'Paused' &&
        status.gates?.filter(({ message }) => message?.includes('egress.allow')).length ===
          gates.length,
    );

    await gated(fleet, { metrics: [aGate('own', 0)] });
    assert.equal((await fleet.ended(rollout)).status?.outcome, 'Succeeded');
  },
);

/** The gate passes if the server returns any JSON. */
function aGate(host: string, index: number): object {
  const json = { url: `http://${host}/health/config`, jsonPath: '$.pin' };
  return { name: `gate-${index}`, json, max: '0', noData: 'Pass', interval: '1s' };
}
