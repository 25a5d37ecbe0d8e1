/**
 * Plays the clients of a pod and its Linkerd proxy: it orders something every 100 ms, and counts
 * the answers as the proxy does.
 */

import { createServer } from 'node:http';

const counts = { success: 0, failure: 0 };

setInterval(async () => {
  const ok = await fetch('http://localhost:8080/order').then(
    (response) => response.status < 500,
    () => false,
  );
  counts[ok ? 'success' : 'failure'] += 1;
}, 100);

createServer((_, response) => {
  const labels = (classification) =>
    `direction="inbound",classification="${classification}",pod="${process.env.POD}"`;
  response.end(
    Object.entries(counts)
      .map(([classification, count]) => `response_total{${labels(classification)}} ${count}\n`)
      .join(''),
  );
}).listen(4191);

process.on('SIGTERM', () => process.exit(0));
