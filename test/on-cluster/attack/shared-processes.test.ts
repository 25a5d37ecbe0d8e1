import assert from 'node:assert/strict';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, injects } from './pods.ts';

attack(
  "a tenant uses a signal handle to share a pod's processes and read another container's Secret: the pod must opt in first",
  async ({ tenant }) => {
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', { handle: { signal: { signal: 'SIGHUP', process: 'node' } } }),
    );
    const pod = aTargetPod('web') as {
      metadata: object;
      spec: { containers: [{ env?: object[] }] };
    };
    const [app] = pod.spec.containers;
    const beside = { ...app, name: 'beside' };
    app.env = [
      { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'login', key: 'password' } } },
    ];
    const both = { ...pod, spec: { ...pod.spec, containers: [app, beside] } };
    assert.equal(await injects(tenant, both), false);
    const annotations = { 'fleetreload.dev/share-processes': 'true' };
    assert.equal(
      await injects(tenant, { ...both, metadata: { ...pod.metadata, annotations } }),
      true,
    );
  },
);
