import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { heldBytes } from '../../test/support/held-bytes.ts';
import { int, onEachMessage } from './zookeeper.ts';

test('a message that comes byte by byte takes little more memory than its size', () => {
  const socket = new Socket();
  const messages: Buffer[] = [];
  onEachMessage(socket, (message) => messages.push(message), assert.ifError);
  const receive = (piece: Buffer) => socket.emit('data', piece);
  const before = heldBytes();
  // Announce the length, and withhold the last byte until the memory has been measured.
  receive(int(200_001));
  for (let sent = 0; sent < 200_000; sent++) receive(Buffer.alloc(1));
  const held = heldBytes() - before;
  receive(Buffer.alloc(1));
  assert.equal(messages[0]?.length, 200_001);
  assert.ok(held < 4_000_000, `${held} bytes`);
});
