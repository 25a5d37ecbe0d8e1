import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createWeighing } from './json-weight.ts';

test('JSON inside of a string weighs as much as its length, wherever the text is cut into pieces', () => {
  const json = Buffer.from(JSON.stringify(JSON.stringify({ '1': ['"', '\\', {}] })));
  for (let at = 0; at <= json.length; at++) {
    const weigh = createWeighing();
    weigh(json.subarray(0, at));
    assert.equal(weigh(json.subarray(at)), json.length);
  }
});
