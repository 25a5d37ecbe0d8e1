/**
 * Tests which connections the link (the operator's WebSocket server for sidecars) accepts.
 * `leading()` starts a link that leads. `dial` only connects, and `join` also sends the hello.
 * `counted` lists the metrics that were incremented.
 */

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { get } from 'node:https';
import { connect } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { WebSocket } from 'ws';
import { issue } from '../../lib/pki/certificates.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { LINK_PATH, SUBPROTOCOL } from '../../lib/protocol/protocol.ts';
import { createRefusalLog } from './accept.ts';
import { GOODBYE_MS } from './pod-stream.ts';
import {
  anAssignment,
  aPod,
  aSidecar,
  cut,
  leading,
  managed,
  refusal,
  tokenOf,
  until,
} from './testing/a-link.ts';
import type { Review } from './token-review.ts';

const noBytes = () => Buffer.alloc(0);

for (const [what, authorization, overrides, response, metric] of [
  ['no token', undefined, {}, '401 no bearer token, or one that is too long', 'refused no_token'],
  [
    'an invalid token',
    'Bearer bad',
    {},
    '401 the token is not valid for the audience fleetreload.dev',
    'refused invalid_token',
  ],
  [
    'a token that is not bound to a pod',
    `Bearer ${tokenOf('1')}`,
    { review: async () => ({ kind: 'refused', reason: 'not_a_pod' }) },
    '403 the token is not bound to a pod',
    'refused not_a_pod',
  ],
  [
    'the token of an unknown pod',
    `Bearer ${tokenOf('1')}`,
    { podOf: () => undefined },
    '503 the pod is not known here yet',
    'refused unknown_pod',
  ],
  [
    'a mismatched pod name',
    `Bearer ${tokenOf('1')}`,
    { podOf: () => managed(aPod('2')) },
    '403 the pod of this uid has another name or namespace',
    'refused other_pod',
  ],
  [
    'an unreachable API server',
    `Bearer ${tokenOf('1')}`,
    { review: () => Promise.reject(new Error('refused')) },
    '503 the token could not be reviewed',
    'refused review_failed',
  ],
] as const satisfies readonly (readonly [
  string,
  string | undefined,
  { review?: Review; podOf?: () => ReturnType<typeof managed> },
  string,
  string,
])[])
  test(`a connection with ${what} is rejected: ${response}`, async () => {
    const harness = await leading(overrides);
    const headers = authorization === undefined ? {} : { authorization };
    assert.equal(
      await refusal(new WebSocket(harness.url, SUBPROTOCOL, { ...harness.tls, headers })),
      response,
    );
    assert.equal(harness.counted.at(-1), metric);
    assert.equal(harness.streams(), 0);
    await harness.link.close();
  });

test('a wrong path, a wrong subprotocol and plain HTTP are rejected with 400', async () => {
  const { link, url, tls, counted } = await leading();
  const headers = { authorization: `Bearer ${tokenOf('1')}` };
  assert.match(
    await refusal(new WebSocket(url.replace(LINK_PATH, '/'), SUBPROTOCOL, { ...tls, headers })),
    /^400 /,
  );
  assert.match(await refusal(new WebSocket(url, 'fleetreload.v9', { ...tls, headers })), /^400 /);
  const [response] = await once(
    get(url.replace('wss:', 'https:'), { ...tls, agent: false }),
    'response',
  );
  assert.equal(response.statusCode, 400);
  response.resume();
  assert.deepEqual(
    counted,
    Array.from({ length: 3 }, () => 'refused bad_request'),
  );
  await link.close();
});

test('only the first of many pipelined requests is read', async () => {
  const { link, tls, counted } = await leading();
  const client = connectTls({ ...tls, port: link.port, host: '127.0.0.1' }).on('error', () => {});
  client.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n'.repeat(500));
  await cut(client);
  assert.deepEqual(counted, ['refused bad_request']);
});

test('the operator accepts no connections while it is shutting down', async () => {
  const { link, clock, join } = await leading();
  const { stream } = await join('1');
  stream.pause();
  const pendingSocket = connect(link.port, '127.0.0.1').on('error', () => {});
  await once(pendingSocket, 'connect');
  const ended = link.close();
  await cut(pendingSocket);
  const [error] = await once(connect(link.port, '127.0.0.1'), 'error');
  assert.equal(error.code, 'ECONNREFUSED');
  clock.turn(GOODBYE_MS);
  await ended;
});

test('TLS 1.1 is rejected', async () => {
  const { link, tls } = await leading();
  const socket = connectTls({
    port: link.port,
    host: '127.0.0.1',
    ...tls,
    minVersion: 'TLSv1',
    maxVersion: 'TLSv1.1',
    ciphers: 'DEFAULT@SECLEVEL=0',
  });
  const [error] = await once(socket, 'error');
  assert.match(error.message, /alert protocol version/);
  await link.close();
});

test('a second stream from a pod replaces the first', async () => {
  const { link, join, logged } = await leading();
  const first = await join('1');
  link.assign('1', anAssignment('r1', {}), noBytes);
  await first.assigned();
  const second = await join('1');
  assert.deepEqual(
    await first.closed,
    { code: 1006, says: '' },
    'the first stream is dropped without a close frame',
  );
  assert.equal((await second.assigned()).revision, 'r1');
  assert.equal(link.report('1')?.link.kind, 'connected');
  assert.ok(!logged.some(({ message }) => message === 'pod away'));
  await link.close();
});

test('a pod gets its own assignment and nobody else’s', async () => {
  const { link, join } = await leading();
  const [one, two] = [await join('1'), await join('2')];
  link.assign('2', anAssignment('r2', {}), noBytes);
  link.assign('1', anAssignment('r1', {}), noBytes);
  assert.deepEqual(
    [(await one.assigned()).revision, (await two.assigned()).revision],
    ['r1', 'r2'],
  );
  assert.deepEqual([one.unread, two.unread], [[], []]);
  await link.close();
});

test('a replica that stops leading closes its streams, drops its reports, and rejects connections without a token review', async () => {
  const { link, join, dial, counted } = await leading();
  const sidecar = await join('1');
  await until(() => link.report('1') !== undefined);
  link.follow();
  assert.deepEqual(await sidecar.closed, { code: 1012, says: 'not leader' });
  assert.equal(link.report('1'), undefined);
  assert.equal(await refusal(dial(tokenOf('1'))), '503 not leader');
  assert.deepEqual(counted, ['reviewed', 'ended not_leader', 'refused not_leader']);
  link.lead(4);
  const again = await join('1');
  link.assign('1', anAssignment('r1', {}), noBytes);
  assert.deepEqual((await again.assigned()).epoch, [4, 1]);
  await link.close();
});

test('a stream is closed if the Lease is lost during the token review', async () => {
  const asked = Promise.withResolvers<void>();
  const answer = Promise.withResolvers<void>();
  const { link, dial } = await leading({
    review: async () => {
      asked.resolve();
      await answer.promise;
      return { kind: 'pod', pod: aPod('1') };
    },
  });
  const sidecar = aSidecar(dial(tokenOf('1')));
  await asked.promise;
  link.follow();
  answer.resolve();
  assert.deepEqual(await sidecar.closed, { code: 1012, says: 'not leader' });
  await link.close();
});

test('the stream of a deleted pod is closed', async () => {
  const { link, join } = await leading();
  const sidecar = await join('1');
  await until(() => link.report('1') !== undefined);
  link.forget('1');
  assert.deepEqual(await sidecar.closed, { code: 4001, says: 'this pod or its policy is gone' });
  assert.equal(link.report('1'), undefined);
  await link.close();
});

test('while a pod is connected, its token is rejected from other addresses, but always accepted from the pod IP', async () => {
  const podIp = '127.0.0.3';
  const { link, dial, join, counted, logged } = await leading({
    podOf: (uid) => ({ ...aPod(uid), managed: true, ip: podIp }),
  });
  const first = await join('1');
  assert.equal(
    await refusal(dial(tokenOf('1'), { localAddress: '127.0.0.2' })),
    '403 the pod is already connected from another address, and this connection does not come from the pod IP',
  );
  assert.equal(counted.at(-1), 'refused replayed');
  assert.deepEqual(
    logged.filter(({ message }) => message === 'stream refused').map(({ fields }) => fields),
    [
      {
        namespace: 'shop',
        pod: 'web-1',
        from: '127.0.0.2',
        reason: 'replayed',
        message:
          'the pod is already connected from another address, and this connection does not come from the pod IP',
      },
    ],
  );
  const fromPodIp = aSidecar(dial(tokenOf('1'), { localAddress: podIp }));
  await fromPodIp.opened;
  assert.deepEqual(await first.closed, { code: 1006, says: '' });
  fromPodIp.stream.close();
  await fromPodIp.closed;
  await until(() => counted.at(-1) === 'ended closed');
  await aSidecar(dial(tokenOf('1'), { localAddress: '127.0.0.2' })).opened;
  await link.close();
});

test('repeated rejections are logged once a minute, without the token', async () => {
  const { link, dial, logged, clock } = await leading({
    review: async () => ({ kind: 'refused', reason: 'invalid_token' }),
  });
  const refusalLogs = () =>
    logged.filter(({ message }) => message === 'stream refused').map(({ fields }) => fields);
  for (let i = 0; i < 5; i++) await refusal(dial(tokenOf('1')));
  assert.deepEqual(refusalLogs(), [
    {
      from: '127.0.0.1',
      reason: 'invalid_token',
      message: 'the token is not valid for the audience fleetreload.dev',
    },
  ]);
  clock.turn(60_000);
  await refusal(dial(tokenOf('1')));
  assert.equal(refusalLogs().length, 2);
  await link.close();
});

test('a pod that keeps reconnecting is throttled after ten connections, keeps one stream, and is accepted a second later', async () => {
  const { link, clock, join, dial, counted, streams } = await leading();
  for (let i = 0; i < 10; i++) await join('1');
  assert.equal(await refusal(dial(tokenOf('1'))), '503 too many connections at once');
  assert.equal(counted.at(-1), 'refused busy');
  await until(() => streams() === 1);
  await join('2');
  clock.turn(1_000);
  await join('1');
  await link.close();
});

test('a higher epoch from an unmanaged pod is ignored', async () => {
  const { link, join } = await leading({
    podOf: (uid) => ({ ...aPod(uid), managed: uid === '2' }),
  });
  await join('1', { epoch: [9, 1] });
  await until(() => link.report('1') !== undefined);
  assert.equal(link.outrankedBy(), null);
  await join('2', { epoch: [8, 1] });
  await until(() => link.report('2') !== undefined);
  assert.deepEqual(link.outrankedBy(), [8, 1]);
  await link.close();
});

test('new connections get the new certificate, and existing streams stay open', async () => {
  const { link, join, authority, clock, tls } = await leading();
  const serial = async () => {
    const socket: TLSSocket = connectTls({ port: link.port, host: '127.0.0.1', ...tls });
    await once(socket, 'secureConnect');
    const { serialNumber } = socket.getPeerCertificate();
    socket.destroy();
    return serialNumber;
  };
  const sidecar = await join('1');
  const before = await serial();
  link.serve(await issue(authority, ['link.test'], clock.now()));
  assert.notEqual(await serial(), before);
  link.assign('1', anAssignment('r1', {}), noBytes);
  assert.equal((await sidecar.assigned()).revision, 'r1');
  await link.close();
});

test('a new CA is sent to connected pods and to pods that connect later', async () => {
  const { link, join } = await leading();
  const first = await join('1');
  await until(() => link.report('1') !== undefined);
  link.trust('PEM');
  assert.deepEqual(await first.next(), { type: 'ca', pem: 'PEM' });
  assert.deepEqual(await (await join('2')).next(), { type: 'ca', pem: 'PEM' });
  await link.close();
});

test('the CA is not sent to a pod that already trusts it', async () => {
  const { link, join } = await leading();
  link.trust('PEM');
  link.assign('1', anAssignment('r1', {}), noBytes);
  const sidecar = await join('1', { trusts: hash('sha256', 'PEM') });
  assert.equal((await sidecar.assigned()).type, 'assign');
  await link.close();
});

for (const [groups, agreed] of [
  [undefined, 'X25519'],
  ['X25519MLKEM768:X25519', 'X25519MLKEM768'],
] as const)
  test(`with ${groups ?? 'the default groups'}, the key exchange uses ${agreed}, also after the certificate changes`, async () => {
    const { link, authority, clock, tls } = await leading({ groups });
    for (let i = 0; i < 2; i++) {
      const stream = connectTls({ port: link.port, host: '127.0.0.1', ...tls });
      await once(stream, 'secureConnect');
      assert.equal((stream.getEphemeralKeyInfo() as { readonly name?: string }).name, agreed);
      stream.destroy();
      link.serve(await issue(authority, ['link.test'], clock.now()));
    }
    await link.close();
  });

test('rejections of ten thousand addresses do not flood the log', () => {
  const { logRefusal, lines, clock } = aRefusalLog();
  for (let i = 0; i < 10_000; i++) logRefusal('no_token', `10.0.${i >> 8}.${i & 255}`);
  // The log allows a burst of 50 lines, and then 5 a second.
  assert.equal(lines.length, 50);
  clock.turn(1_000);
  for (let i = 0; i < 10_000; i++) logRefusal('no_token', `10.1.${i >> 8}.${i & 255}`);
  assert.equal(lines.length, 55);
});

test('temporary rejections are not logged', () => {
  const { logRefusal, lines } = aRefusalLog();
  for (const reason of ['busy', 'not_leader', 'unknown_pod', 'review_failed'] as const)
    logRefusal(reason, '10.0.0.1');
  assert.deepEqual(lines, []);
});

function aRefusalLog() {
  const clock = turnedClock();
  const lines: object[] = [];
  return {
    clock,
    lines,
    logRefusal: createRefusalLog({ warn: (fields) => void lines.push(fields) }, clock),
  };
}
