/**
 * Imitates OpenShift's default constraint. A container without a user gets the first one of its
 * namespace's range, and a user outside that range is refused. As there, this runs before our
 * webhook, and again after it has changed the pod.
 */

import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import { issue, makeAuthority } from '../../../lib/pki/certificates.ts';
import {
  allContainers,
  type Container,
  type PodManifest,
} from '../../../lib/workloads/pod-spec.ts';
import { kubectl } from '../../support/kubectl.ts';
import { machine } from '../../support/machine.ts';
import { until } from '../../support/until.ts';
import { applyAll } from './platform.ts';

/** The API server calls webhooks in the order of their names. */
const NAME = 'a-user-range';
const RANGE_SIZE = 10_000;

type Review = {
  readonly request: {
    readonly uid: string;
    readonly namespace: string;
    readonly object: PodManifest;
  };
};

export function firstUserOf(namespace: string): number {
  return 1_000_000_000 + (crc32(namespace) % 10_000) * RANGE_SIZE;
}

function admit({ namespace, object: { spec } }: Review['request']) {
  const first = firstUserOf(namespace);
  const runAsUser = spec.securityContext?.runAsUser ?? first;
  const assignUser = (container: Container) => ({
    ...container,
    securityContext: { runAsUser, runAsNonRoot: true, ...container.securityContext },
  });
  const value = {
    ...spec,
    securityContext: { fsGroup: first, ...spec.securityContext },
    initContainers: (spec.initContainers ?? []).map(assignUser),
    containers: spec.containers.map(assignUser),
  };
  const users = allContainers({ spec: value }).map((it) => it.securityContext?.runAsUser ?? 0);
  const foreign = users.find((user) => user < first || user >= first + RANGE_SIZE);
  if (foreign !== undefined)
    return { allowed: false, status: { message: `user ${foreign} is outside the range` } };
  const patch = Buffer.from(JSON.stringify([{ op: 'replace', path: '/spec', value }]));
  return { allowed: true, patchType: 'JSONPatch', patch: patch.toString('base64') };
}

/** Applies to all namespaces. Returns the function that ends it. */
export async function enforceUserRanges(): Promise<() => Promise<void>> {
  const authority = await makeAuthority(Date.now());
  const server = createServer(
    await issue(authority, [machine()], Date.now()),
    (incoming, reply) => {
      void json(incoming).then((body) => {
        const { request, ...review } = body as Review;
        reply.setHeader('content-type', 'application/json');
        return reply.end(
          JSON.stringify({ ...review, response: { uid: request.uid, ...admit(request) } }),
        );
      });
    },
  );
  await once(server.listen(0, machine()), 'listening');
  await register(`https://${machine()}:${(server.address() as AddressInfo).port}`, authority.cert);
  await until('a fixed user is refused', isFixedUserRefused);
  return async () => {
    await kubectl(['delete', 'mutatingwebhookconfiguration', NAME]);
    server.close().closeAllConnections();
  };
}

function register(url: string, ca: string) {
  const webhook = {
    name: 'users.example.com',
    admissionReviewVersions: ['v1'],
    clientConfig: { url, caBundle: btoa(ca) },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    reinvocationPolicy: 'IfNeeded',
    sideEffects: 'None',
    timeoutSeconds: 30,
  };
  return applyAll({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingWebhookConfiguration',
    metadata: { name: NAME },
    webhooks: [webhook],
  });
}

async function isFixedUserRefused(): Promise<boolean> {
  const user = '--overrides={"spec":{"securityContext":{"runAsUser":65532}}}';
  const answer = await kubectl(['run', 'fixed', '--image=none', '--dry-run=server', user]).catch(
    String,
  );
  return answer.includes('outside the range');
}
