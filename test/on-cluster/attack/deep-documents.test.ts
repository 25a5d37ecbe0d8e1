import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';

const DEEP = `${'['.repeat(400_000)}${']'.repeat(400_000)}`;
const nine = (of: string) => `[${Array.from({ length: 9 }, () => of).join(',')}]`;
/** A "billion laughs" document: each line repeats the previous one nine times. */
const LAUGHS = [
  `a: &a ${nine('x')}`,
  ...'bcdefghi'.split('').map((key, i) => `${key}: &${key} ${nine(`*${'abcdefgh'[i]}`)}`),
].join('\n');

/** Pads a document, so that the size checks do not block an edit before its schema is evaluated. */
const pad = (text: string) => text.padEnd(20_000);

const DOCUMENTS = {
  json: { key: 'a.json', text: DEEP, schema: { items: { $ref: '#' } } },
  yaml: { key: 'a.yaml', text: DEEP, schema: { items: { $ref: '#' } } },
  laughs: { key: 'a.yaml', text: LAUGHS, schema: { type: 'string' } },
  itself: { key: 'a.json', text: '{}', schema: { $ref: '#' } },
};

attack(
  'a tenant writes documents that are endlessly deep, and schemas that refer to themselves: each edit is held, and the operator goes on',
  async ({ tenant }) => {
    for (const [name, { key, schema }] of Object.entries(DOCUMENTS)) {
      const preflight = {
        maxGrowth: '99999%',
        jsonSchema: [{ source: `${name}-config`, key, schema }],
      };
      await tenant.create(
        aSource(`${name}-config`, { [key]: pad('[]') }),
        aPolicy(name, { preflight }),
      );
    }
    for (const name of Object.keys(DOCUMENTS))
      await until(
        `policy ${name} has a stable revision`,
        async () => (await tenant.policy(name))?.status?.stableRevision !== undefined,
        60_000,
      );
    for (const [name, { key, text }] of Object.entries(DOCUMENTS))
      await tenant.edit(`${name}-config`, { [key]: pad(text) });
    for (const name of Object.keys(DOCUMENTS)) {
      const message = async () => (await tenant.policy(name))?.status?.message ?? '';
      const isHeld = async () => (await message()).includes('preflight blocked the edit');
      await until(`policy ${name} holds the edit`, isHeld, 120_000);
      assert.doesNotMatch(await message(), /maxShrink|maxGrowth/);
    }
  },
);
