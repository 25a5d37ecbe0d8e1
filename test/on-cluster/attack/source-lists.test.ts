import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, residentMb } from './attack.ts';

const LARGE = Array.from({ length: 50 }, (_, i) => `large-${i}`);

attack(
  'a tenant names 50 MB of sources and drops them again, in ever new orders: the memory of the leader levels off',
  async ({ tenant, operator, say }) => {
    await tenant.create(aSource('anchor', { a: '1' }));
    for (const name of LARGE) await tenant.create(aSource(name, { a: 'x'.repeat(1_000_000) }));
    const setSources = async (others: readonly string[]) => {
      await tenant.apply(
        aPolicy('web', {
          sources: ['anchor', ...others].map((it) => ({ configMap: { name: it } })),
        }),
      );
      const isRead = async () => {
        const policy = await tenant.policy('web');
        return policy?.status?.observedSources?.length === 1 + others.length;
      };
      await until('the operator has read the sources', isRead, 120_000);
    };
    const memory = [];
    for (let i = 0; i < 12; i++) {
      await setSources([...LARGE.slice(i), ...LARGE.slice(0, i)]);
      await setSources([]);
      memory.push(Math.round(await residentMb(operator)));
    }
    const figures = `the leader has ${memory.join(', ')} MB after each round`;
    say(figures);
    // A leak of the last six rounds would be 300 MB.
    assert.ok(Math.min(...memory.slice(-3)) < Math.max(...memory.slice(0, 4)) + 100, figures);
  },
);
