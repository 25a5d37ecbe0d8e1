import assert from 'node:assert/strict';
import { aReview } from '../../../lib/inject/testing/a-review.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, review } from './pods.ts';
import { LONG, levelsOff } from './ten-thousand.ts';

attack('a stranger sends the webhook 10,000 reviews: no memory leaks', async (scene) => {
  const { tenant, operator } = scene;
  await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
  const host = operator.webhooks()[0]?.status?.podIP ?? '';
  await levelsOff(scene, 'reviews', async (i) => {
    const object = {
      ...aTargetPod('web'),
      metadata: { name: `many-${i}`, labels: { app: 'web' }, annotations: { a: `${i}${LONG}` } },
    };
    assert.match(await review(host, aReview({ namespace: tenant.namespace, object })), /"patch"/);
  });
});
