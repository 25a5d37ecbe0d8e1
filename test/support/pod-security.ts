import assert from 'node:assert/strict';
import { kubectl } from './kubectl.ts';

/** Asserts that the namespace enforces the `restricted` Pod Security level. */
export async function letsNoRootIn(namespace: string): Promise<void> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'root' },
    spec: { containers: [{ name: 'root', image: 'localhost/nginx:1' }] },
  };
  await assert.rejects(
    kubectl(['create', '-n', namespace, '--dry-run=server', '-f', '-'], JSON.stringify(pod)),
    /violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false .* unrestricted capabilities .* runAsNonRoot != true/,
  );
}
