/** Tests copying nodes from ZooKeeper into a ConfigMap. `aShop` is a fake namespace. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createLocate, toDestination } from '../../lib/http/egress.ts';
import { NOTHING_LISTED } from '../../lib/http/testing/egress-lists.ts';
import { holdClock } from '../../test/support/held-clock.ts';
import { readServer } from '../client/read-server.ts';
import { aConfig, aPoller, aShop, noRoles } from '../testing/a-shop.ts';
import { openServer } from './table.ts';

// Numbers of ZooKeeper's wire protocol.
const OPCODE = { getData: 4, auth: 100, closeSession: -11 };
const RESULT = { ok: 0, noNode: -101, authFailed: -115 };
const CONNECT_REQUEST_BYTES = 45;
const WATCH_XID = -1;
const NODE_DATA_CHANGED = 3;
const SYNC_CONNECTED = 3;

const SESSION_TIMEOUT_MS = 40_000;

/** `mzxid` is the id of the transaction that last modified the node. */
type ZNode = { data: string; mzxid: number; children?: readonly string[] };

const int = (value: number) => Buffer.from([value >> 24, value >> 16, value >> 8, value]);
const text = (value: string) => Buffer.concat([int(value.length), Buffer.from(value)]);
const framed = (...parts: readonly Buffer[]) =>
  Buffer.concat([int(Buffer.concat(parts).length), ...parts]);
/** A node's Stat record. All fields are 0 except mzxid, numChildren and pzxid. */
const stat = (mzxid: number, children: number) =>
  Buffer.concat([
    Buffer.alloc(12),
    int(mzxid),
    Buffer.alloc(40),
    int(children),
    int(0),
    int(mzxid),
  ]);

/** A fake ZooKeeper with these nodes, by path. `test/third-party/partners` uses a real server. */
async function aZooKeeper(t: TestContext, nodes: Readonly<Record<string, ZNode>>) {
  // No read or watch is meant to time out.
  holdClock(t);
  const sockets: Socket[] = [];
  const readPaths: string[] = [];
  const answer = (socket: Socket, message: Buffer) => {
    const isConnect = message.readInt32BE(0) === 0 && message.length === CONNECT_REQUEST_BYTES;
    if (isConnect) return socket.write(framed(int(0), int(SESSION_TIMEOUT_MS), Buffer.alloc(28)));
    const type = message.readInt32BE(4);
    // A reply starts with the request's id, and a transaction id that stays 0 here.
    const header = Buffer.concat([message.subarray(0, 4), Buffer.alloc(8)]);
    if (type === OPCODE.auth)
      return socket.write(
        framed(header, int(message.includes('alice:s3cret') ? RESULT.ok : RESULT.authFailed)),
      );
    if (type === OPCODE.closeSession) return socket.end();
    // The path follows the id, the opcode and its own length. The last byte is the watch flag.
    const path = message.toString('utf8', 12, message.length - 1);
    readPaths.push(path);
    const node = nodes[path];
    if (node === undefined) return socket.write(framed(header, int(RESULT.noNode)));
    const { children = [], data, mzxid } = node;
    const body =
      type === OPCODE.getData
        ? [text(data), stat(mzxid, children.length)]
        : [int(children.length), ...children.map(text)];
    return socket.write(framed(header, int(RESULT.ok), ...body));
  };
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => {});
    let received = Buffer.alloc(0);
    socket.on('data', (piece: Buffer) => {
      received = Buffer.concat([received, piece]);
      while (received.length >= 4 && received.length >= 4 + received.readInt32BE()) {
        const end = 4 + received.readInt32BE();
        answer(socket, received.subarray(4, end));
        received = received.subarray(end);
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const fireWatch = () =>
    sockets
      .at(-1)
      ?.write(
        framed(
          int(WATCH_XID),
          Buffer.alloc(12),
          int(NODE_DATA_CHANGED),
          int(SYNC_CONNECTED),
          text('/shop'),
        ),
      );
  return {
    address: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    readPaths,
    fireWatch,
  };
}

test('all nodes below a prefix become keys, and a watch reports changes', async (t) => {
  const shop = aShop();
  const nodes = {
    '/shop': { data: '', mzxid: 2, children: ['app.yaml', 'db'] },
    '/shop/app.yaml': { data: 'limit: 5', mzxid: 18 },
    '/shop/db': { data: '', mzxid: 4, children: ['url'] },
    '/shop/db/url': { data: 'db:5432', mzxid: 5 },
  };
  const server = await aZooKeeper(t, nodes);
  const config = aConfig({ zookeeper: { address: server.address, prefix: 'shop/' } });
  const poll = aPoller(shop.kube);
  await poll(config);
  assert.deepEqual(shop.read('configmaps', 'app')?.data, {
    'app.yaml': 'limit: 5',
    'db.url': 'db:5432',
  });
  assert.equal(
    shop.read('configmaps', 'app')?.metadata.annotations?.['fleetreload.dev/version'],
    '0x12', // The highest mzxid, 18.
  );

  server.readPaths.splice(0);
  const next = poll(config);
  const isOver = next.then(() => true);
  while (
    !(await Promise.race([
      isOver,
      new Promise<boolean>((resolve) => setImmediate(() => resolve(false))),
    ]))
  ) {
    // All watches are set once the last node has been read.
    if (server.readPaths.includes('/shop/db/url')) server.fireWatch();
  }
  assert.equal((await next).kind, 'again');
  assert.deepEqual(shop.writes, ['create app']);
});

test('credentials are sent, and a rejected login is reported', async (t) => {
  const server = await aZooKeeper(t, { '/app.yaml': { data: 'limit: 5', mzxid: 1 } });
  for (const [password, expected] of [
    ['s3cret', 'copied'],
    ['guess', 'LoginRefused'],
  ] as const) {
    const shop = aShop();
    const data = {
      username: Buffer.from('alice').toString('base64'),
      password: Buffer.from(password).toString('base64'),
    };
    shop.put('secrets', 'zk', {
      metadata: { name: 'zk', annotations: { 'fleetreload.dev/send-to': server.address } },
      data,
    });
    const zookeeper = {
      address: server.address,
      key: '/app.yaml',
      login: { secret: { name: 'zk' } },
    };
    const result = await aPoller(shop.kube)(aConfig({ zookeeper }));
    assert.equal(result.kind === 'refused' ? result.reason : result.kind, expected);
  }
});

const troubles: readonly (readonly [title: string, answer: Buffer | null, reason: string])[] = [
  ['another kind of server', Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'), 'Unreadable'],
  ['a server that hangs up', null, 'Unreachable'],
  ['a server that truncates its response', framed(int(0), int(SESSION_TIMEOUT_MS)), 'Unreachable'],
];
for (const [title, answer, reason] of troubles)
  test(`a poll of ${title} fails as ${reason}`, async (t) => {
    const server = createServer(
      (socket) => void (answer === null ? socket.destroy() : socket.end(answer)),
    ).listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => server.close());
    const address = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const result = await aPoller(aShop().kube)(aConfig({ zookeeper: { address, key: 'a' } }));
    assert.equal(result.kind === 'refused' && result.reason, reason);
  });

test('a loopback address is not contacted', async (t) => {
  const server = await aZooKeeper(t, {});
  const shop = aShop();
  const result = await aPoller(
    shop.kube,
    createLocate(shop.kube, NOTHING_LISTED),
  )(aConfig({ zookeeper: { address: server.address, key: 'a' } }));
  assert.equal(result.kind === 'refused' && result.reason, 'AddressRefused');
  assert.deepEqual(server.readPaths, []);
});

test('a node that changed while the others were read is not overlooked', async (t) => {
  const shop = aShop();
  const nodes: Record<string, ZNode> = {
    '/shop': { data: '', mzxid: 2, children: ['a', 'b'] },
    '/shop/a': { data: 'old', mzxid: 5 },
    '/shop/b': { data: 'new', mzxid: 10 },
  };
  const server = await aZooKeeper(t, nodes);
  const poll = aPoller(shop.kube);
  const config = aConfig({ zookeeper: { address: server.address, prefix: 'shop/' } });
  await poll(config);
  // The highest mzxid is still 10, so it does not reveal this change.
  nodes['/shop/a'] = { data: 'new', mzxid: 9 };
  await poll(config);
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { a: 'new', b: 'new' });
});

test('a server cannot fill the memory with paths: each child repeats the long name of its parent', async (t) => {
  const name = 'x'.repeat(100_000);
  const server = await aZooKeeper(t, {
    '/shop': { data: '', mzxid: 1, children: [name] },
    [`/shop/${name}`]: {
      data: '',
      mzxid: 2,
      children: Array.from({ length: 100 }, (_, i) => String(i)),
    },
  });
  const result = await aPoller(aShop().kube)(
    aConfig({ zookeeper: { address: server.address, prefix: 'shop/' } }),
  );
  assert.equal(result.kind === 'refused' && result.reason, 'TooLarge');
  assert.equal(server.readPaths.length, 4, 'no child is asked for');
});

test('a large node waits if its namespace has no room for it', async (t) => {
  const { address } = await aZooKeeper(t, { '/a': { data: 'x'.repeat(200_000), mzxid: 1 } });
  const locate = async (url: URL) => toDestination(url, () => true);
  const dependencies = {
    kube: aShop().kube,
    ask: () => assert.fail('no HTTP'),
    locate,
    assumeRole: noRoles,
    fits: (bytes: number) => bytes < 100_000,
  };
  const read = await readServer(
    openServer({ zookeeper: { address, key: 'a' } }),
    null,
    'shop',
    dependencies,
    t.signal,
  );
  assert.match(JSON.stringify(read), /too many reads are in progress/);
});
