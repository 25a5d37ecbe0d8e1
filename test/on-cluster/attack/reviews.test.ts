import assert from 'node:assert/strict';
import { aReview } from '../../../lib/inject/testing/a-review.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod, injects, review } from './pods.ts';

const ATTACKER_TEXT = 'call-0800-hackers';

attack(
  'a client with a leaked path sends reviews of fake pods in many namespaces: no Event quotes them, and pods still get their sidecar',
  async ({ tenant, operator }) => {
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
    const { spec } = aTargetPod('web') as {
      readonly spec: { readonly containers: readonly object[] };
    };
    const containers = spec.containers.map((each) => ({
      ...each,
      name: ATTACKER_TEXT,
      env: [variable],
    }));
    const object = {
      metadata: { name: ATTACKER_TEXT, labels: { app: 'web' } },
      spec: { ...spec, containers },
    };
    const addresses = operator.webhooks().flatMap(({ status }) => status?.podIP ?? []);
    const ask = (host: string, namespace: string) => review(host, aReview({ namespace, object }));
    for (const host of addresses)
      assert.match(
        await ask(host, tenant.namespace),
        new RegExp(ATTACKER_TEXT),
        'the pod is refused, by that name',
      );
    await Promise.all(
      Array.from({ length: 500 }, (_, i) =>
        ask(addresses[i % 2] ?? '', `made-up-${i}`).catch(() => ''),
      ),
    );
    assert.ok(await injects(tenant, aTargetPod('web')));
    // Once a real pod has its Event, any Events for the fake pods would exist too.
    await tenant.apply({
      ...aTargetPod('web'),
      metadata: { name: 'odd', labels: { app: 'web' } },
      spec: withSourceVariable(spec),
    });
    const events = () =>
      tenant.kubectl([
        'get',
        'events',
        '-o',
        'jsonpath={.items[?(@.reason=="InjectionRefused")].message}',
      ]);
    await until(
      'the Event of a pod that there is',
      async () => (await events()).startsWith('pod odd runs without the sidecar'),
      60_000,
    );
    assert.ok(!(await events()).includes(ATTACKER_TEXT));
  },
);

const variable = { name: 'A', valueFrom: { configMapKeyRef: { name: 'web-config', key: 'a' } } };

/** The webhook refuses to inject a pod that reads the source through a variable. */
function withSourceVariable(spec: { readonly containers: readonly object[] }): object {
  return { ...spec, containers: spec.containers.map((each) => ({ ...each, env: [variable] })) };
}
