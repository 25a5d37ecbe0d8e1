import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { preset, type Read, refused, parseAnswer, valuesIn } from './preset.ts';

const WAIT_MS = 50_000;
/** The gateway writes numbers of 64 bits as texts. */
const Revision = z.string().regex(/^[0-9]{1,19}$/);
const Range = z.object({
  header: z.object({ revision: Revision }),
  kvs: z.array(z.object({ key: z.string(), value: z.string().default(''), mod_revision: Revision })).default([]),
});

/** Uses etcd's JSON gateway. A watch reports a change, and the next request reads the keys. `since` is the revision of the last read. */
export const etcd = preset<typeof SERVERS.etcd.schema>({
  isWatched: true,
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    certificate: spec.certificate,
    login: [],
    request: (since) => {
      const { key = '', prefix } = spec;
      // `0` follows `/` in ASCII, so the range from `a/` to `a0` has all keys below `a/`.
      const keys = prefix === undefined ? { key: base64(key) } : { key: base64(prefix), range_end: base64(prefix.replace(/\/$/, '0')) };
      if (since === null) return { path: '/v3/kv/range', headers: {}, body: JSON.stringify(keys) };
      const watch = { create_request: { ...keys, start_revision: String(BigInt(since) + 1n) } };
      return { path: '/v3/watch', headers: {}, body: JSON.stringify(watch), waitMs: WAIT_MS, isEnough: (body) => hasChanged(body, since) };
    },
    read: ({ body }, since) => {
      if (since !== null) return readWatch(body, since);
      const range = parseAnswer(Range, body);
      if (range === null) return refused('Unreadable', 'the answer has no revision: is this etcd, with its JSON gateway?');
      const pairs = range.kvs.map(({ key, value }) => ({ path: Buffer.from(key, 'base64').toString(), base64: value }));
      const values = valuesIn(spec, pairs);
      if (values.kind === 'refused') return values;
      const revisions = range.kvs.map(({ mod_revision: revision }) => BigInt(revision));
      const version = String(revisions.reduce((a, b) => (a > b ? a : b), 0n));
      return { kind: 'content', content: { data: values.data, version, changedBy: null }, since: range.header.revision };
    },
  }),
});

/** etcd confirms each watch at once. An answer without the confirmation comes from another server, such as a proxy. */
function readWatch(body: string, since: string): Read {
  if (hasChanged(body, since)) return { kind: 'news', since: null };
  if (/"created":\s*true/.test(body)) return { kind: 'same' };
  return refused('Unreadable', 'the answer does not confirm the watch: is this etcd, and does each proxy before it pass streams on?');
}

/** A compacted revision also counts as a change. Keys and values are in Base64, so they cannot match these patterns. */
function hasChanged(body: string, since: string): boolean {
  // After a restore from a backup, etcd has an earlier revision. The watch would stay silent until etcd reaches `since`.
  const [, revision = since] = /"revision":"([0-9]{1,19})"/.exec(body) ?? [];
  return BigInt(revision) < BigInt(since) || /"events":|"canceled":true|"error":/.test(body);
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
