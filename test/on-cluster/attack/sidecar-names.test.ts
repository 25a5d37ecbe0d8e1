import assert from 'node:assert/strict';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, injects } from './pods.ts';

/** With the fields that the API server adds, only the second count is within the size limits. */
const CONTAINER_COUNTS = [7_000, 2_000];

attack(
  'a tenant makes pods with thousands of containers that are named as our sidecars, by dry run: the next pod gets its sidecar all the same',
  async ({ tenant }) => {
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', {}),
      aPolicy('other', { targets: { selector: { matchLabels: { app: 'web' } } } }),
    );
    const pod = aTargetPod('web') as { readonly spec: object };
    for (const length of CONTAINER_COUNTS) {
      const initContainers = Array.from({ length }, (_, i) => ({
        name: `fleet-reload-for-x${i}`,
        image: 'a',
      }));
      // Send more requests than there are replicas. Their results do not matter.
      await Promise.allSettled(
        Array.from({ length: 6 }, () =>
          injects(tenant, { ...pod, spec: { ...pod.spec, initContainers } }),
        ),
      );
    }
    await tenant.kubectl(['delete', 'reloadpolicy', 'other']);
    assert.ok(await injects(tenant, aTargetPod('web')));
  },
);
