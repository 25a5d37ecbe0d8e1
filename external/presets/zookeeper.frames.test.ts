/** A ZooKeeper message starts with its length in four bytes. `text` encodes a string that way. */

import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { onEachMessage, text } from './zookeeper.ts';

function aReader() {
  const socket = new Socket();
  const messages: Buffer[] = [];
  onEachMessage(socket, (message) => messages.push(message), assert.ifError);
  return { messages, receive: (piece: Buffer) => socket.emit('data', piece) };
}

test('messages are reassembled correctly for every chunk size', () => {
  const sent = ['one', '', 'a longer one', '4'];
  const all = Buffer.concat(sent.map(text));
  for (let size = 1; size <= all.length; size++) {
    const { messages, receive } = aReader();
    for (let at = 0; at < all.length; at += size) receive(all.subarray(at, at + size));
    assert.deepEqual(messages.map(String), sent);
  }
});
