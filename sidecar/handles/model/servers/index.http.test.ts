/**
 * A model server whose requests are defined in the policy.
 *
 * `precheck` prepares a version and returns `seen` if it passes. `fire` switches clients to it, and
 * `keep` is the upkeep that runs the given number of ms later. `pointer` adds fields to model.json.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdClock } from '../../../../test/support/held-clock.ts';
import { listening } from '../../../testing/listening.ts';
import { appAt } from '../../../testing/model-app.ts';
import { fillPlaceholders } from './index.ts';

const STEPS = {
  ready: { path: '/{{name}}/{{version}}' },
  load: { path: '/load', body: '{"model":"{{name}}","version":"{{version}}","from":"{{uri}}"}' },
  swap: { method: 'PUT', path: '/{{name}}/current/{{version}}' },
  unload: { method: 'DELETE', path: '/{{name}}/{{version}}' },
  infer: { path: '/{{name}}/{{version}}/predict' },
};

/** A version becomes ready on the second poll. Version 3 gives different predictions. */
function aServer() {
  const versions = new Map<string, number>();
  const asked: string[] = [];
  let current = '';
  const answer = (method: string, path: string, body: string): readonly [number, unknown?] => {
    const [, , version = '', last = ''] = path.split('/');
    if (method !== 'GET') asked.push(`${method} ${path}`);
    if (path === '/load') {
      const { version: wanted, from } = JSON.parse(body) as {
        readonly version: string;
        readonly from: string;
      };
      assert.equal(from, 'https://models/"fraud"');
      if (wanted === '9') return [500, { error: 'no such version' }];
      versions.set(wanted, 0);
    } else if (version === 'current') current = last;
    else if (method === 'DELETE') versions.delete(version);
    else if (last === 'predict') return [200, { score: version === '3' ? 3 : 1 }];
    else {
      const times = versions.get(version);
      if (times === undefined) return [404];
      versions.set(version, times + 1);
      return [times < 1 ? 503 : 200];
    }
    return [202];
  };
  return { answer, asked: () => asked.splice(0), current: () => current, versions };
}

test('each step sends the request that the policy defines', async (t) => {
  const server = aServer();
  const port = await listening(t, server.answer);
  // The unload after a refusal has a short timeout of its own.
  const { now } = holdClock(t);
  const app = appAt(
    port,
    { server: 'HTTP', steps: STEPS, tolerance: '0' },
    { now, pointer: { uri: 'https://models/"fraud"' } },
  );
  assert.deepEqual(await app.precheck('1'), { kind: 'seen', before: null });
  assert.deepEqual(server.asked(), ['POST /load', 'POST /fraud/1/predict']);
  await app.fire('1');
  assert.deepEqual([server.asked(), server.current()], [['PUT /fraud/current/1'], '1']);

  assert.deepEqual(await app.precheck('2'), { kind: 'seen', before: null });
  assert.equal(server.current(), '1', 'clients are answered by the old one');
  await app.fire('2');
  server.asked();
  assert.equal(await app.keep('2', 1_000), null);
  assert.equal(await app.keep('2', 60_000), 'unloaded fraud-1');
  assert.deepEqual([server.asked(), [...server.versions.keys()]], [['DELETE /fraud/1'], ['2']]);

  const refused = await app.precheck('3');
  assert.match(
    refused.kind === 'failed' ? refused.message : '',
    /^fraud-2 is still serving: compare fraud-3: .*score is 3 in place of 1/,
  );
  const unknown = await app.precheck('9');
  assert.match(
    unknown.kind === 'failed' ? unknown.message : '',
    /^fraud-2 is still serving: load fraud-9: .*\/load answered 500: .*no such version/,
  );

  server.versions.clear();
  assert.equal(await app.keep('2', 60_000), 'serves fraud-2', 'it has started again');
});

test('values from model.json are escaped in paths and bodies', () => {
  const model = { name: 'fraud', version: '2', uri: '"}/../?x=1', files: [], memory: null };
  const { path, body } = fillPlaceholders(
    { method: 'POST', path: '/load/{{uri}}', body: '{"from":"{{uri}}"}' },
    model,
  );
  assert.equal(path, '/load/%22%7D%2F..%2F%3Fx%3D1');
  assert.deepEqual(JSON.parse(typeof body === 'string' ? body : ''), { from: '"}/../?x=1' });
});
