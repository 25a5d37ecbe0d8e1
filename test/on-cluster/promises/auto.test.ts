/** I33 with the annotation `Auto` alone. test/third-party/programs/auto.test.ts has all rows. */

import assert from 'node:assert/strict';
import { FIRST, openAutoShop, sayValues } from '../../support/auto-shop.ts';
import { story } from '../../support/story.ts';

story('a watched file replaces one pod, and so does a typo in it (I33)', async (stage) => {
  const shop = await openAutoShop(stage);
  const running = [sayValues({ ...FIRST, settings: 's2' })];
  assert.deepEqual(await shop.edit({ settings: 's2' }), { exitCode: 0, replaced: 1, running });
  assert.deepEqual(await shop.edit({ settings: 'bad' }), { exitCode: 1, replaced: 1, running });
});

story('a password that the app reads once replaces all pods (I33)', async (stage) => {
  const shop = await openAutoShop(stage);
  const edit = { settings: 's2', password: 'w2' };
  const running = [sayValues({ ...FIRST, ...edit })];
  assert.deepEqual(await shop.edit(edit), { exitCode: 0, replaced: 3, running });
  assert.deepEqual(shop.status().memory?.progress?.arrivals?.keys, [
    { file: 'secrets/db/password', way: 'Unread' },
  ]);
});
