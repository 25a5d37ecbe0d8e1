import assert from 'node:assert/strict';
import { aReview } from '../../../lib/inject/testing/a-review.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aDeployment, review } from './pods.ts';

/** 450 AdmissionReviews of 3 MB exceed the memory of both webhook replicas together. */
const REVIEWS = 450;
const ANNOTATION_LENGTH = 3_000_000;

/** Only pods that a controller would recreate get a slot. */
const OF_REPLICA_SET = {
  generateName: 'web-5d9c7b-',
  labels: { app: 'web', 'pod-template-hash': '5d9c7b' },
  ownerReferences: [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d9c7b', uid: 'a', controller: true },
  ],
};

attack(
  'a client with a leaked path sends reviews of fake pods with 3 MB slot annotations: the webhook retains none of them, and is not killed',
  async ({ tenant, operator }) => {
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', { handle: { restart: {} } }),
    );
    await until(
      'the source is adopted',
      async () => (await tenant.policy('web'))?.status?.stableRevision !== undefined,
      60_000,
    );
    const addresses = operator.webhooks().flatMap(({ status }) => status?.podIP ?? []);
    const { spec } = aDeployment('web') as {
      readonly spec: { readonly template: { readonly metadata: object; readonly spec: object } };
    };
    let asked = 0;
    let pinned = 0;
    const ask = async () => {
      while (asked < REVIEWS) {
        const host = addresses[asked++ % addresses.length] ?? '';
        const annotations = { 'fleetreload.dev/slot': `${asked}${'x'.repeat(ANNOTATION_LENGTH)}` };
        const object = {
          ...spec.template,
          metadata: { ...spec.template.metadata, ...OF_REPLICA_SET, annotations },
        };
        const answer = await review(host, aReview({ namespace: tenant.namespace, object })).catch(
          () => '',
        );
        if (answer.includes('"patch"')) pinned++;
      }
    };
    await Promise.all(Array.from({ length: 4 }, ask));
    // This shows that the reviews reached the code for slots. Retaining them would have exhausted
    // the webhook's memory, and `attack` fails if a webhook has restarted.
    assert.ok(pinned > REVIEWS / 2, `${pinned} were answered with a slot`);
  },
);
