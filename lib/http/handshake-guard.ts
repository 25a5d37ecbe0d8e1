/**
 * Checks the certificates of a tenant's server before OpenSSL reads them. A certificate of 415
 * bytes can take 0.6 s to read, and one handshake can have 240 of them. Node has no hook that runs
 * early enough, and `rejectUnauthorized` makes no difference.
 *
 * So this file sits between TCP and TLS, and reads each record first, until the certificates have
 * passed. It changes no byte and grants no trust: OpenSSL still verifies everything.
 */

import { type CipherGCMTypes, constants, createDecipheriv, createHmac } from 'node:crypto';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { DEFAULT_CIPHERS, type TLSSocket } from 'node:tls';
import { findChainFault } from '../pki/tenant-pem.ts';

/**
 * Each guarded connection needs these options. With DHE, the server chooses a prime of up to 10,000
 * bits. A renegotiation would bring certificates that the guard does not see.
 */
export const GUARDED_TLS = {
  ciphers: `${DEFAULT_CIPHERS}:!kDHE`,
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
} as const;

/** What a server may send up to the end of its certificates. Usual servers send 3 to 8 KiB. */
const MAX_HANDSHAKE_KIB = 48;

const MAX_KIB_WITHOUT_DATA = 128;
/** A record with one byte of data has up to 69 bytes. */
const MAX_BYTES_PER_DATA_BYTE = 70;
/** A piece that is full of tickets takes OpenSSL a few milliseconds. */
const PIECE_BYTES = 4096;

const HEADER_BYTES = 5;
const AUTH_TAG_BYTES = 16;
const RECORD = { changeCipher: 20, alert: 21, handshake: 22, encrypted: 23 };
const MESSAGE = { serverHello: 2, extensions: 8, certificate: 11, certificateRequest: 13 };

type Suite = { readonly cipher: string; readonly hash: string; readonly keyBytes: number };

/** The cipher suites of TLS 1.3, which encrypts the certificates. TLS 1.2 does not. */
const SUITES: Readonly<Record<number, Suite>> = {
  4865: { cipher: 'aes-128-gcm', hash: 'sha256', keyBytes: 16 },
  4866: { cipher: 'aes-256-gcm', hash: 'sha384', keyBytes: 32 },
  4867: { cipher: 'chacha20-poly1305', hash: 'sha256', keyBytes: 32 },
};

/**
 * Starts TLS on `tcp`. `startTls` must use the given stream as its `socket`, with
 * {@link GUARDED_TLS}, and must not resume a session. A refusal is an error of the returned socket.
 */
export function guardHandshake(tcp: Socket, startTls: (socket: Duplex) => TLSSocket): TLSSocket {
  const secret = Promise.withResolvers<Buffer>();
  const chunks = readChecked(tcp, secret.promise);
  const isFlooding = createFloodCheck();
  const tls: TLSSocket = startTls(
    new Duplex({
      allowHalfOpen: false,
      read() {
        chunks.next().then(
          ({ done, value }) => {
            if (!done && isFlooding(value.length, tls.bytesRead))
              return void tls.destroy(new Error('the server sends TLS messages without data'));
            // Each piece gets its own turn of the event loop.
            setImmediate(() => this.push(done ? null : value));
          },
          (error: Error) => tls.destroy(error),
        );
      },
      write: (chunk: Buffer, _, done) => void tcp.write(chunk, done),
      final: (done) => void tcp.end(() => done()),
    }),
  );
  // Node asks for the whole chain, and follows a cycle of issuers in the CA bundle for ever.
  Object.assign(tls, { getPeerCertificate: tls.getPeerCertificate.bind(tls, false) });
  tls.on('keylog', (line) => {
    const [label, _random, value = ''] = line.toString().trim().split(' ');
    if (label === 'SERVER_HANDSHAKE_TRAFFIC_SECRET') secret.resolve(Buffer.from(value, 'hex'));
  });
  // A client's handshake has small writes in a row, which Nagle's algorithm would delay.
  tcp.setNoDelay();
  tcp.on('error', (error) => tls.destroy(error));
  tls.once('close', () => tcp.destroy());
  return tls;
}

/**
 * Session tickets and key updates cost CPU, and no limit on the answer's size counts them. The
 * returned function takes the size of each piece, and the bytes of data that were read so far.
 */
function createFloodCheck(): (pieceBytes: number, dataBytes: number) => boolean {
  let [excess, dataBefore] = [0, 0];
  return (pieceBytes, dataBytes) => {
    excess = Math.max(0, excess - MAX_BYTES_PER_DATA_BYTE * (dataBytes - dataBefore)) + pieceBytes;
    dataBefore = dataBytes;
    return excess > MAX_KIB_WITHOUT_DATA * 1024;
  };
}

/** Yields what the server sends: first record by record, each after its check, and then freely. */
async function* readChecked(tcp: Socket, secret: Promise<Buffer>): AsyncGenerator<Buffer, void> {
  const readRecord = createHandshakeReader(secret);
  let unread: Buffer = Buffer.alloc(0);
  let bytes = 0;
  let hasPassed = false;
  for await (const chunk of tcp as AsyncIterable<Buffer>) {
    unread = Buffer.concat([unread, chunk]);
    while (!hasPassed && unread.length >= HEADER_BYTES) {
      if (!Object.values(RECORD).includes(unread.readUInt8()))
        throw new Error('the server does not speak TLS');
      const size = HEADER_BYTES + unread.readUInt16BE(3);
      if (bytes + size > MAX_HANDSHAKE_KIB * 1024)
        throw new Error(`the server's TLS handshake has more than ${MAX_HANDSHAKE_KIB} KiB`);
      if (unread.length < size) break;
      const record = unread.subarray(0, size);
      unread = unread.subarray(size);
      bytes += size;
      hasPassed = await readRecord(record);
      yield record;
    }
    for (; hasPassed && unread.length > 0; unread = unread.subarray(PIECE_BYTES))
      yield unread.subarray(0, PIECE_BYTES);
  }
}

/**
 * Returns a function that takes each record, and says whether the certificates have passed. It
 * throws for whatever it does not understand, because OpenSSL might understand it.
 */
function createHandshakeReader(secret: Promise<Buffer>): (record: Buffer) => Promise<boolean> {
  let suite: Suite | undefined;
  let sequence = 0;
  /** A message can span records, and a record can have several messages. */
  let unread: Buffer = Buffer.alloc(0);

  return async (record) => {
    const isEncrypted = record[0] === RECORD.encrypted;
    const { type, content } =
      isEncrypted && suite !== undefined
        ? decrypt(record, suite, await secret, sequence++)
        : { type: record[0], content: record.subarray(HEADER_BYTES) };
    if (type === RECORD.alert || type === RECORD.changeCipher) return false;
    if (type !== RECORD.handshake) throw malformed();

    unread = Buffer.concat([unread, content]);
    while (unread.length >= 4 && unread.length >= 4 + unread.readUIntBE(1, 3)) {
      const message = unread.readUInt8();
      const [body, rest] = splitField(unread.subarray(1), 3);
      unread = rest;
      if (!Object.values(MESSAGE).includes(message)) throw malformed();
      if (message === MESSAGE.serverHello) suite = readSuite(body);
      if (message !== MESSAGE.certificate) continue;
      // In TLS 1.3, plain certificates could be a decoy for encrypted ones.
      if (suite !== undefined && !isEncrypted) throw malformed();
      const fault = findChainFault(readChain(body, isEncrypted));
      if (fault !== null) throw new Error(`the server's chain ${fault}`);
      return true;
    }
    return false;
  };
}

/** Undefined for TLS 1.2. */
function readSuite(serverHello: Buffer): Suite | undefined {
  // The version and the random number have 34 bytes. The session id follows.
  const [_sessionId, rest] = splitField(serverHello.subarray(34), 1);
  if (rest.length < 2) throw malformed();
  return SUITES[rest.readUInt16BE()];
}

/** TLS 1.3 adds a context before the list, and extensions after each certificate. */
function readChain(message: Buffer, isTls13: boolean): readonly Buffer[] {
  const chain: Buffer[] = [];
  let [list] = splitField(isTls13 ? splitField(message, 1)[1] : message, 3);
  while (list.length > 0) {
    const [certificate, rest] = splitField(list, 3);
    chain.push(certificate);
    list = isTls13 ? splitField(rest, 2)[1] : rest;
  }
  return chain;
}

/** Returns a field that begins with its length, and the bytes after that field. */
function splitField(bytes: Buffer, lengthBytes: number): readonly [Buffer, Buffer] {
  if (bytes.length < lengthBytes) throw malformed();
  const end = lengthBytes + bytes.readUIntBE(0, lengthBytes);
  if (bytes.length < end) throw malformed();
  return [bytes.subarray(lengthBytes, end), bytes.subarray(end)];
}

/** Decrypts a record as in RFC 8446, sections 5.2, 5.3 and 7.3. Throws if it is not authentic. */
function decrypt(record: Buffer, { cipher, hash, keyBytes }: Suite, secret: Buffer, index: number) {
  const derive = (label: string, length: number) =>
    createHmac(hash, secret)
      .update(Buffer.from([0, length, label.length, ...Buffer.from(label), 0, 1]))
      .digest()
      .subarray(0, length);
  const nonce = derive('tls13 iv', 12);
  nonce.writeInt32BE(nonce.readInt32BE(8) ^ index, 8);
  const decipher = createDecipheriv(
    cipher as CipherGCMTypes,
    derive('tls13 key', keyBytes),
    nonce,
    {
      authTagLength: AUTH_TAG_BYTES,
    },
  );
  decipher.setAAD(record.subarray(0, HEADER_BYTES)).setAuthTag(record.subarray(-AUTH_TAG_BYTES));
  const plain = decipher.update(record.subarray(HEADER_BYTES, -AUTH_TAG_BYTES));
  decipher.final();
  // The real type follows the content, and zeros may follow the type.
  const typeAt = plain.findLastIndex((byte) => byte !== 0);
  return { type: plain[typeAt], content: plain.subarray(0, typeAt) };
}

function malformed(): Error {
  return new Error("the server's TLS handshake is malformed");
}
