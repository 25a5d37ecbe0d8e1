/** The real webhook, with policies that are handed to it, and a leader that always gives a slot. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOf } from '../../../crds/source.ts';
import { injectEach } from '../../../lib/inject/inject.ts';
import { checkPinnable, pinPod } from '../../../lib/inject/pin.ts';
import { aReview } from '../../../lib/inject/testing/a-review.ts';
import { OPTIONS } from '../../../lib/inject/testing/shapes.ts';
import type { Log } from '../../../lib/process/process.ts';
import { createWebhook, type ReviewResult } from '../../../operator/webhook/webhook.ts';

const DIGEST = '0123456789abcdef';
const ignore = () => {};

export async function reviewPod(pod: object, policies: readonly ReloadPolicy[]) {
  let result: ReviewResult | undefined;
  const review = createWebhook({
    inject: (it, all) => injectEach(it, all, OPTIONS),
    policiesFor: async () => policies,
    pin: async (request) => {
      const sources = sourcesOf(request.policy.spec.sources);
      const message = checkPinnable(request.pod, sources);
      if (message !== null) return { kind: 'refused', message };
      const copies = sources.map(({ kind, name }) => ({ kind, name, digest: DIGEST }));
      const pinned = pinPod(request.pod, { revision: DIGEST, sources: copies, slot: 'stable' });
      return { kind: 'pinned', pod: pinned ?? request.pod };
    },
    onAnswer: (it) => (result = it),
    log: { info: ignore, warn: ignore, error: ignore } as unknown as Log,
    now: () => 0,
  });
  await review(aReview({ object: pod, dryRun: true }));
  return result;
}
