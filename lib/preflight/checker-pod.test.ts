/**
 * A checker pod validates an edit before any pod of the app gets it. It is derived from the app's
 * pod template, and runs either a check command or, with `staysUp`, the app itself.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../text/problem.ts';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { checkerPod } from './checker-pod.ts';

const COMMAND = { command: ['nginx', '-t'], timeout: '2m' };

/** A pod with every feature that a checker pod must not have. */
const app = {
  spec: {
    serviceAccountName: 'web',
    hostNetwork: true,
    hostPID: true,
    shareProcessNamespace: true,
    priorityClassName: 'high',
    securityContext: {
      runAsUser: 101,
      sysctls: [{ name: 'net.core.somaxconn', value: '1' }],
      seccompProfile: { type: 'Unconfined' },
    },
    initContainers: [{ name: 'migrate', image: 'web:1' }],
    containers: [
      { name: 'logs', image: 'logs:1' },
      {
        name: 'web',
        image: 'web:1',
        command: ['nginx'],
        args: ['-g', 'daemon off;'],
        ports: [{ containerPort: 80, hostPort: 80 }],
        livenessProbe: { httpGet: { port: 80 } },
        lifecycle: { postStart: { exec: { command: ['register'] } } },
        securityContext: {
          privileged: true,
          capabilities: { add: ['NET_BIND_SERVICE', 'SYS_ADMIN'], drop: ['ALL'] },
        },
        volumeMounts: [
          { name: 'config', mountPath: '/etc/nginx' },
          { name: 'data', mountPath: '/data' },
          { name: 'token', mountPath: '/token' },
        ],
      },
    ],
    volumes: [
      { name: 'config', configMap: { name: 'web-config' } },
      { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
      {
        name: 'token',
        projected: {
          sources: [{ serviceAccountToken: { path: 'token' } }, { configMap: { name: 'ca' } }],
        },
      },
      { name: 'host', hostPath: { path: '/' } },
    ],
  },
};

const template = app as unknown as PodManifest;

test('a checker pod keeps the config of the app, but not its ports, privileges, data or token', () => {
  assert.deepEqual(checkerPod(template, COMMAND), {
    serviceAccountName: 'web',
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    restartPolicy: 'Never',
    securityContext: { runAsUser: 101 },
    volumes: [
      { name: 'config', configMap: { name: 'web-config' } },
      { name: 'data', emptyDir: {} },
      { name: 'token', projected: { sources: [{ configMap: { name: 'ca' } }] } },
    ],
    containers: [
      {
        name: 'web',
        image: 'web:1',
        command: ['nginx', '-t'],
        volumeMounts: app.spec.containers[1]?.volumeMounts,
        securityContext: { capabilities: { add: ['NET_BIND_SERVICE'], drop: ['ALL'] } },
      },
    ],
  });
});

test('a trial start runs the command of the app', () => {
  const spec = checkerPod(template, { staysUp: '10s', timeout: '2m' }) as {
    readonly containers: readonly object[];
  };
  assert.partialDeepStrictEqual(spec.containers[0], {
    command: ['nginx'],
    args: ['-g', 'daemon off;'],
  });
});

test('the error for an unknown container lists the existing ones', () => {
  const message =
    'preflight.command.container: the pod has no container nginx, but migrate, logs, web';
  assert.deepEqual(checkerPod(template, { ...COMMAND, container: 'nginx' }), new Problem(message));
});

test("a checker pod keeps the app's user namespace and AppArmor profile, unless it has none", () => {
  const appArmorProfile = { type: 'Localhost', localhostProfile: 'web' };
  const containers = [
    { name: 'web', securityContext: { appArmorProfile: { type: 'Unconfined' } } },
  ];
  const spec = { hostUsers: false, securityContext: { appArmorProfile }, containers };
  const pod = checkerPod({ spec }, COMMAND);
  assert.partialDeepStrictEqual(pod, { hostUsers: false, securityContext: { appArmorProfile } });
  assert.doesNotMatch(JSON.stringify(pod), /Unconfined/);
});
