import assert from 'node:assert/strict';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, injects } from './pods.ts';

attack(
  'a tenant makes pods with thousands of mounts, by dry run: the next pod gets its sidecar all the same',
  async ({ tenant }) => {
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
    const crowded = aTargetPod(
      'web',
      Array.from({ length: 5_000 }, (_, i) => ({ name: 'conf', mountPath: `/conf/${i}` })),
    );
    // Send more requests than there are replicas. Their results do not matter.
    await Promise.allSettled(Array.from({ length: 6 }, () => injects(tenant, crowded)));
    assert.ok(await injects(tenant, aTargetPod('web')));
  },
);
