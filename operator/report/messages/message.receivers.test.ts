/**
 * Tests the configuration of receivers, such as a Slack channel, that get messages about rollouts.
 * Each receiver's URL and signing key come from a mounted Secret.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Problem } from '../../../lib/text/problem.ts';
import { parseMessages, readAddress } from './message.ts';

const team = { name: 'team', kind: 'Slack' };
for (const [receivers, expected] of [
  [[{ ...team, kind: 'Pigeon' }], /^receivers.0.kind: /],
  [[team, team], /two receivers are named team/],
  [[{ ...team, template: '{{polcy}}' }], /team: no message has \{\{polcy\}\}/],
  [[{ ...team, name: '../etc' }], /^receivers.0.name: /],
] as const)
  test(`${JSON.stringify(receivers)} is refused`, () =>
    assert.throws(() => parseMessages(JSON.stringify({ receivers })), { message: expected }));

test('an empty option means no receivers, and invalid JSON is rejected', () => {
  assert.deepEqual(parseMessages(''), { cluster: '', receivers: [] });
  assert.throws(() => parseMessages('{'), { message: 'is not valid JSON' });
  assert.throws(() => parseMessages('{\u00a0}'), /is not valid JSON: replace the no-break space/);
});

test('an address is read from the mounted Secret and never appears in an error', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'messages-'));
  t.after(() => rmSync(folder, { recursive: true }));
  assert.match(errorMessage(await readAddress(team, folder)), /its Secret does not exist/);
  mkdirSync(join(folder, 'team'));
  writeFileSync(join(folder, 'team/url'), 'hooks.example/hunter2\n');
  assert.match(
    errorMessage(await readAddress(team, folder)),
    /is not an http:\/\/ or https:\/\/ address$/,
  );
  writeFileSync(join(folder, 'team/url'), 'https://hooks.example/hunter2\n');
  const brokerReceiver = { ...team, relay: 'http://relay/team' };
  assert.match(
    errorMessage(await readAddress(brokerReceiver, folder)),
    /messages to a broker must be signed$/,
  );
  writeFileSync(join(folder, 'team/key'), 'k\n');
  assert.deepEqual(await readAddress(team, folder), {
    url: new URL('https://hooks.example/hunter2'),
    key: 'k',
    ca: null,
  });
  assert.deepEqual(await readAddress(brokerReceiver, folder), {
    url: new URL(brokerReceiver.relay),
    key: 'k',
    ca: null,
  });
});

function errorMessage(read: object): string {
  return read instanceof Problem ? read.message : 'nothing is wrong';
}
