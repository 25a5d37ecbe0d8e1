import type { Socket } from 'node:net';
import { NO_ROOM } from './room.ts';

/** Of one message. */
export const MOST_BYTES = 2 * 1024 * 1024;

/**
 * ZooKeeper and Kafka write the length of each message before it, in four bytes. RabbitMQ writes more before them, and an end behind the message. What `take` throws ends the
 * connection. `fail` is called once or more. `fits` is asked with the size of the buffer, whenever it changes.
 */
export function onEachMessage(
  socket: Socket,
  take: (message: Buffer, head: Buffer) => void,
  fail: (error: Error) => void,
  { head = 4, end = 0, most = MOST_BYTES, fits = (_bytes: number): boolean => true } = {},
): void {
  // One buffer, and no list of pieces: a server may send a message byte by byte, and each piece takes some 200 bytes.
  let buffer = Buffer.alloc(0);
  let filled = 0;
  socket.on('error', fail);
  socket.on('close', () => fail(new Error('the server ended the connection')));
  socket.on('data', (piece: Buffer) => {
    if (filled + piece.length > buffer.length) buffer = Buffer.concat([buffer.subarray(0, filled)], 2 * filled + piece.length);
    if (!fits(buffer.length + buffer.byteOffset)) return void socket.destroy(new Error(NO_ROOM));
    filled += piece.copy(buffer, filled);
    while (filled >= head) {
      const length = buffer.readUInt32BE(head - 4);
      if (length > most) return void socket.destroy(new RangeError(`a message of ${length} bytes`));
      const size = head + length + end;
      if (filled < size) return;
      try {
        take(buffer.subarray(head, head + length), buffer.subarray(0, head));
      } catch (error) {
        return void socket.destroy(error as Error);
      }
      filled -= size;
      buffer = filled === 0 ? Buffer.alloc(0) : buffer.subarray(size);
      if (filled === 0) fits(0);
    }
  });
}

export function framed(parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([int(body.length), body]);
}

export function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

export function long(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}

/** With its length before it. */
export function text(value: string | Buffer): Buffer {
  const bytes = Buffer.from(value as string);
  return Buffer.concat([int(bytes.length), bytes]);
}
