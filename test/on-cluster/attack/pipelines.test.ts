/**
 * `attack` itself checks that the operator does not restart or lose its Lease, and that edits in
 * another namespace, the neighbour's, are not slowed down too much. `measure(n)` waits for n more
 * of those edits.
 */

import type { Operator } from '../../support/operator.ts';
import { until } from '../../support/until.ts';
import { attack } from './attack.ts';
import { aStranger } from './pods.ts';

attack(
  'a pod without a token sends thousands of requests, or of chunks, in each write to each port of the leader: only the first head is read',
  async ({ tenant, operator, measure }) => {
    await tenant.apply(aStranger(scriptFor(operator)));
    await until(
      'the stranger sends',
      async () => /sending/.test(await tenant.kubectl(['logs', 'stranger']).catch(() => '')),
      60_000,
    );
    await measure(10);
  },
);

/**
 * The script opens about 60 connections a second in total. Each sends either pipelined HTTP
 * requests or a body of one-byte chunks, which would take at least 50 ms to parse in full.
 */
function scriptFor(operator: Operator): string {
  return `
    const host = ${JSON.stringify(operator.leader().status?.podIP)};
    const writes = [
      'GET /metrics HTTP/1.1\\r\\nhost: a\\r\\n\\r\\n'.repeat(1900),
      'POST /metrics HTTP/1.1\\r\\nhost: a\\r\\ntransfer-encoding: chunked\\r\\n\\r\\n' + '1\\r\\na\\r\\n'.repeat(20000),
    ];
    let round = 0;
    setInterval(() => {
      const write = writes[round++ % 2];
      for (const [port, kind] of [[9090, 'net'], [9091, 'net'], [8443, 'tls'], [9443, 'tls']]) {
        const socket = require(kind).connect({ host, port, rejectUnauthorized: false }).on('error', () => {});
        socket.setTimeout(2000, () => socket.destroy()).resume().write(write);
      }
    }, 66);
    console.log('sending');
  `;
}
