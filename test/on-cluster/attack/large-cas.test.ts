/**
 * `attack` itself checks that the operator does not restart or lose its Lease, and that edits in
 * another namespace, the neighbour's, are not slowed down too much. `measure(n)` waits for n more
 * of those edits.
 */

import { rootCertificates } from 'node:tls';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aDeployment } from './pods.ts';

/** All public CAs, repeated up to this size. */
const certificates = (bytes: number) => rootCertificates.join('\n').repeat(8).slice(0, bytes);

attack(
  "a tenant makes gates read many certificates every second: a neighbour's edits still roll out",
  async ({ tenant, measure }) => {
    // A CA may have 256 KiB: `most` is just below that limit, and `more` is above it.
    await tenant.create(
      aSource('most', { 'ca.crt': certificates(250_000) }),
      aSource('more', { 'ca.crt': certificates(1_000_000) }),
    );
    const http = Array.from({ length: 8 }, (_, i) => ({
      name: `g${i}`,
      port: 8080,
      path: '/',
      scheme: 'HTTPS',
      ca: { configMap: { name: i < 4 ? 'more' : 'most' } },
      interval: '1s',
      failures: 10,
    }));
    const spec = {
      handle: { restart: {} },
      gates: { http },
      waves: [{ upTo: '100%', bake: '5s' }],
    };
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', spec));
    await until(
      'the source is adopted',
      async () => (await tenant.policy('web'))?.status?.stableRevision !== undefined,
      60_000,
    );
    await tenant.apply(aDeployment('web'));
    await tenant.kubectl(['rollout', 'status', 'deployment/web', '--timeout=120s']);
    await tenant.edit('web-config', { a: '2' });
    const isReported = async () =>
      JSON.stringify((await tenant.policy('web'))?.status).includes('ca has more than 256 KiB');
    await until('the policy says that a CA is too large', isReported, 120_000);
    await measure(5);
  },
);
