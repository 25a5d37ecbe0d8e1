/**
 * A tenant points metrics gates at the node, and at the operator's own pod in another namespace.
 */

import assert from 'node:assert/strict';
import { GATED_KIND, gated } from '../../support/gated-kind.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig } from '../../support/node-kind.ts';
import { storiesOf } from '../../support/story.ts';

const story = storiesOf(GATED_KIND);

story(
  'a gate reaches only the pods of its own namespace, and a refusal names the Helm value',
  async (testApp) => {
    const readPod = (namespace: string, field: string) =>
      kubectl(['get', 'pods', '-n', namespace, '-o', `jsonpath={.items[0].${field}}`]);
    const [ownPod, nodeIp, foreignIp] = await Promise.all([
      readPod(testApp.namespace, 'metadata.name'),
      readPod(testApp.namespace, 'status.hostIP'),
      readPod('fleet-reload-system', 'status.podIP'),
    ]);
    const foreign = 'fleet-reload-metrics.fleet-reload-system';
    await kubectl(
      ['apply', '-n', testApp.namespace, '-f', '-'],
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
    await gated(testApp, { metrics: gates });
    await testApp.until('the status warns before any edit', ({ conditions = [] }) =>
      conditions.some(({ message }) =>
        message.includes(`add ${foreign} to the Helm value egress.allow`),
      ),
    );

    await testApp.edit(appConfig('v2'));
    const { rollout = 0 } = await testApp.until(
      'each gate is refused',
      (status) =>
        status.phase === 'Paused' &&
        status.gates?.filter(({ message }) => message?.includes('egress.allow')).length ===
          gates.length,
    );

    await gated(testApp, { metrics: [aGate('own', 0)] });
    assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
  },
);

/** The gate passes if the server returns any JSON. */
function aGate(host: string, index: number): object {
  const json = { url: `http://${host}/health/config`, jsonPath: '$.pin' };
  return { name: `gate-${index}`, json, max: '0', noData: 'Pass', interval: '1s' };
}
