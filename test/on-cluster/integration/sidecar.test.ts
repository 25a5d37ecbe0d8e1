/**
 * Runs the sidecar in real pods, to test what depends on a real kubelet and kernel: containers,
 * uids and PID namespaces. The operator is a test double on the host.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { after, before, test } from 'node:test';
import type { Ack, Assign } from '../../../lib/protocol/protocol.ts';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import {
  anAssignment,
  type Bytes,
  type OperatorDouble,
  operatorDouble,
} from '../../../sidecar/testing/operator-double.ts';
import { SOME_CPU } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';

const namespace = `sidecar-${randomBytes(4).toString('hex')}`;
let operator: OperatorDouble;

before(async () => {
  const host = machine();
  const ca = await testCa();
  operator = await operatorDouble(ca, { host, names: [host] });
  await apply(
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'fleetreload-ca', namespace },
      data: { 'ca.crt': ca.ca },
    },
  );
});

after(async () => {
  await kubectl(['delete', 'namespace', namespace, '--wait=false']);
  await operator?.close();
});

test('only the nginx in the named container is signalled, and it keeps serving after a bad config', async () => {
  const pod = await aPod('two', { containers: [nginx('nginx', true), nginx('other', false)] });
  const containerId = await containerIdOf('two', 'nginx');

  const withoutContainerId = await assign(page('v2'), { attempt: '2.0', epoch: [1, 2] });
  assert.equal(refusalIn(withoutContainerId), 'container nginx does not run');
  const handle = {
    kind: 'signal',
    signal: 'SIGHUP',
    process: 'nginx',
    container: null,
    verify: { kind: 'workers' },
  } as const;
  const unnamed = await assign(page('v2'), { attempt: '2.1', epoch: [1, 2], handle });
  assert.match(
    refusalIn(unnamed),
    /^several processes named nginx run in different containers \(\d+, \d+\): name the container in handle\.signal\.container$/,
  );

  const good = await assign(page('v2'), { attempt: '2.2', epoch: [1, 3], containerId });
  assert.equal(good.outcome.kind === 'applied' && good.outcome.proof, 'Confirmed', refusalIn(good));
  assert.equal(await fetchPage(pod), 'v2');

  const bad = await assign(page('v3', 'keepalive_timeot 65;'), {
    attempt: '3.1',
    epoch: [1, 4],
    containerId,
  });
  assert.match(
    refusalIn(bad),
    /^nginx master \d+ kept its workers [\d, ]+ for \d(\.\d)?s after SIGHUP; back on [0-9a-f]{16}$/,
  );
  assert.equal(await fetchPage(pod), 'v2');
  // One signal each for v2, v3 and the rollback to v2.
  assert.deepEqual(
    [await countSignals('two', 'nginx'), await countSignals('two', 'other')],
    [3, 0],
  );

  for (let i = 4; i < 14; i++) {
    const next = await assign(page(`v${i}`), { attempt: `${i}.1`, epoch: [1, i + 1], containerId });
    assert.equal(
      next.outcome.kind === 'applied' && next.outcome.proof,
      'Confirmed',
      refusalIn(next),
    );
    assert.equal(
      await fetchPage(pod),
      `v${i}`,
      'a worker of before took one more connection after the reload was confirmed',
    );
  }
});

test('a sidecar with the wrong uid reports which runAsUser it needs', async () => {
  await aPod('uid', { containers: [nginx('nginx', true)], sidecarUid: 65532 });
  const refused = await assign(page('v2'), {
    attempt: '2.1',
    epoch: [1, 2],
    containerId: await containerIdOf('uid', 'nginx'),
  });
  assert.match(
    refusalIn(refused),
    /^may not send SIGHUP to nginx \d+: the sidecar runs as uid 65532; give it container nginx's runAsUser; the files are those of [0-9a-f]{16} again$/,
  );
  assert.equal(await countSignals('uid', 'nginx'), 0);
});

test('a pod that does not share its process namespace says so', async () => {
  await aPod('alone', { containers: [nginx('nginx', true)], sharesProcesses: false });
  const refused = await assign(page('v2'), {
    attempt: '2.1',
    epoch: [1, 2],
    containerId: await containerIdOf('alone', 'nginx'),
  });
  assert.equal(
    refusalIn(refused),
    'no process named nginx runs in container nginx: set shareProcessNamespace: true in the pod',
  );
});

type PodOptions = {
  readonly containers: readonly object[];
  readonly sidecarUid?: number;
  readonly sharesProcesses?: boolean;
};

/** Creates a pod, waits until it is Ready on v1, and returns its IP address. */
async function aPod(
  name: string,
  { containers, sidecarUid = 101, sharesProcesses = true }: PodOptions,
): Promise<string> {
  const sidecar = {
    name: 'fleet-reload',
    image: 'localhost/fleet-reload-sidecar:dev',
    restartPolicy: 'Always',
    env: [{ name: 'FLEETRELOAD_OPERATOR', value: operator.address }],
    startupProbe: {
      httpGet: { path: '/startup', port: 9902 },
      periodSeconds: 1,
      failureThreshold: 600,
    },
    securityContext: { ...locked, runAsUser: sidecarUid },
    volumeMounts: [
      { name: 'web', mountPath: '/fleet/volumes/configmaps/web' },
      { name: 'state', mountPath: '/fleet/state' },
      { name: 'token', mountPath: '/fleet/token' },
      { name: 'ca', mountPath: '/fleet/ca' },
    ],
  };
  const token = { serviceAccountToken: { audience: 'fleetreload.dev', path: 'token' } };
  const volumes = [
    { name: 'web', emptyDir: { medium: 'Memory' } },
    { name: 'none', emptyDir: {} },
    { name: 'tmp', emptyDir: {} },
    { name: 'tmp2', emptyDir: {} },
    { name: 'state', emptyDir: {} },
    { name: 'token', projected: { sources: [token] } },
    { name: 'ca', configMap: { name: 'fleetreload-ca', optional: true } },
  ];
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 101,
    runAsGroup: 101,
    fsGroup: 101,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const spec = {
    shareProcessNamespace: sharesProcesses,
    terminationGracePeriodSeconds: 1,
    securityContext,
    initContainers: [sidecar],
    containers,
    volumes,
  };
  await podsAreLetIn(namespace);
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace }, spec });
  assert.equal((await operator.next('hello')).running, null);
  const booted = await assign(page('v1'), {});
  assert.equal(booted.outcome.kind === 'applied' && booted.outcome.proof, 'Booted');
  await kubectl(['-n', namespace, 'wait', '--for=condition=Ready', `pod/${name}`, '--timeout=60s']);
  return kubectl(['-n', namespace, 'get', 'pod', name, '-o', 'jsonpath={.status.podIP}']);
}

const locked = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/** An nginx container. Without a config, it listens on no port. */
function nginx(name: string, hasConfig: boolean): object {
  return {
    name,
    image: 'localhost/nginx:1',
    resources: SOME_CPU,
    ...(hasConfig ? { readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 } } : {}),
    securityContext: locked,
    volumeMounts: [
      {
        name: hasConfig ? 'web' : 'none',
        mountPath: '/etc/nginx/conf.d',
        ...(hasConfig && { subPath: 'files' }),
        readOnly: true,
      },
      { name: hasConfig ? 'tmp' : 'tmp2', mountPath: '/tmp' },
    ],
  };
}

function page(version: string, more = ''): Bytes {
  return {
    'configmaps/web': {
      'default.conf': `server { listen 8080; ${more} location / { return 200 "${version}"; } }\n`,
    },
  };
}

/** Sends an assignment to the pod that connected last. */
async function assign(bytes: Bytes, more: Partial<Assign>): Promise<Ack> {
  const handle = {
    kind: 'signal',
    signal: 'SIGHUP',
    process: 'nginx',
    container: 'nginx',
    verify: { kind: 'workers' },
  } as const;
  operator.assign(anAssignment(bytes, { handle, timeoutMs: 3000, ...more }), bytes);
  return operator.next('ack');
}

function refusalIn({ outcome }: Ack): string {
  return outcome.kind === 'refused' ? outcome.message : '';
}

async function containerIdOf(pod: string, container: string): Promise<string> {
  const path = `jsonpath={.status.containerStatuses[?(@.name=="${container}")].containerID}`;
  return (await kubectl(['-n', namespace, 'get', 'pod', pod, '-o', path])).replace(
    'containerd://',
    '',
  );
}

async function countSignals(pod: string, container: string): Promise<number> {
  return (
    (await kubectl(['-n', namespace, 'logs', pod, '-c', container])).split(
      'signal 1 (SIGHUP) received',
    ).length - 1
  );
}

function fetchPage(ip: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ host: ip, port: 8080, agent: false }, (response) => {
      let body = '';
      response.on('data', (data: Buffer) => (body += data.toString()));
      response.on('end', () => resolve(body));
    }).on('error', reject);
  });
}

function apply(...objects: readonly object[]): Promise<string> {
  return kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }),
  );
}

/** The address at which pods reach the host: x.y.z.1, if the API server is at x.y.z.2. */
function machine(): string {
  assert.ok(process.env.KUBECONFIG, 'set KUBECONFIG, KUBECTL and CLUSTER: see test/cluster/up.sh');
  const server = /server: "?https:\/\/(\d+\.\d+\.\d+)\.2:/.exec(
    readFileSync(process.env.KUBECONFIG, 'utf8'),
  );
  assert.ok(server?.[1], 'KUBECONFIG names no cluster of test/cluster');
  return `${server[1]}.1`;
}
