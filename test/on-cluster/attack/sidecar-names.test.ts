import assert from 'node:assert/strict';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, injects } from './pods.ts';

/** As many as fit into a review with the fields that the API server adds. */
const CONTAINERS = 7_000;

attack(
  'a tenant makes pods with thousands of containers that are named as our sidecars, by dry run: the next pod gets its sidecar all the same',
  async ({ tenant }) => {
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', {}),
      aPolicy('other', { targets: { selector: { matchLabels: { app: 'web' } } } }),
    );
    const pod = aTargetPod('web') as { readonly spec: object };
    const initContainers = Array.from({ length: CONTAINERS }, (_, i) => ({
      name: `fleet-reload-for-x${i}`,
      image: 'a',
    }));
    // Send more requests than there are replicas. Their results do not matter.
    await Promise.allSettled(
      Array.from({ length: 6 }, () =>
        injects(tenant, { ...pod, spec: { ...pod.spec, initContainers } }),
      ),
    );
    await tenant.kubectl(['delete', 'reloadpolicy', 'other']);
    assert.ok(await injects(tenant, aTargetPod('web')));
  },
);
