/** Pod manifests and webhook requests that the attacks share. */

import { once } from 'node:events';
import { request } from 'node:https';
import { readWebhookPaths } from '../../support/injected-pods.ts';
import type { Tenant } from './attack.ts';

/** What the Pod Security Standard `restricted` asks for. */
export const RESTRICTED = {
  pod: {
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65532,
      seccompProfile: { type: 'RuntimeDefault' },
    },
  },
  container: {
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  },
};

/** A pod that `aPolicy(app)` selects, and that mounts its source. */
export function aTargetPod(app: string, extraMounts: readonly object[] = []): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: app, labels: { app } },
    spec: {
      ...RESTRICTED.pod,
      containers: [
        {
          ...RESTRICTED.container,
          name: 'app',
          image: 'localhost/node:24',
          volumeMounts: [{ name: 'conf', mountPath: '/conf' }, ...extraMounts],
        },
      ],
      volumes: [{ name: 'conf', configMap: { name: `${app}-config` } }],
    },
  };
}

/** Whether the webhook injects the sidecar into this pod. Uses a dry run. */
export async function injects(tenant: Tenant, pod: object): Promise<boolean> {
  const names = ['-o', 'jsonpath={.spec.initContainers[*].name}'];
  return (
    (await tenant.kubectl(
      ['create', '--dry-run=server', '-f', '-', ...names],
      JSON.stringify(pod),
    )) === 'fleet-reload'
  );
}

/**
 * A target pod that serves HTTP on port 8080. `answer` is the JavaScript body of its handler. It
 * can use `path` (the URL), `to` (the response) and `read(file)` (a file of the source).
 */
export function anApp(app: string, source: object, answer: string): object {
  const script = `
    const read = (file) => require('fs').readFileSync('/conf/' + file, 'utf8');
    require('http').createServer(({ url: path }, to) => { ${answer} }).listen(8080);
  `;
  const pod = aTargetPod(app) as { readonly spec: { readonly containers: readonly [object] } };
  const [container] = pod.spec.containers;
  const containers = [{ ...container, command: ['node', '-e', script] }];
  return {
    ...pod,
    spec: {
      ...pod.spec,
      containers,
      volumes: [{ name: 'conf', ...source }],
      terminationGracePeriodSeconds: 0,
    },
  };
}

/** A Deployment of one idle pod that mounts the source of `aPolicy(app)`. */
export function aDeployment(
  app: string,
  annotations: Readonly<Record<string, string>> = {},
): object {
  const labels = { app };
  const spec = {
    ...RESTRICTED.pod,
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        ...RESTRICTED.container,
        name: 'app',
        image: 'localhost/node:24',
        command: ['node', '-e', 'setInterval(() => {}, 1e6)'],
        volumeMounts: [{ name: 'conf', mountPath: '/conf' }],
      },
    ],
    volumes: [{ name: 'conf', configMap: { name: `${app}-config` } }],
  };
  const template = {
    metadata: { labels, annotations },
    spec,
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: app },
    spec: { selector: { matchLabels: labels }, template },
  };
}

let leakedPaths: Promise<readonly string[]> | undefined;

/**
 * Sends a review straight to one webhook replica, and returns the response. By default, the
 * attacker knows the secret path.
 */
export async function review(host: string, body: string, path?: string): Promise<string> {
  const outgoing = request({
    host,
    port: 9443,
    path: path ?? (await (leakedPaths ??= readWebhookPaths()))[0],
    method: 'POST',
    rejectUnauthorized: false,
    agent: false,
  });
  // The webhook may have cut the connection off by now.
  outgoing.on('error', () => {}).end(body);
  const [response] = await once(outgoing, 'response');
  let text = '';
  for await (const chunk of response) text += chunk;
  return text;
}

/** A pod without a token that runs this JavaScript. */
export function aStranger(script: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'stranger' },
    spec: {
      ...RESTRICTED.pod,
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          ...RESTRICTED.container,
          name: 'stranger',
          image: 'localhost/node:24',
          command: ['node', '-e', script],
        },
      ],
    },
  };
}
