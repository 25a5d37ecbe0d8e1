import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { preset, refused, parseAnswer, valuesIn } from './preset.ts';

/** The wait of a blocking query. Consul adds up to 1/16 as jitter. */
const WAIT_S = 55;
const Pairs = z.array(z.object({ Key: z.string(), Value: z.string().nullable() }));

/** Reads a key or a prefix from Consul's KV store, with blocking queries. `since` is the X-Consul-Index of the last answer. */
export const consul = preset<typeof SERVERS.consul.schema>({
  isWatched: true,
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    login: spec.token === undefined ? [] : [spec.token],
    request: (since, [token]) => {
      const path = (spec.key ?? spec.prefix ?? '').split('/').map(encodeURIComponent).join('/');
      const query = new URLSearchParams({
        ...(spec.prefix !== undefined && { recurse: 'true' }),
        ...(since !== null && { index: since, wait: `${WAIT_S}s` }),
      });
      return {
        path: `/v1/kv/${path}${query.size > 0 ? `?${query.toString()}` : ''}`,
        headers: token === undefined ? {} : { 'x-consul-token': token },
        waitMs: since === null ? 0 : WAIT_S * 1000 * (17 / 16),
      };
    },
    read: ({ headers, body }, since) => {
      const index = String(headers['x-consul-index'] ?? '');
      if (!/^[1-9][0-9]*$/.test(index)) return refused('Unreadable', 'the answer has no X-Consul-Index: is this Consul?');
      if (headers['x-consul-results-filtered-by-acls'] === 'true')
        return refused(
          'LoginRefused',
          'the token may not read all keys there, and Consul leaves the others out: let it, or name a narrower prefix',
        );
      if (index === since) return { kind: 'same' };
      const pairs = parseAnswer(Pairs, body);
      if (pairs === null) return refused('Unreadable', 'the answer is no list of keys: is this Consul?');
      const entries = pairs.map(({ Key, Value }) => ({ path: Key, base64: Value ?? '' }));
      const values = valuesIn(spec, entries);
      if (values.kind === 'refused') return values;
      return { kind: 'content', content: { data: values.data, version: index, changedBy: null }, since: index };
    },
  }),
});
