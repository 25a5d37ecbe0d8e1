import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasInlineConfig } from './pod-spec.ts';
import { digestContainers } from './template-digests.ts';

const specWith = (fields: object) => ({ containers: [{ name: 'app', image: 'app:1', ...fields }] });

for (const field of ['command', 'args'])
  test(`a flag in ${field} is inline config`, () => {
    const withFlag = (flag: string) => specWith({ [field]: ['app', flag] });
    const before = digestContainers(undefined, withFlag('--backend=a'));
    const after = digestContainers(undefined, withFlag('--backend=b'));
    assert.notEqual(after.inlineConfig, before.inlineConfig);
    assert.equal(after.images, before.images);
    assert.ok(hasInlineConfig(withFlag('--backend=a')));
  });

test('a command that only names the program is no config', () => {
  assert.equal(hasInlineConfig(specWith({ command: ['app'] })), false);
});
