import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../kube/client.ts';
import { Problem } from '../text/problem.ts';
import { encodeSecret, readSecretFor, SEND_TO } from './secret-keys.ts';

const ORIGIN = 'https://metrics';

for (const [key, others, isSent, title] of [
  ['clientSecret', { tokenUrl: 'https://login' }, false, "an OAuth2 client's secret is not sent"],
  ['tls.key', {}, false, 'a private key is not sent'],
  ['clientSecret', {}, true, 'a clientSecret without a tokenUrl is an ordinary key'],
] as const)
  test(title, async () => {
    const secret = {
      metadata: { annotations: { [SEND_TO]: ORIGIN } },
      data: encodeSecret({ [key]: 'hunter2', ...others }),
    };
    const kube = { get: async () => secret } as Pick<Kube, 'get'>;
    const read = await readSecretFor(ORIGIN, kube, 'shop', { secret: { name: 'login', key } });
    assert.match(
      read instanceof Problem ? read.message : read.value,
      isSent ? /^hunter2$/ : /use auth/,
    );
  });
