import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, type Tenant } from './attack.ts';

const ALTERNATIVES = '.+|'.repeat(9_700);
/** V8 takes minutes to compile the first pattern, and years to match the second one. */
const SLOW = {
  compile: { schema: { pattern: `(?:${ALTERNATIVES}x)(?:${ALTERNATIVES}x)` }, text: '"é€"' },
  match: { schema: { pattern: '^(a+)+$' }, text: JSON.stringify(`${'a'.repeat(60)}!`) },
};

attack(
  'a tenant writes JSON Schemas that take minutes to compile, or years to match: the policies say so, and the operator goes on',
  async ({ tenant }) => {
    for (const [name, { schema }] of Object.entries(SLOW)) {
      await tenant.create(
        aSource(`${name}-config`, { 'a.json': '""' }),
        aPolicy(name, {
          preflight: { jsonSchema: [{ source: `${name}-config`, key: 'a.json', schema }] },
        }),
      );
      await waitForStable(tenant, name);
    }
    for (const [name, { text }] of Object.entries(SLOW))
      await tenant.edit(`${name}-config`, { 'a.json': text });
    for (const name of Object.keys(SLOW)) {
      const isReported = async () =>
        /needs more than \d+ s or \d+ MiB/.test((await tenant.policy(name))?.status?.message ?? '');
      await until(`policy ${name} says that its schema takes too long`, isReported, 120_000);
    }
  },
);

async function waitForStable(tenant: Tenant, name: string): Promise<void> {
  await until(
    `policy ${name} has a stable revision`,
    async () => (await tenant.policy(name))?.status?.stableRevision !== undefined,
  );
}
