/**
 * vLLM has no build for this project's tests: this is a stand-in of its documented requests for
 * LoRA adapters.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SERVERS } from './index.ts';
import type { Call, Connection } from './server.ts';

test('an adapter is loaded from its uri, asked by its own name, and unloaded', async () => {
  const sent: Call[] = [];
  const adapters = new Map([['base', '']]);
  const send = async (call: Call) => {
    sent.push(call);
    const { lora_name = '', lora_path = '' } = (call.body ?? {}) as {
      lora_name?: string;
      lora_path?: string;
    };
    if (call.path === '/v1/load_lora_adapter') adapters.set(lora_name, lora_path);
    if (call.path === '/v1/unload_lora_adapter') adapters.delete(lora_name);
    return { object: 'list', data: [...adapters.keys()].map((id) => ({ id, object: 'model' })) };
  };
  const { state, load, infer, unload } = SERVERS.vLLM;
  const model = { name: 'sql', version: '2', uri: '/adapters/sql-2', files: [], memory: null };
  const connection: Connection = {
    send,
    grpc: async () => {},
    pause: async () => {},
    quote: () => null,
    known: [],
    steps: null,
  };
  assert.deepEqual(await state(model, connection), { loaded: [], serving: null, swap: 'none' });
  await load('sql-2', model, connection);
  assert.equal(adapters.get('sql-2'), '/adapters/sql-2');
  assert.deepEqual(await state(model, connection), {
    loaded: ['sql-2'],
    serving: null,
    swap: 'none',
  });
  const { path, body } = infer(
    'sql-2',
    '{"messages":[{"role":"user","content":"hi"}]}',
    connection,
  );
  assert.deepEqual(
    [path, body],
    ['/v1/chat/completions', { messages: [{ role: 'user', content: 'hi' }], model: 'sql-2' }],
  );
  assert.equal(infer('sql-2', '{"prompt":"hi"}', connection).path, '/v1/completions');
  await unload('sql-2', model, connection);
  assert.deepEqual([...adapters.keys()], ['base']);
  assert.throws(() => load('sql-3', { ...model, uri: null }, connection), /uri is missing/);
});
