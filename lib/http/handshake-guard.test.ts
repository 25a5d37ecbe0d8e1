/** Tests what a hostile TLS server can make the HTTP client's OpenSSL read. */

import assert from 'node:assert/strict';
import { createCipheriv, createHmac, generateKeyPairSync, KeyObject } from 'node:crypto';
import { once } from 'node:events';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import { Duplex } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { createServer, type TLSSocket } from 'node:tls';
import { issue, makeAuthority } from '../pki/certificates.ts';
import { aCertificate, hex, pem, rsaPublicKey, slowPublicKey } from '../pki/testing/costly-pem.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';
import { createHttpClient, type HttpRequest } from './http-client.ts';

// certificates.ts has loaded the polyfill that this library needs.
const x509 = await import('@peculiar/x509');
const authority = await makeAuthority(Date.now());
const serving = await issue(authority, ['127.0.0.1'], Date.now());
const UNCHECKED = { rejectUnauthorized: false };

/** Returns the body, or the message of the failure. */
async function ask(t: TestContext, server: net.Server, tls: HttpRequest['tls'] = UNCHECKED) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const answer = await createHttpClient(turnedClock(), () => true)(
    { origin, path: '/', method: 'GET', tls, timeoutMs: 60_000, maxBytes: 2 << 20 },
    t.signal,
  );
  return answer.kind === 'answer' ? answer.body : answer.message;
}

const BODY = 'a'.repeat(1 << 20);
const aServer = (options: https.ServerOptions) =>
  https.createServer({ ...serving, ...options }, (_, response) => response.end(BODY));

const versions: readonly [string, https.ServerOptions][] = [
  ['TLS 1.2', { maxVersion: 'TLSv1.2' }],
  ['AES-128', { ciphers: 'TLS_AES_128_GCM_SHA256' }],
  ['AES-256', { ciphers: 'TLS_AES_256_GCM_SHA384' }],
  ['ChaCha20', { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' }],
  ['a second hello', { ecdhCurve: 'P-384' }],
  ['a request for our certificate', { requestCert: true, rejectUnauthorized: false }],
];

for (const [what, options] of versions)
  test(`a usual chain passes, and a costly one is refused: ${what}`, async (t) => {
    assert.equal((await ask(t, aServer(options), { ca: authority.cert })).length, BODY.length);
    const cert = serving.cert + pem('CERTIFICATE', aCertificate(rsaPublicKey(16_384)));
    assert.equal(
      (await ask(t, aServer({ ...options, cert }))).slice(0, 100),
      "does not answer: the server's chain has an RSA key of more than 8192 bits",
    );
  });

test('OpenSSL still verifies the CA and the name', async (t) => {
  assert.match(await ask(t, aServer({}), {}), /unable to verify/);
  const other = await issue(authority, ['other'], Date.now());
  assert.match(await ask(t, aServer(other), { ca: authority.cert }), /does not match/);
});

function field(lengthBytes: number, ...parts: readonly Buffer[]): Buffer {
  const [length, body] = [Buffer.alloc(lengthBytes), Buffer.concat(parts)];
  length.writeUIntBE(body.length, 0, lengthBytes);
  return Buffer.concat([length, body]);
}

const record = (bytes: Buffer) => Buffer.concat([hex('160303'), field(2, bytes)]);
const message = (type: string, body: Buffer) => Buffer.concat([hex(type), field(3, body)]);
const hello = (suite: string) =>
  message('02', hex(`0303${'11'.repeat(32)}00${suite}000005ff01000100`));
const chain = (...all: readonly Buffer[]) =>
  message('0b', field(3, ...all.map((it) => field(3, it))));
const [slow, usual] = [aCertificate(slowPublicKey()), aCertificate(rsaPublicKey())];
const HELLO = record(hello('c02f'));
const byteByByte = (bytes: Buffer) => [...bytes].map((byte) => record(Buffer.from([byte])));

const hostile: readonly [string, readonly Buffer[], RegExp][] = [
  ['its own curve', [HELLO, record(chain(usual, slow))], /unsupported algorithm/],
  ['a record for each byte', [HELLO, ...byteByByte(chain(slow))], /unsupported algorithm/],
  ['many certificates', [HELLO, record(chain(...Array<Buffer>(11).fill(usual)))], /more than 10/],
  ['a long handshake', [HELLO, ...byteByByte(chain(Buffer.alloc(9000)))], /more than 48 KiB/],
  ['compressed certificates', [HELLO, record(message('19', hex('0001')))], /malformed/],
  ['a plain decoy in TLS 1.3', [record(Buffer.concat([hello('1301'), chain(usual)]))], /malformed/],
  ['HTTP', [Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')], /does not speak TLS/],
];

for (const [what, records, expected] of hostile)
  test(`a hostile handshake is refused before OpenSSL reads it: ${what}`, async (t) => {
    const server = net.createServer((socket) =>
      socket.on('error', () => {}).once('data', () => socket.end(Buffer.concat(records))),
    );
    assert.match(await ask(t, server), expected);
  });

test('a server cannot choose a prime for DHE', async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const server = aServer({
    cert: pem('CERTIFICATE', aCertificate(publicKey.export({ type: 'spki', format: 'der' }))),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    maxVersion: 'TLSv1.2',
    ciphers: 'DHE-RSA-AES128-GCM-SHA256',
    dhparam: 'auto',
  });
  assert.match((await ask(t, server)).slice(0, 200), /handshake failure/);
});

test('a server cannot start a second handshake', async (t) => {
  const renegotiate = (socket: TLSSocket) =>
    socket.renegotiate({}, () => socket.end('HTTP/1.1 200 OK\r\n\r\nrenegotiated'));
  const server = createServer({ ...serving, maxVersion: 'TLSv1.2' }, (socket) =>
    socket.on('error', () => socket.destroy()).once('data', () => renegotiate(socket)),
  );
  assert.match(await ask(t, server), /^does not answer/);
});

test('a cycle of issuers in the CA bundle does not keep a request from ending', async (t) => {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const create = async (name: string) => ({
    name: `CN=${name}`,
    keys: await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']),
  });
  const [root, x, y, leaf] = await Promise.all([
    create('root'),
    create('x'),
    create('y'),
    create('leaf'),
  ] as const);
  const sign = async (subject: typeof root, issuer: typeof root) => {
    const extension =
      subject === leaf
        ? new x509.SubjectAlternativeNameExtension([{ type: 'ip', value: '127.0.0.1' }])
        : new x509.BasicConstraintsExtension(true);
    const certificate = await x509.X509CertificateGenerator.create({
      subject: subject.name,
      issuer: issuer.name,
      publicKey: subject.keys.publicKey,
      signingKey: issuer.keys.privateKey,
      signingAlgorithm: algorithm,
      extensions: [extension],
    });
    return `${certificate.toString('pem')}\n`;
  };
  const ca = (await sign(root, root)) + (await sign(x, y)) + (await sign(y, x));
  const cert = (await sign(leaf, root)) + (await sign(root, x));
  const key = KeyObject.from(leaf.keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
  assert.equal((await ask(t, aServer({ cert, key }), { ca })).length, BODY.length);
});

test('a server that sends only session tickets is cut off', async (t) => {
  const server = net.createServer((tcp) => {
    const inner = new Duplex({ read() {}, write: (bytes, _, done) => tcp.write(bytes, done) });
    const tls = createServer({ ...serving, ciphers: 'TLS_AES_128_GCM_SHA256' });
    let secret = hex('');
    tls.on('keylog', (line) => {
      const [label, , value = ''] = line.toString().trim().split(' ');
      if (label === 'SERVER_TRAFFIC_SECRET_0') secret = hex(value);
    });
    tls.emit('connection', inner);
    // OpenSSL gets only the client's hello, so it sends no tickets of its own.
    tcp
      .on('error', () => {})
      .once('data', (clientHello) => {
        inner.push(clientHello);
        tcp.once('data', () => tcp.end(Buffer.concat(encryptTickets(secret))));
      });
  });
  assert.match(await ask(t, server), /TLS messages without data/);
});

/** Twenty records of 16 KB, as in RFC 8446, section 5.2. */
function encryptTickets(secret: Buffer): readonly Buffer[] {
  const derive = (label: string, length: number) =>
    createHmac('sha256', secret)
      .update(Buffer.from([0, length, label.length, ...Buffer.from(label), 0, 1]))
      .digest()
      .subarray(0, length);
  const plain = hex(`${'0400000e0000100000000000000001410000'.repeat(900)}16`);
  const header = Buffer.concat([hex('170303'), hex((plain.length + 16).toString(16))]);
  return Array.from({ length: 20 }, (_, index) => {
    const nonce = derive('tls13 iv', 12);
    nonce.writeInt32BE(nonce.readInt32BE(8) ^ index, 8);
    const cipher = createCipheriv('aes-128-gcm', derive('tls13 key', 16), nonce).setAAD(header);
    return Buffer.concat([header, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  });
}
