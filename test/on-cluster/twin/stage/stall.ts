/**
 * Keeps one request of the operator in flight, as a slow API server does. The story's next step
 * then falls within that request. The delay comes from an admission webhook that never answers.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import type { Kube } from '../../../../lib/kube/client.ts';
import { machine } from '../../../support/machine.ts';
import { SYSTEM } from '../../../support/operator.ts';
import type { StalledRequest } from '../story/story.ts';
import { apply, manifest, pathTo } from './api.ts';

/** The API server then admits the request. The operator would give up after 10 s. */
export const STALL_SECONDS = 7;
const MAX_WAIT_MS = 120_000;

const RULES: Readonly<Record<StalledRequest, object>> = {
  delete: { operations: ['DELETE'], resources: ['pods'] },
  eviction: { operations: ['CREATE'], resources: ['pods/eviction'] },
};

/** Resolves when the operator's next such request in the namespace is stalled. */
export async function stallRequest(
  kube: Kube,
  namespace: string,
  request: StalledRequest,
): Promise<void> {
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .unref(),
  );
  await once(server.listen(0, machine()), 'listening');
  const webhook = {
    name: 'stall.twin.test',
    clientConfig: { url: `https://${machine()}:${(server.address() as AddressInfo).port}` },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], ...RULES[request] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    matchConditions: [{ name: 'operator', expression: isAccountIn(SYSTEM) }],
    timeoutSeconds: STALL_SECONDS,
    failurePolicy: 'Ignore',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  // A controller may delete the pod that we are about to delete. It must not come first.
  const refusal = {
    ...webhook,
    name: 'refuse.twin.test',
    clientConfig: { service: { namespace, name: 'nobody' } },
    matchConditions: [{ name: 'controller', expression: isAccountIn('kube-system') }],
    failurePolicy: 'Fail',
  };
  const config = manifest(
    'admissionregistration.k8s.io/v1',
    'ValidatingWebhookConfiguration',
    namespace,
    { webhooks: [webhook, refusal] },
  );
  const signal = AbortSignal.timeout(MAX_WAIT_MS);
  try {
    await Promise.all([once(server, 'connection', { signal }), apply(kube, config)]);
  } finally {
    server.close();
    await kube.remove(pathTo(config));
  }
}

function isAccountIn(namespace: string): string {
  return `request.userInfo.username.startsWith('system:serviceaccount:${namespace}:')`;
}
