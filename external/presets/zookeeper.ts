import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import type { SERVERS } from '../../crds/external/servers.ts';
import { passwordKeys, preset, type Read, refused, valuesIn } from './preset.ts';
import { type Node, openZooKeeper, SESSION_MS, ZooKeeperError } from './zookeeper-client.ts';
import type { Tree } from '../../crds/external/fields.ts';

const MAX_NODES = 2_000;

/** Each poll opens a session, and reads the nodes. If they have not changed, it waits for one of their watches. */
export const zookeeper = preset<typeof SERVERS.zookeeper.schema>({
  isWatched: true,
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    login: passwordKeys(spec.login),
    waitMs: SESSION_MS,
    talk: (socket, since, login, signal) => readTree(spec, socket, since, login, signal),
  }),
});

async function readTree(tree: Tree, socket: Socket, since: string | null, login: readonly string[], signal: AbortSignal): Promise<Read> {
  const client = openZooKeeper(socket);
  try {
    await client.begin(login.length === 0 ? null : login.join(':'));
    const rootPath = `/${(tree.key ?? tree.prefix ?? '').replace(/^\/+|\/+$/g, '')}`;
    const nodes: Node[] = [];
    // The tree is read one level at a time. The server answers in the order of the requests.
    for (let paths: readonly string[] = [rootPath]; paths.length > 0; ) {
      if (nodes.length + paths.length > MAX_NODES) return refused('TooLarge', `there are more than ${MAX_NODES} nodes below ${rootPath}`);
      const level = await Promise.all(paths.map(client.read));
      nodes.push(...level);
      const parents = tree.prefix === undefined ? [] : level.filter(({ hasChildren }) => hasChildren);
      paths = (await Promise.all(parents.map(({ path }) => client.childrenOf(path)))).flat();
    }
    // The digest covers every node, because a node may change while others are read. A deletion changes the parent's pzxid.
    const changes = nodes.map(({ path, changed, childrenChanged }) => `${path} ${changed} ${childrenChanged}\n`);
    const digest = createHash('sha256').update(changes.join('')).digest('hex');
    // `since` is the digest of the last poll. If nothing has changed, wait for a watch. After `news`, the caller polls again.
    if (digest === since) return (await client.waitForChange(signal)) ? { kind: 'news', since } : { kind: 'same' };
    // The root has a value only for a single key. An empty node with children is only a folder.
    const pairs = nodes
      .filter(({ path, data, hasChildren }) => (path === rootPath ? tree.key !== undefined : data.length > 0 || !hasChildren))
      .map(({ path, data }) => ({ path: path.slice(1), base64: data.toString('base64') }));
    const found = valuesIn({ ...(tree.prefix !== undefined && { prefix: `${rootPath.slice(1)}/` }) }, pairs);
    if (found.kind === 'refused') return found;
    // The version has the format of zkCli.sh.
    const version = `0x${nodes.reduce((last, { changed }) => (changed > last ? changed : last), 0n).toString(16)}`;
    return { kind: 'content', content: { data: found.data, version, changedBy: null }, since: digest };
  } catch (error) {
    if (error instanceof RangeError) return refused('Unreadable', 'the server answered what is no message of ZooKeeper');
    if (!(error instanceof ZooKeeperError)) throw error;
    return refused(error.reason, error.message);
  } finally {
    client.end();
  }
}
