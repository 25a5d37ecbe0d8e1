/**
 * Fixtures for the tests of gates: a bake, its pods, and an HTTP server. A bake is the period in
 * which the gates check the pods that one wave has updated.
 */

import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Bake } from '../gate.ts';

type ABake = Bake & { readonly policy: ReloadPolicy };

type BakeOverrides = {
  readonly gates?: object;
  readonly sources?: readonly object[];
  readonly measure?: Partial<Bake['measure']>;
  readonly metadata?: object;
  readonly handle?: object;
};

export const SINCE = Date.parse('2026-11-24T12:00:00Z');

/**
 * By default, rollout 3 of shop/web is baking its first wave. web-1 and web-2 run the candidate
 * revision, and web-3 runs the stable one.
 */
export function aBake({
  gates = {},
  sources = [{ configMap: { name: 'app' } }],
  measure = {},
  metadata = {},
  handle,
}: BakeOverrides = {}): ABake {
  return {
    policy: ReloadPolicy.parse({
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: {
        name: 'web',
        namespace: 'shop',
        uid: 'policy-1',
        resourceVersion: '1',
        ...metadata,
      },
      spec: {
        sources,
        targets: { selector: { matchLabels: { app: 'web' } } },
        handle: handle ?? { signal: { signal: 'SIGHUP', process: 'nginx' } },
        gates,
      },
    }),
    measure: {
      rollout: 3,
      wave: 0,
      since: SINCE,
      candidate: 'c2c2c2c2c2c2c2c2',
      canary: ['uid-1', 'uid-2'],
      control: ['uid-3'],
      ...measure,
    },
  };
}

/** Returns a pod lookup in which `uid-<n>` is the pod `web-<n>`. Every pod has the address `ip`. */
export function podsAt(ip: string | null) {
  return (uid: string) =>
    uid.startsWith('uid-') ? { name: uid.replace('uid', 'web'), ip } : undefined;
}

/**
 * Starts a server that closes when the test ends. `asked` lists the requests received so far, and
 * `next` waits for another one.
 */
export async function aServer(
  test: TestContext,
  answer: http.RequestListener,
  {
    host = '127.0.0.1',
    tls,
  }: {
    readonly host?: string;
    readonly tls?: { readonly cert: string; readonly key: string };
  } = {},
) {
  const asked: http.IncomingMessage[] = [];
  const listener: http.RequestListener = (request, response) => {
    asked.push(request);
    answer(request, response);
  };
  const server = tls ? https.createServer(tls, listener) : http.createServer(listener);
  server.listen(0, host);
  await once(server, 'listening');
  test.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return {
    port,
    asked,
    next: async () => (await once(server, 'request'))[0] as http.IncomingMessage,
  };
}
