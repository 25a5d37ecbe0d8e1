/**
 * Two namespaces have policies and sources with the same names: a ConfigMap `web` and a Secret
 * `api`. The pods are never scheduled. The test uses their tokens to request their own files and
 * those of other policies.
 */

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import {
  type Assign,
  contentOf,
  type FromOperator,
  type Hello,
  LINK_PATH,
  SUBPROTOCOL,
} from '../../../lib/protocol/protocol.ts';
import { aHello, aSidecar, type Closed } from '../../../operator/link/testing/a-link.ts';
import { type BoundPod, makeNamespace, tokenOfPod } from '../../support/bound-tokens.ts';
import { CANARY } from '../../support/canary.ts';
import { kubectl } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { type Stage, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

/** The only source of each policy. */
const POLICIES = { web: 'configmaps/web', api: 'secrets/api' } as const;
type Policy = keyof typeof POLICIES;
type Sidecar = ReturnType<typeof aSidecar>;
type TargetPod = {
  readonly pod: BoundPod;
  readonly policy: Policy;
  readonly token: string;
  readonly ca: string;
};
/** Generous enough for a reconcile on a busy machine. */
const ANSWER_MS = 30_000;
/** The content of each policy's source, by NAMESPACE/POLICY. */
type Texts = ReadonlyMap<string, string>;
/** Maps the digest of every content so far to its NAMESPACE/POLICY. */
const OWNER_BY_DIGEST = new Map<string, string>();

story('a pod can fetch the stable and candidate files of its own policy only', async (stage) => {
  const namespaces = ['a', 'b'].map((suffix) => `${stage.namespace}-${suffix}`);
  await kubectl(['delete', 'namespace', ...namespaces, '--ignore-not-found', '--timeout=120s']);
  for (const namespace of namespaces) await makeNamespace(stage.cluster.kube, namespace);
  const v1 = await edit(namespaces);
  for (const namespace of namespaces) {
    await apply(namespace, ...keysOf(POLICIES).map(policyOf));
    await kubectl([
      'wait',
      '-n',
      namespace,
      '--for=condition=Ready',
      '--timeout=60s',
      'reloadpolicy/web',
      'reloadpolicy/api',
    ]);
  }
  const pods = await Promise.all(
    namespaces.flatMap((namespace) =>
      keysOf(POLICIES).map((policy) => aTargetPod(stage, namespace, policy)),
    ),
  );
  for (const pod of pods) await assertGetsOnlyOwnFiles(stage, pod, v1, { booted: false });

  const v2 = await edit(namespaces);
  for (const pod of pods) {
    const running = {
      content: contentOf([fileOf(pod, v1)]),
      revision: null,
      proof: 'Booted',
      agoMs: 0,
    } as const;
    await assertGetsOnlyOwnFiles(stage, pod, v2, { running });
  }
});

/** Requests each policy's file on a separate stream, and asserts that the pod gets only its own. */
async function assertGetsOnlyOwnFiles(
  stage: Stage,
  pod: TargetPod,
  texts: Texts,
  hello: Partial<Hello>,
): Promise<void> {
  const refusals = await countRefusedRequests(stage);
  for (const wanted of keysOf(POLICIES)) {
    const sidecar = connectAsSidecar(stage, pod);
    await sidecar.opened;
    sidecar.say(aHello(hello));
    const own = fileOf(pod, texts);
    const { epoch } = await withTimeout('it has its assignment', waitForAssignment(own, sidecar));
    sidecar.say({ type: 'want', epoch, files: [{ source: POLICIES[wanted], key: 'conf' }] });
    const answer = await withTimeout(
      'its want is answered',
      Promise.race([sidecar.next(), sidecar.closed]),
    );
    if (wanted === pod.policy) assert.equal((answer as Buffer).toString(), own.text);
    else
      assert.deepEqual(answer, { code: 1008, says: 'wanted a file that is not in its assignment' });
    sidecar.stream.close();
    await sidecar.closed;
    assert.deepEqual(
      sidecar.unread.filter((frame) => Buffer.isBuffer(frame)),
      [],
    );
  }
  await until(
    'the operator has counted it',
    async () => (await countRefusedRequests(stage)) === refusals + keysOf(POLICIES).length - 1,
  );
}

/**
 * Waits for the assignment with this content. Skips CA frames and older assignments, but fails on
 * another policy's files.
 */
async function waitForAssignment(
  { owner, sha256 }: { owner: string; sha256: string },
  { next, closed }: Sidecar,
): Promise<Assign> {
  for (;;) {
    const frame = (await Promise.race([next(), closed])) as FromOperator | Closed;
    if ('code' in frame) throw new Error(`its stream ended with ${frame.code}: ${frame.says}`);
    if (frame.type !== 'assign') continue;
    assert.deepEqual(
      frame.files.map((file) => OWNER_BY_DIGEST.get(file.sha256)),
      [owner],
    );
    if (frame.files[0]?.sha256 === sha256) return frame;
  }
}

async function withTimeout<T>(what: string, promise: Promise<T>): Promise<T> {
  const timeout = sleep(ANSWER_MS, null, { ref: false }).then(() =>
    Promise.reject(new Error(`waited ${ANSWER_MS} ms in vain until ${what}`)),
  );
  return await Promise.race([promise, timeout]);
}

async function countRefusedRequests({ operator }: Stage): Promise<number> {
  return Number(
    /^fleetreload_link_ended_total\{reason="not_its_file"\} (\d+)$/m.exec(
      await operator.metrics(),
    )?.[1] ?? 0,
  );
}

/** Writes new random content to every source. */
async function edit(namespaces: readonly string[]): Promise<Texts> {
  const texts = new Map<string, string>();
  for (const namespace of namespaces) {
    const [web, api] = [
      randomBytes(16).toString('hex'),
      `${CANARY} ${randomBytes(16).toString('hex')}`,
    ];
    await apply(
      namespace,
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web' }, data: { conf: web } },
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'api' }, stringData: { conf: api } },
    );
    texts.set(`${namespace}/web`, web).set(`${namespace}/api`, api);
    OWNER_BY_DIGEST.set(digestOf(web), `${namespace}/web`).set(digestOf(api), `${namespace}/api`);
  }
  return texts;
}

function policyOf(policy: Policy): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: policy },
    spec: {
      sources: [{ [policy === 'web' ? 'configMap' : 'secret']: { name: policy } }],
      targets: { selector: { matchLabels: { app: policy } } },
      // The test never sends an ack, so the timeout must outlast it.
      handle: { http: { port: 8080, path: '/' }, timeout: '10m' },
      waves: [{ upTo: '100%', bake: '0s' }],
    },
  };
}

/** Creates an unscheduled pod, and marks it as Ready. */
async function aTargetPod(
  { cluster }: Stage,
  namespace: string,
  policy: Policy,
): Promise<TargetPod> {
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const app = { name: 'app', image: 'localhost/pause:1' };
  const { metadata } = await cluster.kube.create<{
    readonly metadata: { readonly name: string; readonly uid: string };
  }>(path, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName: `${policy}-`, labels: { app: policy } },
    spec: {
      nodeSelector: { 'fleetreload.dev/no-such-node': '' },
      volumes: [{ name: 'state', emptyDir: {} }],
      initContainers: [
        {
          ...app,
          name: 'fleet-reload',
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
          restartPolicy: 'Always',
        },
      ],
      containers: [app],
    },
  });
  const state = { running: { startedAt: `${new Date().toISOString().slice(0, 19)}Z` } };
  const status = {
    ...app,
    imageID: '',
    containerID: `containerd://${metadata.uid}`,
    ready: true,
    restartCount: 0,
    state,
  };
  const conditions = [{ type: 'Ready', status: 'True' }];
  await cluster.kube.patch(
    `${path}/${metadata.name}/status`,
    { status: { phase: 'Running', conditions, containerStatuses: [status] } },
    'merge',
  );
  const pod = { namespace, ...metadata };
  const config = await cluster.kube.get<{ readonly data: Readonly<Record<string, string>> }>(
    `/api/v1/namespaces/${namespace}/configmaps/fleetreload-ca`,
  );
  return {
    pod,
    policy,
    token: await tokenOfPod(cluster.kube, pod),
    ca: config?.data['ca.crt'] ?? '',
  };
}

function connectAsSidecar({ operator, t }: Stage, { token, ca }: TargetPod) {
  const url = `wss://${operator.leader().status?.podIP}:8443${LINK_PATH}`;
  const tls = { handshakeTimeout: ANSWER_MS, ca, servername: `fleet-reload.${SYSTEM}.svc` };
  const stream = new WebSocket(url, SUBPROTOCOL, {
    ...tls,
    headers: { authorization: `Bearer ${token}` },
  });
  t.after(() => stream.terminate());
  return aSidecar(stream);
}

function fileOf({ pod, policy }: TargetPod, texts: Texts) {
  const owner = `${pod.namespace}/${policy}`;
  const text = texts.get(owner) ?? '';
  return { owner, source: POLICIES[policy], key: 'conf', sha256: digestOf(text), text };
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function apply(namespace: string, ...objects: readonly object[]): Promise<string> {
  return kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }),
  );
}

function keysOf<K extends string>(of: Readonly<Record<K, unknown>>): readonly K[] {
  return Object.keys(of) as K[];
}
