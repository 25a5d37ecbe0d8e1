/**
 * Tests our Kubernetes client on a real API server. A TCP proxy injects network faults, and
 * `proxy.made()` counts its connections so far.
 */

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect, connectAs, type Kube, pathOf } from '../../../lib/kube/client.ts';
import { loadServiceAccount } from '../../../lib/kube/credentials.ts';
import { isKube } from '../../../lib/kube/errors.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { HANG_MS, until } from '../../support/until.ts';

const NAMESPACE = `client-${process.pid}`;
const at = (plural: string, name?: string, apiVersion = 'v1') =>
  pathOf({ apiVersion, plural }, { namespace: NAMESPACE, ...(name && { name }) });
const configMap = (name: string, data: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
});
type ConfigMap = {
  metadata: {
    name: string;
    uid: string;
    resourceVersion: string;
    managedFields?: { manager: string }[];
  };
  data?: Record<string, string>;
};

let kube: Kube;
let proxy: FaultProxy;
before(async () => {
  kube = await connect({ version: 'test', timeoutMs: HANG_MS });
  const { hostname, port } = new URL(kube.server);
  proxy = await createFaultProxy({ host: hostname, port: Number(port) });
  await kube.create('/api/v1/namespaces', { metadata: { name: NAMESPACE } });
});
after(async () => {
  await kube.remove(`/api/v1/namespaces/${NAMESPACE}`);
  await kube.close();
  await proxy.close();
});

test('a missing object is null, and an unknown kind is an error', async () => {
  assert.equal(await kube.get(at('configmaps', 'nobody')), null);
  assert.equal(await kube.remove(at('configmaps', 'nobody')), false);
  await assert.rejects(kube.get(at('nothings', 'a')), { kind: 'refusal', reason: 'UnknownKind' });
  await assert.rejects(kube.get(at('nothings', 'a', 'nowhere.example/v1')), {
    kind: 'refusal',
    reason: 'UnknownKind',
  });
});

test('a metadata-only list with no matches is empty', async () => {
  const { items } = await kube.list(at('secrets'), {
    query: { labelSelector: 'no=such' },
    metadataOnly: true,
  });
  assert.deepEqual(items, []);
});

test('an object is made, read, replaced, patched in three ways, listed and removed', async () => {
  const made = await kube.create<ConfigMap>(at('configmaps'), configMap('a', { x: '1' }));
  const replaced = await kube.replace<ConfigMap>(at('configmaps', 'a'), {
    ...made,
    data: { x: '2' },
  });
  assert.deepEqual(replaced.data, { x: '2' });
  const path = at('configmaps', 'a');
  assert.deepEqual(
    (await kube.patch<ConfigMap>(path, { data: { x: null, y: '3' } }, 'merge')).data,
    { y: '3' },
  );
  assert.deepEqual(
    (await kube.patch<ConfigMap>(path, [{ op: 'add', path: '/data/z', value: '4' }], 'json')).data,
    { y: '3', z: '4' },
  );
  const applied = await kube.patch<ConfigMap>(path, configMap('a', { w: '5' }), 'apply', {
    query: { force: true },
  });
  assert.deepEqual(applied.data, { w: '5', y: '3', z: '4' });
  assert.deepEqual(
    [...new Set(applied.metadata.managedFields?.map(({ manager }) => manager))],
    ['fleet-reload'],
  );
  const { items } = await kube.list<ConfigMap>(at('configmaps'), {
    query: { fieldSelector: 'metadata.name=a' },
    metadataOnly: true,
  });
  assert.deepEqual(
    items.map((item) => [item.metadata.name, item.data]),
    [['a', undefined]],
  );
  await assert.rejects(kube.remove(path, { preconditions: { uid: 'another' } }), {
    reason: 'Conflict',
  });
  assert.equal(await kube.remove(path), true);
});

test('a conflicting write and a duplicate create are refused with a reason', async () => {
  const made = await kube.create<ConfigMap>(at('configmaps'), configMap('twice'));
  await assert.rejects(kube.create(at('configmaps'), configMap('twice')), {
    kind: 'refusal',
    reason: 'AlreadyExists',
  });
  await kube.replace(at('configmaps', 'twice'), { ...made, data: { by: 'one' } });
  await assert.rejects(kube.replace(at('configmaps', 'twice'), { ...made, data: { by: 'two' } }), {
    kind: 'refusal',
    reason: 'Conflict',
    status: 409,
  });
});

test('two hundred reads at once share eight connections, and a watch has one of its own', async () => {
  const proxiedKube = await connect({
    version: 'test',
    server: `https://127.0.0.1:${proxy.port}`,
    timeoutMs: HANG_MS,
  });
  const before = proxy.made();
  await Promise.all(Array.from({ length: 200 }, () => proxiedKube.list(at('configmaps'))));
  assert.ok(proxy.made() - before <= 8, `${proxy.made() - before} connections`);
  const stop = new AbortController();
  const calls = proxy.made();
  await proxiedKube.watch(at('configmaps'), { signal: stop.signal });
  assert.equal(proxy.made() - calls, 1);
  stop.abort();
  await proxiedKube.close();
});

test('a server that is away, silent or resets is an outage, and the next call after it works', async () => {
  const proxiedKube = await connect({
    version: 'test',
    server: `https://127.0.0.1:${proxy.port}`,
    timeoutMs: 300,
  });
  // Only the call to the silent server has the client's short timeout.
  const patiently = { timeoutMs: HANG_MS };
  proxy.stall();
  const made = proxy.made();
  const reset = assert.rejects(proxiedKube.get(at('configmaps', 'a'), patiently), {
    kind: 'outage',
    reason: 'ECONNRESET',
  });
  await until('it dials', () => proxy.made() > made);
  proxy.reset();
  await reset;
  await proxy.refuse();
  await assert.rejects(proxiedKube.get(at('configmaps', 'a'), patiently), {
    kind: 'outage',
    reason: 'ECONNREFUSED',
  });
  await proxy.accept();
  await assert.rejects(proxiedKube.get(at('configmaps', 'a')), {
    kind: 'outage',
    reason: 'Timeout',
    status: null,
  });
  proxy.resume();
  assert.equal(await proxiedKube.get(at('configmaps', 'nobody'), patiently), null);
  await proxiedKube.close();
});

test("an aborted call fails with the caller's reason, and does not count as an outage", async () => {
  const proxiedKube = await connect({
    version: 'test',
    server: `https://127.0.0.1:${proxy.port}`,
    timeoutMs: HANG_MS,
  });
  const stop = new AbortController();
  proxy.stall();
  const call = proxiedKube.get(at('configmaps', 'a'), { signal: stop.signal });
  stop.abort(new Error('enough'));
  await assert.rejects(call, { message: 'enough' });
  await assert.rejects(proxiedKube.get(at('configmaps', 'a'), { signal: stop.signal }), {
    message: 'enough',
  });
  proxy.resume();
  await proxiedKube.close();
});

test('in a pod, the token is read again as soon as it is refused', async (t) => {
  await kube.create(at('serviceaccounts'), { metadata: { name: 'robot' } });
  const request = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    spec: { expirationSeconds: 600 },
  };
  const { status } = await kube.create<{ status: { token: string } }>(
    `${at('serviceaccounts', 'robot')}/token`,
    request,
  );
  const root = await kube.get<ConfigMap>(
    pathOf(
      { apiVersion: 'v1', plural: 'configmaps' },
      { namespace: 'default', name: 'kube-root-ca.crt' },
    ),
  );
  const podRoot = await mkdtemp(join(tmpdir(), 'fleet-reload-'));
  t.after(() => rm(podRoot, { recursive: true }));
  const folder = join(podRoot, 'var/run/secrets/kubernetes.io/serviceaccount');
  await assert.rejects(loadServiceAccount(podRoot), /the pod has no ServiceAccount token/);
  await mkdir(folder, { recursive: true });
  const write = (file: string, text: string) => writeFile(join(folder, file), text);
  await Promise.all([
    write('token', 'expired'),
    write('ca.crt', root?.data?.['ca.crt'] ?? ''),
    write('namespace', `${NAMESPACE}\n`),
  ]);

  const { hostname, port } = new URL(kube.server);
  Object.assign(process.env, { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port });
  const pod = connectAs(await loadServiceAccount(podRoot), { version: 'test', timeoutMs: HANG_MS });
  assert.equal(pod.namespace, NAMESPACE);
  await assert.rejects(pod.list('/api/v1/namespaces'), { status: 401 });
  await write('token', 'two\nlines');
  await assert.rejects(pod.list('/api/v1/namespaces'), /^(?!.*two).*the token has a line break/);
  await write('token', status.token);
  const who = await pod.create<{ status: { userInfo: { username: string } } }>(
    '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'SelfSubjectReview',
    },
  );
  assert.equal(who.status.userInfo.username, `system:serviceaccount:${NAMESPACE}:robot`);
  await assert.rejects(
    pod.list('/api/v1/namespaces'),
    (error) => isKube(error, 'Forbidden') && error.kind === 'refusal',
  );
  await pod.close();
});
