import assert from 'node:assert/strict';
import { aReview } from '../../../lib/inject/testing/a-review.ts';
import { linesOf, type Pod } from '../../support/containers.ts';
import { until } from '../../support/until.ts';
import { aPolicy, attack } from './attack.ts';
import { review } from './pods.ts';

/**
 * Once parsed, each policy would take over a megabyte, and all together more memory than the
 * webhook has.
 */
const POLICIES = 200;
/** A short pattern that takes two seconds to compile. */
const MATCHES = `(?:${'(|a)'.repeat(61)}){1000}`;

attack(
  'a tenant writes policies, and a stranger sends reviews, of very many small values: no replica runs out of memory',
  async ({ tenant, operator }) => {
    const http = Array.from({ length: 8 }, (_, i) => ({
      name: `g${i}`,
      port: 80,
      path: '/',
      expect: { matches: MATCHES },
    }));
    await tenant.create(aPolicy('slow', { gates: { http } }));
    const schema = { enum: Array.from({ length: 21_000 }, () => ({})) };
    const names = Array.from({ length: POLICIES }, (_, i) => `web-${i}`);
    await tenant.create(
      ...names.map((name) =>
        aPolicy(name, {
          preflight: { jsonSchema: [{ source: `${name}-config`, key: 'a.json', schema }] },
        }),
      ),
    );
    const isRefused = async () =>
      ((await tenant.policy(`web-${POLICIES - 1}`))?.status?.message ?? '').includes(
        'Why: the policies of this namespace need more',
      );
    await until('the last policy says that there is no room', isRefused, 300_000);

    for (const webhook of operator.webhooks()) {
      const host = webhook.status?.podIP ?? '';
      const ask = (containers: readonly unknown[], namespace = tenant.namespace) =>
        review(host, aReview({ namespace, object: { metadata: {}, spec: { containers } } }));
      // AdmissionReviews whose list of containers is a huge array of `0` or `{}`. Their results do
      // not matter.
      await Promise.allSettled(
        [0, {}].flatMap((value) =>
          [50_000, 1_300_000].map((count) => ask(Array(count).fill(value))),
        ),
      );
      // No policy selects this pod, so the webhook lists the tenant's policies.
      const answer = await ask([{ name: 'app' }]);
      if (answer === 'injection failed') await assertListTimedOut(webhook, tenant.namespace);
      else assert.match(answer, /"allowed":true/);
      assert.match(
        await ask([{ name: 'app' }], 'default'),
        /"allowed":true/,
        'the pods of other namespaces are not harmed',
      );
    }
  },
);

/**
 * The webhook answers "injection failed" for any exception. The test accepts that only if the log
 * shows that listing the policies timed out.
 */
async function assertListTimedOut(webhook: Pod, namespace: string): Promise<void> {
  const failures = () =>
    linesOf(webhook, 'webhook').filter(
      (line) => line.includes('"result":"failed"') && line.includes(`"namespace":"${namespace}"`),
    );
  await until('the webhook has logged its failure', () => failures().length > 0);
  for (const line of failures()) assert.match(line, /GET \S+\/reloadpolicies\S*: no answer within/);
}
