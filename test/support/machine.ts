import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** The address at which pods reach the host: x.y.z.1, if the API server is at x.y.z.2. */
export function machine(): string {
  assert.ok(process.env.KUBECONFIG, 'set KUBECONFIG, KUBECTL and CLUSTER: see test/cluster/up.sh');
  const server = /server: "?https:\/\/(\d+\.\d+\.\d+)\.2:/.exec(
    readFileSync(process.env.KUBECONFIG, 'utf8'),
  );
  assert.ok(server?.[1], 'KUBECONFIG names no cluster of test/cluster');
  return `${server[1]}.1`;
}
