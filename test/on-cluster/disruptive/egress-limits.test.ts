/** An entry of `egress.allow` can name a port and namespaces. */

import assert from 'node:assert/strict';
import { GATED_KIND, gated } from '../../support/gated-kind.ts';
import { createListener } from '../../support/listener.ts';
import { machine } from '../../support/machine.ts';
import { appConfig } from '../../support/node-kind.ts';
import { applyOperator, PATIENT_VALUES } from '../../support/operator.ts';
import { story } from '../../support/story.ts';
import { createTestApp } from '../../support/test-app.ts';

story(
  'a gate reaches a listed server only on the port that is listed for its namespace',
  async ({ namespace, cluster, operator, t }) => {
    const [ours, theirs] = await Promise.all([
      createListener('{"errors":0}'),
      createListener('{"errors":0}'),
    ]);
    t.after(ours.close);
    t.after(theirs.close);
    const anEntry = (url: string, tenant: string) => ({
      host: machine(),
      port: Number(new URL(url).port),
      namespaces: [tenant],
    });
    await applyOperator(PATIENT_VALUES, {
      'egress.allow': [anEntry(ours.url('/'), namespace), anEntry(theirs.url('/'), 'bank')],
    });
    const testApp = await createTestApp(namespace, GATED_KIND, cluster, operator);

    await gated(testApp, { metrics: [aGate(theirs.url('/errors'))] });
    await testApp.edit(appConfig('v2'));
    const { rollout = 0 } = await testApp.until(
      'the gate is refused',
      ({ phase, gates }) => phase === 'Paused' && /egress.allow/.test(gates?.[0]?.message ?? ''),
    );

    await gated(testApp, { metrics: [aGate(ours.url('/errors'))] });
    assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
    assert.notDeepEqual(ours.received('/errors'), []);
    assert.deepEqual(theirs.received('/errors'), []);
  },
  { values: PATIENT_VALUES },
);

function aGate(url: string) {
  return { name: 'shared', json: { url, jsonPath: '$.errors' }, max: '0', interval: '1s' };
}
