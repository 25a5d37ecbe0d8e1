import type { Socket } from 'node:net';

/** Of one message. */
export const MAX_BYTES = 2 * 1024 * 1024;

const HEAD_BYTES = 4;

/** ZooKeeper writes the length of each message before it. What `take` throws ends the connection. `fail` is called once or more. */
export function onEachMessage(socket: Socket, take: (message: Buffer) => void, fail: (error: Error) => void): void {
  // One buffer, and no list of pieces: a server may send a message byte by byte, and each piece takes some 200 bytes.
  let buffer = Buffer.alloc(0);
  let filled = 0;
  socket.on('error', fail);
  socket.on('close', () => fail(new Error('the server ended the connection')));
  socket.on('data', (piece: Buffer) => {
    if (filled + piece.length > buffer.length) buffer = Buffer.concat([buffer.subarray(0, filled)], 2 * filled + piece.length);
    filled += piece.copy(buffer, filled);
    while (filled >= HEAD_BYTES) {
      const length = buffer.readUInt32BE();
      if (length > MAX_BYTES) return void socket.destroy(new RangeError(`a message of ${length} bytes`));
      const size = HEAD_BYTES + length;
      if (filled < size) return;
      try {
        take(buffer.subarray(HEAD_BYTES, size));
      } catch (error) {
        return void socket.destroy(error as Error);
      }
      filled -= size;
      buffer = filled === 0 ? Buffer.alloc(0) : buffer.subarray(size);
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
