import assert from 'node:assert/strict';
import { Agent, request } from 'undici';
import { BOUND_LABEL, SET_ANNOTATIONS } from '../../../lib/workloads/replica-sets.ts';
import { CONFIGURATION } from '../../support/injected-pods.ts';
import { kubectl } from '../../support/kubectl.ts';
import { all, createReleasedWorkload, ORDERS } from '../../support/released-workload.ts';
import { story } from '../../support/story.ts';

const SENDERS = 8;
/** Together, the senders go well beyond the burst that the leader allows one namespace. */
const REVIEWS_PER_SENDER = 1_000;

story(
  'somebody without a token floods the webhook with reviews of a new ReplicaSet: a refused template stays refused',
  async ({ namespace, cluster, operator, t }) => {
    const testApp = await createReleasedWorkload('restart', namespace, { policy: ORDERS }, cluster);
    await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
    await testApp.isRefused(...all(2, 'v1 1'));
    const started = testApp.started();
    const unbounded = new Set<string>();
    await cluster.follow(`/apis/apps/v1/namespaces/${namespace}/replicasets`, ({ metadata }) => {
      if (metadata.labels?.[BOUND_LABEL] === undefined) unbounded.add(metadata.name);
    });

    const object = {
      metadata: {
        name: 'made-up',
        annotations: { [SET_ANNOTATIONS.revision]: '99' },
        ownerReferences: [{ kind: 'Deployment', name: 'web', controller: true }],
      },
      spec: { replicas: 1, template: { metadata: { labels: { app: 'web' } } } },
    };
    const body = JSON.stringify({
      request: { uid: '1', namespace, resource: { resource: 'replicasets' }, object },
    });
    const dispatcher = new Agent({ connect: { rejectUnauthorized: false } });
    t.after(() => dispatcher.close());
    // The attacker knows the secret path.
    const entry = '.webhooks[?(@.name=="hold.webhook.fleetreload.dev")]';
    const output = `jsonpath={${entry}.clientConfig.service.path}`;
    const path = await kubectl(['get', CONFIGURATION, 'fleet-reload', '-o', output]);
    const url = `https://${operator.webhooks()[0]?.status?.podIP}:9443${path}`;
    let bounded = 0;
    const send = async () => {
      for (let i = 0; i < REVIEWS_PER_SENDER; i++) {
        const response = await request(url, { method: 'POST', body, dispatcher });
        const [, patch = ''] = /"patch":"(.*?)"/.exec(await response.body.text()) ?? [];
        if (atob(patch).includes('candidate.0')) bounded++;
      }
    };
    await Promise.all(Array.from({ length: SENDERS }, send));
    t.diagnostic(`${bounded} forged ReplicaSets were answered with a bound`);
    assert.ok(bounded > 0, 'no review reached the policy');
    assert.deepEqual([[...unbounded], testApp.started()], [[], started]);
  },
);
