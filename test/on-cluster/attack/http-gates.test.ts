/**
 * `attack` itself checks that the operator does not restart or lose its Lease, and that edits in
 * another namespace, the neighbour's, are not slowed down too much. `measure(n)` waits for n more
 * of those edits.
 */

import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { anApp } from './pods.ts';

/**
 * The app answers `abab…ab x`. Only the final `x` matches, and a backtracking engine takes
 * exponential time to find that out.
 */
const MATCHES = '(a|b|ab|ba)*(a|ab)*(b|ba)*x$';

attack(
  "a tenant runs eight gates that match a slow expression against a long response every second: a neighbour's edits still roll out",
  async ({ tenant, measure }) => {
    const http = Array.from({ length: 8 }, (_, i) => ({
      name: `g${i}`,
      port: 8080,
      path: '/',
      interval: '1s',
      failures: 10,
      expect: { matches: MATCHES },
    }));
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', { gates: { http }, waves: [{ upTo: '100%', bake: '10m' }] }),
    );
    await tenant.apply(
      anApp('web', { configMap: { name: 'web-config' } }, `to.end('ab'.repeat(14000) + ' x')`),
    );
    await until(
      'the pod is connected',
      async () => (await tenant.policy('web'))?.status?.pods?.applied === 1,
      120_000,
    );
    await tenant.edit('web-config', { a: '2' });
    await until(
      'the gates are asked',
      async () => ((await tenant.policy('web'))?.status?.gates ?? []).length > 0,
      60_000,
    );
    await measure(5);
  },
);
