import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sayHowToGetAuto } from './delivery.ts';

test('Auto is not advised for pods that hold state', () => {
  for (const isGenerated of [true, false]) {
    const setup = { isGenerated, isAuto: false };
    assert.match(sayHowToGetAuto({ ...setup, harm: undefined }) ?? '', /auto/i);
    assert.equal(sayHowToGetAuto({ ...setup, harm: 'HoldsState' }), null);
  }
});
