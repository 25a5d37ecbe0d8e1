/**
 * The main job, on a control plane that needs no root. The pods are local processes: see
 * hack/local.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Facts } from '../../../hack/demo/acts.ts';
import { LOCAL_ACTS, type LocalShop, startShop } from '../../../hack/local/shop.ts';
import { createWorkspace } from '../../../hack/local/workspace.ts';

const workspace = createWorkspace();
let shop: LocalShop;

before(async () => {
  shop = await startShop(workspace);
});
after(() => workspace.close());

test('a good edit reaches one pod, then three, then all ten, and no request fails', async () => {
  await assertPromises('v2');
});

test('an edit that fails readiness reaches only the canary, and is rolled back', async () => {
  const { answers, message } = await assertPromises('v4');
  assert.deepEqual(
    answers.map(({ msg }) => msg),
    ['pod applied'],
  );
  assert.match(message, /failed its readiness probe/);
});

async function assertPromises(version: string): Promise<Facts> {
  const act = LOCAL_ACTS.find((it) => it.version === version);
  assert.ok(act);
  const facts = await shop.perform(act);
  for (const [claim, isKept] of Object.entries(act.promises(facts)))
    assert.ok(isKept, `Broken: ${claim}. The status says: ${facts.message}`);
  assert.ok(facts.requests > 0);
  return facts;
}
