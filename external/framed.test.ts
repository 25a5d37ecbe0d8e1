import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { int, onEachMessage, text } from './framed.ts';
import { heldBytes } from '../test/support/held-bytes.ts';

function aReader() {
  const socket = new Socket();
  const messages: Buffer[] = [];
  onEachMessage(socket, (message) => messages.push(message), assert.ifError);
  return { messages, receive: (piece: Buffer) => socket.emit('data', piece) };
}

test('messages are the same, wherever the network cuts them', () => {
  const sent = ['one', '', 'a longer one', '4'];
  const all = Buffer.concat(sent.map(text));
  for (let size = 1; size <= all.length; size++) {
    const { messages, receive } = aReader();
    for (let at = 0; at < all.length; at += size) receive(all.subarray(at, at + size));
    assert.deepEqual(messages.map(String), sent);
  }
});

test('a message that comes byte by byte takes little more memory than its size', () => {
  const { messages, receive } = aReader();
  const before = heldBytes();
  receive(int(200_001));
  for (let sent = 0; sent < 200_000; sent++) receive(Buffer.alloc(1));
  const held = heldBytes() - before;
  receive(Buffer.alloc(1));
  assert.equal(messages[0]?.length, 200_001);
  assert.ok(held < 4_000_000, `${held} bytes`);
});
