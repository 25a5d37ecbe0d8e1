/** I33 across a change of leader. The leader dies in the first wave of each edit. */

import assert from 'node:assert/strict';
import { FIRST, openAutoShop, sayValues, type Values } from '../../support/auto-shop.ts';
import { story } from '../../support/story.ts';

story('a new leader goes on with a reload, a restart and a rollback of Auto', async (stage) => {
  const { operator } = stage;
  const shop = await openAutoShop(stage);
  const killLeader = async (rollout: number | undefined) => {
    await shop.wait('the first wave is open', () => {
      const status = shop.status();
      return status.rollout !== rollout && status.wave === 1;
    });
    const identity = operator.identity();
    operator.killLeader();
    await operator.otherLeads(identity);
    await operator.settle();
  };
  const edit = async (change: Partial<Values>) => {
    const [result] = await Promise.all([shop.edit(change), killLeader(shop.status().rollout)]);
    return result;
  };

  const reloaded = [sayValues({ ...FIRST, settings: 's2' })];
  assert.deepEqual(await edit({ settings: 's2' }), { exitCode: 0, replaced: 1, running: reloaded });
  const running = [sayValues({ ...FIRST, settings: 's2', port: 'p2' })];
  assert.deepEqual(await edit({ port: 'p2' }), { exitCode: 0, replaced: 3, running });
  assert.deepEqual(await edit({ settings: 'bad' }), { exitCode: 1, replaced: 1, running });
});
