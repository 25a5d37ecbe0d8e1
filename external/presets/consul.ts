import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { preset, refused } from './preset.ts';
import { parseJson, valuesIn } from './parse-answer.ts';

/** Consul adds up to a sixteenth, so that not all clients come back at once. */
const WAIT_S = 55;
const Pairs = z.array(z.object({ Key: z.string(), Value: z.string().nullable() }));

export const consul = preset<typeof SERVERS.consul.schema>({
  isWatched: true,
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    login: spec.token === undefined ? [] : [spec.token],
    request: (since, [secret]) => {
      const path = (spec.key ?? spec.prefix ?? '').split('/').map(encodeURIComponent).join('/');
      const query = new URLSearchParams({
        ...(spec.prefix !== undefined && { recurse: 'true' }),
        ...(since !== null && { index: since, wait: `${WAIT_S}s` }),
      });
      return {
        path: `/v1/kv/${path}${query.size > 0 ? `?${query.toString()}` : ''}`,
        headers: secret === undefined ? {} : { 'x-consul-token': secret },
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
      const pairs = parseJson(Pairs, body);
      if (pairs === null) return refused('Unreadable', 'the answer is no list of keys: is this Consul?');
      const values = valuesIn(
        spec,
        pairs.map(({ Key, Value }) => ({ path: Key, base64: Value ?? '' })),
      );
      if (values.kind === 'refused') return values;
      return { kind: 'content', content: { data: values.data, version: index, changedBy: null }, since: index };
    },
  }),
});
