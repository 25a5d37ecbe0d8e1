/** Kafka's Fetch request, with a limit on what its answer unpacks to. The library has no limit, and the heap limit of a thread does not count Buffers. */

import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import { compressionsAlgorithms, createAPI, fetchV4, Reader } from '@platformatic/kafka';

/** The limit for all compressed batches of one answer together. */
const MAX_UNPACKED_BYTES = 1024 * 1024;
/** LZ4 does not have to say its size, and grows at most 255 times. */
const MAX_LZ4_BYTES = 64 * 1024;

export class TooLargeToUnpack extends Error {}

/** As the library's `fetchV4.api`. Throws TooLargeToUnpack. */
export const boundedFetch = createAPI<fetchV4.FetchRequest, fetchV4.FetchResponse>(
  fetchV4.api.key,
  fetchV4.api.version,
  fetchV4.createRequest,
  // In one Buffer, so that the records are views of it and not copies.
  (id, key, version, reader) => withLimit(() => fetchV4.parseResponse(id, key, version, Reader.from(reader.buffer.buffer))),
  false,
  false,
);

/** Replaces the entries in the library's table of codecs while `parse` runs, which is synchronous. */
function withLimit<T>(parse: () => T): T {
  const [snappy, lz4] = [compressionsAlgorithms.snappy.decompressSync, compressionsAlgorithms.lz4.decompressSync];
  let bytesLeft = MAX_UNPACKED_BYTES;
  const codecs = {
    gzip: (data: Buffer) => gunzipSync(data, { maxOutputLength: bytesLeft }),
    zstd: (data: Buffer) => zstdDecompressSync(data, { maxOutputLength: bytesLeft }),
    snappy: (data: Buffer) => (snappySize(data) > bytesLeft ? null : snappy(data)),
    lz4: (data: Buffer) => (data.length > MAX_LZ4_BYTES ? null : lz4(data)),
  };
  const restore = Object.entries(codecs).map(([name, unpack]) => {
    const entry = compressionsAlgorithms[name as keyof typeof codecs];
    const { decompressSync } = entry;
    const bounded = (data: Buffer) => {
      const unpacked = unpack(data);
      if (unpacked === null || unpacked.length >= bytesLeft) throw new TooLargeToUnpack();
      bytesLeft -= unpacked.length;
      // Copied: a small result keeps a chunk of 16 KiB of zlib in memory.
      return Buffer.from(unpacked);
    };
    Object.assign(entry, { decompressSync: bounded });
    return () => Object.assign(entry, { decompressSync });
  });
  try {
    return parse();
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE' ? new TooLargeToUnpack() : error;
  } finally {
    for (const undo of restore) undo();
  }
}

const XERIAL_MAGIC = Buffer.from('\x82SNAPPY\0', 'latin1');

/** A block of Snappy begins with its unpacked size. Java's clients write a header of 16 bytes, and then blocks with their lengths. */
function snappySize(data: Buffer): number {
  const sizeAt = (offset: number) => Reader.from(data.subarray(offset)).readUnsignedVarInt() >>> 0;
  if (!data.subarray(0, XERIAL_MAGIC.length).equals(XERIAL_MAGIC)) return sizeAt(0);
  let size = 0;
  for (let offset = 16; offset < data.length; offset += 4 + data.readUInt32BE(offset)) size += sizeAt(offset + 4);
  return size;
}
