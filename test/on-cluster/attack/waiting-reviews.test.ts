/**
 * The webhook may hold an AdmissionReview while it waits for the pod's policy to appear. The
 * attacker tries to fill the webhook's memory budget with such reviews, so that there is no room
 * for those of other pods.
 */

import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { aReview } from '../../../lib/inject/testing/a-review.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, injects, review } from './pods.ts';

/** The webhook counts this many values as nearly 4 MiB, and has memory for four such reviews. */
const HEAVY = Array.from({ length: 65_000 }, () => 0);

attack(
  'somebody with a leaked path sends heavy reviews that wait for a policy: other pods get their sidecar meanwhile',
  async ({ tenant, operator }) => {
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
    assert.ok(await injects(tenant, aTargetPod('web')));
    const hosts = operator.webhooks().flatMap(({ status }) => status?.podIP ?? []);
    for (let round = 0; round < 5; round++) {
      const sent: Promise<unknown>[] = [];
      for (let i = 0; i < 4; i++) {
        // Only a pod that reads config waits for a policy. Without labels, no policy selects it.
        const object = {
          ...aTargetPod('web'),
          metadata: { name: `made-up-${round}-${i}`, HEAVY },
        };
        sent.push(
          ...hosts.map((host) => review(host, aReview({ namespace: tenant.namespace, object }))),
        );
        // Lets the webhook read each review before the next. A review may then wait for 2 s.
        await setTimeout(400);
      }
      const object = { ...aTargetPod('web'), padding: HEAVY.slice(0, 10_000) };
      for (const host of hosts)
        assert.match(
          await review(host, aReview({ namespace: tenant.namespace, object })),
          /"patch"/,
        );
      await Promise.all(sent);
    }
  },
);
