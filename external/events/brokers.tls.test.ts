/** Tests that the protocols other than HTTP have the guard for TLS handshakes, too. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { toDestination } from '../../lib/http/egress.ts';
import { issue, makeAuthority } from '../../lib/pki/certificates.ts';
import { aCertificate, pem, rsaPublicKey } from '../../lib/pki/testing/costly-pem.ts';
import { toSocketAddress, withConnection } from '../client/connection.ts';
import { createBrokerWorker } from './broker-worker.ts';
import type { Job } from './event.ts';

const authority = await makeAuthority(Date.now());
const serving = await issue(authority, ['127.0.0.1'], Date.now());
const tls = { ca: authority.cert };
const runJob = createBrokerWorker();

const destinationOf = (address: string) => toDestination(new URL(address), () => true);
const listen = (job: Job, signal: AbortSignal) =>
  runJob(job, {
    login: [],
    findAddress: async (address) => toSocketAddress(destinationOf(address), tls),
    signal,
  });

const clients: Record<string, (address: string, signal: AbortSignal) => Promise<unknown>> = {
  Kafka: (address, signal) =>
    listen({ kafka: { address, topic: 'a', mechanism: 'PLAIN' } }, signal),
  RabbitMQ: (address, signal) =>
    listen({ rabbitmq: { address, vhost: '/', exchange: 'a', routingKey: '#' } }, signal),
  ZooKeeper: (address, signal) =>
    withConnection(destinationOf(address), tls, 60_000, signal, (socket) =>
      once(socket.end('hello').resume(), 'close'),
    ),
};

for (const [name, connect] of Object.entries(clients))
  test(`${name} talks to a usual TLS server, and refuses a costly certificate`, async (t) => {
    let requests = 0;
    const server = createServer(serving, (socket) =>
      socket.on('error', () => {}).once('data', () => void (requests++, socket.end())),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const address = `tls://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await connect(address, t.signal).catch(() => {});
    assert.equal(requests, 1);

    const cert = serving.cert + pem('CERTIFICATE', aCertificate(rsaPublicKey(16_384)));
    server.setSecureContext({ ...serving, cert });
    await assert.rejects(connect(address, t.signal), /chain has an RSA key of more than 8192 bits/);
  });
