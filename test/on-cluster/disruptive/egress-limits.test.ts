/** An entry of `egress.allow` can name a port and namespaces. */

import assert from 'node:assert/strict';
import { appConfig } from '../../support/app-fleet.ts';
import { createFleet } from '../../support/fleet.ts';
import { GATED_FLEET, gated } from '../../support/gated-fleet.ts';
import { createListener } from '../../support/listener.ts';
import { machine } from '../../support/machine.ts';
import { applyOperator, PATIENT_VALUES } from '../../support/operator.ts';
import { story } from '../../support/story.ts';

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
    const fleet = await createFleet(namespace, GATED_FLEET, cluster, operator);

    await gated(fleet, { metrics: [aGate(theirs.url('/errors'))] });
    await fleet.edit(appConfig('v2'));
    const { rollout = 0 } = await fleet.until(
      'the gate is refused',
      ({ phase, gates }) => phase === 'Paused' && /egress.allow/.test(gates?.[0]?.message ?? ''),
    );

    await gated(fleet, { metrics: [aGate(ours.url('/errors'))] });
    assert.equal((await fleet.ended(rollout)).status?.outcome, 'Succeeded');
    assert.notDeepEqual(ours.received('/errors'), []);
    assert.deepEqual(theirs.received('/errors'), []);
  },
  { values: PATIENT_VALUES },
);

function aGate(url: string) {
  return { name: 'shared', json: { url, jsonPath: '$.errors' }, max: '0', interval: '1s' };
}
