import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2, { type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { ProbeRequest, Proof } from '../../lib/protocol/protocol.ts';
import { listening } from '../testing/listening.ts';
import { createProbeRepeater, passesProbe } from './repeat-probes.ts';

const TCP = { kind: 'tcp', port: 1, timeoutMs: 60_000 } as const;

const passes = (probe: ProbeRequest) =>
  passesProbe(probe, { commands: '', container: 'fleet-reload', now: Date.now });

/** Returns the times at which `serving` was sent. The app is down from `downAt` until `upAt`. */
async function reload({
  kind = 'signal',
  proof = 'Delivered' as Proof,
  hasProbes = true,
  downAt = 0,
  upAt = 0,
  supersededAt = Infinity,
}) {
  let now = 0;
  const sentAt: number[] = [];
  const assign = {
    content: 'c2',
    handle: { kind, verify: null },
    timeoutMs: 20_000,
    probes: hasProbes ? [TCP] : undefined,
  };
  const repeater = createProbeRepeater({
    now: () => now,
    sleep: async (ms) => {
      now += ms;
      if (now >= supersededAt) repeater.assigned({ ...assign, content: 'c3' });
    },
    passes: async () => now < downAt || now >= upAt,
    send: () => sentAt.push(now),
  });
  repeater.assigned(assign);
  await repeater.acked({ content: 'c2', outcome: { kind: 'applied', proof, agoMs: 0 } });
  return sentAt;
}

for (const [app, expected, title] of [
  [{}, [1_000], 'a quick app is known to serve after one second'],
  [{ downAt: 500, upAt: 15_000 }, [15_000], 'a slow app is known to serve when it does'],
  [{ kind: 'fileWatch', downAt: 2_000, upAt: 9_000 }, [9_000], 'a watcher has time to notice'],
  [{ upAt: 21_000 }, [], 'the probes end with the timeout'],
  [{ upAt: 9_000, supersededAt: 5_000 }, [], 'the probes end with the next assignment'],
  [{ proof: 'Confirmed' }, [], 'a confirmed reload needs no probe'],
  [{ kind: 'exec', proof: 'Confirmed' }, [1_000], 'a command may end before the reload does'],
  [{ hasProbes: false }, [], 'an operator that sends no probes gets no frame `serving`'],
] as const)
  test(title, async () => assert.deepEqual(await reload(app), expected));

test('a repeated probe has its own headers, and passes only with a success', async (t) => {
  const seen: unknown[] = [];
  const port = await listening(t, (_method, path, _body, { headersDistinct }) => {
    seen.push([headersDistinct['host'], headersDistinct['user-agent']]);
    return [Number(path.slice(1))];
  });
  const headers = [{ name: 'host', value: 'shop' }];
  const ask = (path: string) => passes({ ...TCP, kind: 'http', port, path, headers });
  assert.deepEqual([await ask('/200'), await ask('/302'), await ask('/503')], [true, false, false]);
  assert.deepEqual(seen[0], [['shop'], ['kube-probe/fleet-reload']]);
});

test('a repeated TCP probe passes only if the port is open', async (t) => {
  const port = await listening(t, () => [200]);
  assert.deepEqual([await passes({ ...TCP, port }), await passes(TCP)], [true, false]);
});

const SERVING = '00000000020801';
type Answer = (stream: ServerHttp2Stream) => void;

function answering(hex: string, status: string | null = '0'): Answer {
  return (stream) => {
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: status !== null });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': status ?? '' }));
    stream.end(Buffer.from(hex, 'hex'));
  };
}

/** Returns after the sidecar has closed its connection. */
async function probeGrpc(t: TestContext, answer: Answer, given = {}) {
  const requests: unknown[] = [];
  const server = http2.createServer().listen(0, '127.0.0.1');
  t.after(() => void server.close());
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    void buffer(stream.iterator({ destroyOnReturn: false })).then(
      (body) => {
        requests.push([headers[':path'], headers['user-agent'], body.toString('hex')]);
        return answer(stream);
      },
      () => {},
    );
  });
  const closed = new Promise((resolve) => server.on('session', (it) => it.on('close', resolve)));
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const isServing = await passes({ ...TCP, kind: 'grpc', port, service: '', ...given });
  await closed;
  return { passes: isServing, requests };
}

test('a repeated gRPC probe asks for its service, as the kubelet does', async (t) => {
  for (const [service, body] of [
    ['', '0000000000'],
    ['shop', '00000000060a0473686f70'],
  ])
    assert.deepEqual(await probeGrpc(t, answering(SERVING), { service }), {
      passes: true,
      requests: [['/grpc.health.v1.Health/Check', 'kube-probe/fleet-reload', body]],
    });
});

for (const [what, answer] of Object.entries<Answer>({
  'says NOT_SERVING': answering('00000000020802'),
  'says UNKNOWN': answering('0000000000'),
  'does not know the service': answering('', '5'),
  'says SERVING with an error status': answering(SERVING, '14'),
  'says SERVING without a status': answering(SERVING, null),
  'answers twice': answering(SERVING + SERVING),
  'resets the call': (stream) => stream.close(http2.constants.NGHTTP2_INTERNAL_ERROR),
  'drops the connection': (stream) => stream.session?.destroy(),
  'answers without end': (stream) => {
    stream.respond();
    const write = () =>
      stream.write(Buffer.alloc(16_384), (error) => error || stream.destroyed || write());
    write();
  },
}))
  test(`a repeated gRPC probe fails if the app ${what}`, async (t) =>
    assert.equal((await probeGrpc(t, answer)).passes, false));

test('a repeated gRPC probe fails if the port is closed, or speaks HTTP/1', async (t) => {
  for (const port of [1, await listening(t, () => [200])])
    assert.equal(await passes({ ...TCP, kind: 'grpc', port, service: '' }), false);
});

test('a repeated gRPC probe fails if the app never answers', async (t) => {
  const server = http2.createServer().listen(0, '127.0.0.1');
  t.after(() => void server.close());
  server.on('stream', (stream: ServerHttp2Stream) => stream.on('error', () => {}));
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  assert.equal(await passes({ kind: 'grpc', port, service: '', timeoutMs: 20 }), false);
});
