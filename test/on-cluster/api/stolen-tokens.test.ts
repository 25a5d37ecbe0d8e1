/**
 * Real tokens of the operator and the ExternalConfig controller try to reach namespaces without the
 * label. Only the chart's RBAC and the admission policies for these two accounts are installed.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import {
  type BoundRole,
  buildRoleBinding,
  CLUSTER_ROLES,
  ROLE_BINDINGS,
} from '../../../lib/access/role-bindings.ts';
import { connect, type Kube, type KubeObject, pathIn, pathOf } from '../../../lib/kube/client.ts';
import { connectAsAccount } from '../../support/account-client.ts';
import { eventually } from '../../support/api-user.ts';
import { helmTemplate, kubectl } from '../../support/kubectl.ts';
import { makeAnew, makeUnlabelled } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const [OWN, SHOP, OUTSIDE] = ['tokens-system', 'tokens-shop', 'tokens-outside'];
const EXCLUDED = 'tokens-excluded';
const CLOSED = [OUTSIDE, EXCLUDED, 'kube-system', OWN];
const NAME = 'tokens-fleet-reload';
const ROLE = { name: `${NAME}-protected`, account: NAME };
const EXTERNAL_ROLE = { name: `${NAME}-external-protected`, account: `${NAME}-external` };
const DRY = { query: { dryRun: 'All' } };
const FORBIDDEN = { status: 403 };
const at = (namespace: string, rest: string) => `/api/v1/namespaces/${namespace}/${rest}`;
const label = (namespace: string, value: string) =>
  kubectl(['label', 'namespace', namespace, `fleetreload.dev/protect${value}`, '--overwrite']);

let admin: Kube;
let operator: Kube;
let external: Kube;
let installed = '';

before(async () => {
  // The label must have no effect on the operator's namespace, kube-system and an excluded
  // namespace.
  await Promise.all([makeAnew(OWN), makeAnew(SHOP), makeAnew(EXCLUDED), makeUnlabelled(OUTSIDE)]);
  await label('kube-system', '=manual');
  installed = await renderAccounts();
  await kubectl(['apply', '-f', '-'], installed);
  admin = await connect({ version: 'test' });
  operator = await connectAsAccount(OWN, ROLE.account);
  external = await connectAsAccount(OWN, EXTERNAL_ROLE.account);
  // New roles and admission policies take a moment to become active.
  await eventually(async () =>
    assert.rejects(tryBinding(OUTSIDE, await bindingOf(ROLE)), /has not opted in/),
  );
  for (const role of [ROLE, EXTERNAL_ROLE])
    await operator.create(pathIn(ROLE_BINDINGS, SHOP), await bindingOf(role));
  await eventually(() =>
    assert.rejects(
      external.create(at(SHOP, 'configmaps'), { metadata: { name: 'a' } }, DRY),
      /can only write/,
    ),
  );
});
after(async () => {
  await Promise.all([operator, external, admin].map((kube) => kube?.close()));
  await label('kube-system', '-');
  await kubectl(['delete', '-f', '-', '--ignore-not-found'], installed);
  await kubectl(['delete', 'namespace', OWN, SHOP, OUTSIDE, EXCLUDED, '--wait=false']);
});

test("the operator's token reads Secrets and logs only in a namespace that has opted in", async () => {
  for (const object of ['secrets/db', 'pods/web/log']) {
    assert.equal(await operator.get(at(SHOP, object)), null);
    for (const namespace of CLOSED)
      await assert.rejects(operator.get(at(namespace, object)), FORBIDDEN);
  }
  for (const path of ['/api/v1/secrets', ...CLOSED.map((it) => at(it, 'secrets'))]) {
    await assert.rejects(operator.list(path), FORBIDDEN);
    await assert.rejects(operator.watch(path, { signal: new AbortController().signal }), FORBIDDEN);
  }
});

test("the operator's token binds no role without the label, in kube-system or in its own namespace", async () => {
  for (const role of [ROLE, EXTERNAL_ROLE])
    for (const namespace of CLOSED)
      await assert.rejects(
        tryBinding(namespace, await bindingOf(role)),
        /has not opted in|cannot opt in/,
      );
  const everywhere = { ...(await bindingOf(ROLE)), kind: 'ClusterRoleBinding' };
  await assert.rejects(
    operator.create(`/apis/${ROLE_BINDINGS.apiVersion}/clusterrolebindings`, everywhere),
    FORBIDDEN,
  );
  const optIn = { metadata: { labels: { 'fleetreload.dev/protect': 'true' } } };
  await assert.rejects(operator.patch(`/api/v1/namespaces/${OUTSIDE}`, optIn, 'merge'), FORBIDDEN);
});

test("the label does not let the operator's token write in an excluded namespace", async () => {
  const ca = { metadata: { name: 'fleetreload-ca' } };
  await operator.create(at(SHOP, 'configmaps'), ca, DRY);
  await assert.rejects(operator.create(at(EXCLUDED, 'configmaps'), ca, DRY), /has not opted in/);
});

test("with the label, the operator's token binds no other role or subject, and creates no RoleBinding that would stay or spread", async () => {
  const good = await bindingOf(ROLE);
  const withSubject = (subject: object) => ({ ...good, subjects: [...good.subjects, subject] });
  const withMetadata = (more: object) => ({ ...good, metadata: { ...good.metadata, ...more } });
  for (const hostile of [
    await bindingOf({ name: NAME, account: NAME }),
    await bindingOf({ ...ROLE, account: EXTERNAL_ROLE.account }),
    withSubject({ kind: 'Group', name: 'system:authenticated' }),
    withSubject({ kind: 'ServiceAccount', name: NAME, namespace: SHOP }),
    withSubject({ kind: 'ServiceAccount', name: NAME }),
    withMetadata({ name: 'second' }),
    withMetadata({ finalizers: ['example.com/stay'] }),
    withMetadata({ ownerReferences: [] }),
    withMetadata({ annotations: { 'replicator.v1.mittwald.de/replicate-to': '.*' } }),
  ])
    await assert.rejects(tryBinding(SHOP, hostile), /account-bindings.* denied request/);
  await assert.rejects(tryBinding(SHOP, await bindingOf({ ...ROLE, name: 'admin' })), FORBIDDEN);
  const bindings = pathIn(ROLE_BINDINGS, SHOP);
  await assert.rejects(operator.patch(`${bindings}/${ROLE.name}`, {}, 'merge'), FORBIDDEN);
  await assert.rejects(operator.remove(`${bindings}/theirs`), FORBIDDEN);
});

test("the operator's token gets no other account's token through the Secrets that it may read in its own namespace", async () => {
  const annotations = { 'kubernetes.io/service-account.name': EXTERNAL_ROLE.account };
  for (const name of ['fleet-reload-ca', 'fleet-reload-digest-key', `${NAME}-webhook-keys`]) {
    const secret = { metadata: { name, annotations }, type: 'kubernetes.io/service-account-token' };
    await assert.rejects(operator.create(at(OWN, 'secrets'), secret), /account-objects' denied/);
  }
  await assert.rejects(
    operator.create(at(OWN, 'serviceaccounts/default/token'), { spec: {} }),
    FORBIDDEN,
  );
});

test("the operator's token changes only the backup labels of a copy", async () => {
  const excluded = { 'velero.io/exclude-from-backup': 'true' };
  for (const plural of ['secrets', 'configmaps']) {
    const name = 'db-0123456789abcdef';
    const labels = { 'fleetreload.dev/copy': 'revision' };
    const aCopy = (metadata: object, data = { a: 'YQ==' }) => ({
      metadata: { name, ...metadata },
      data,
    });
    await operator.create(
      at(SHOP, plural),
      aCopy({ labels: { ...labels, ...excluded }, annotations: excluded }),
      DRY,
    );
    // A restore adds labels that the operator could not set.
    const restored = { ...labels, 'velero.io/restore-name': 'monday' };
    await admin.create(at(SHOP, plural), aCopy({ labels: restored }));
    const path = at(SHOP, `${plural}/${name}`);
    await operator.replace(
      path,
      aCopy({ labels: { ...restored, ...excluded }, annotations: excluded }),
    );
    await operator.replace(path, aCopy({ labels: restored }));
    for (const other of [
      aCopy({ labels: { ...restored, ...excluded } }, { a: 'Yg==' }),
      aCopy({ labels: { ...restored, team: 'shop' } }),
      aCopy({ labels: restored, annotations: { team: 'shop' } }),
    ])
      await assert.rejects(operator.replace(path, other), /account-objects' denied/);
    await admin.create(at(SHOP, plural), aCopy({ name: 'users' }));
    const users = aCopy({ name: 'users', labels: excluded });
    await assert.rejects(
      operator.replace(at(SHOP, `${plural}/users`), users),
      /account-objects' denied/,
    );
  }
});

test("the operator's token creates and watches the metrics token", async () => {
  const name = `${NAME}-metrics-token`;
  await operator.create(at(OWN, 'secrets'), { metadata: { name }, type: 'Opaque' });
  for (const kube of [operator, external]) {
    const query = { fieldSelector: `metadata.name=${name}` };
    assert.equal((await kube.list(at(OWN, 'secrets'), { query })).items.length, 1);
  }
});

test('the ExternalConfig token reads and writes only in a namespace that has opted in, and binds no role', async () => {
  for (const plural of ['secrets', 'configmaps']) {
    assert.equal(await external.get(at(SHOP, `${plural}/db`)), null);
    await external.create(at(SHOP, plural), aTarget(), DRY);
    for (const namespace of CLOSED) {
      await assert.rejects(external.get(at(namespace, `${plural}/db`)), FORBIDDEN);
      await assert.rejects(external.create(at(namespace, plural), aTarget(), DRY), FORBIDDEN);
    }
  }
  await assert.rejects(
    external.create(pathIn(ROLE_BINDINGS, OUTSIDE), await bindingOf(EXTERNAL_ROLE)),
    FORBIDDEN,
  );
});

test("the ExternalConfig token writes no object that another tool would load, but keeps a user's labels", async () => {
  const marks = { 'argocd.argoproj.io/secret-type': 'cluster' };
  for (const path of [at(SHOP, 'secrets'), at(SHOP, 'configmaps')]) {
    for (const hostile of [{ labels: marks }, { annotations: marks }])
      await assert.rejects(external.create(path, aTarget(hostile), DRY), /denied request/);
    const marked = aTarget({ name: 'marked', labels: marks, annotations: marks });
    await admin.create(path, marked);
    await external.replace(`${path}/marked`, { ...marked, data: { a: 'YQ==' } });
    const relabelled = aTarget({ name: 'marked', labels: { other: 'yes' } });
    await assert.rejects(external.replace(`${path}/marked`, relabelled), /denied request/);
  }
});

test('the ExternalConfig token stops writing with the label, even while its RoleBinding exists', async () => {
  await label(SHOP, '-');
  await eventually(() =>
    assert.rejects(external.create(at(SHOP, 'configmaps'), aTarget(), DRY), /has not opted in/),
  );
});

test('an uninstall leaves no RoleBinding behind', async () => {
  await kubectl(['delete', '-f', '-'], installed);
  await until(
    'they are gone',
    async () => (await admin.list(pathIn(ROLE_BINDINGS, SHOP))).items.length === 0,
  );
});

async function bindingOf(role: BoundRole) {
  const owner = await admin.get<KubeObject>(pathOf(CLUSTER_ROLES, { name: role.name }));
  return buildRoleBinding(role, owner?.metadata.uid ?? '', OWN);
}

function tryBinding(namespace: string, binding: object): Promise<unknown> {
  return operator.create(pathIn(ROLE_BINDINGS, namespace), binding, DRY);
}

/**
 * The owner is forged. No cluster serves its version, so the garbage collector leaves the object
 * alone.
 */
function aTarget(metadata: object = {}) {
  const owner = {
    apiVersion: 'fleetreload.dev/v0',
    kind: 'ExternalConfig',
    name: 'a',
    uid: 'a',
    controller: true,
  };
  return { metadata: { name: 'target', ownerReferences: [owner], ...metadata } };
}

async function renderAccounts(): Promise<string> {
  const files = ['access', 'account', 'protected', 'external', 'metrics-token'].map(
    (it) => `--show-only=templates/${it}.yaml`,
  );
  const values = `--set=externalConfig.enabled=true,roles.create=false,excludedNamespaces={${EXCLUDED}}`;
  const rendered = await helmTemplate('tokens', 'charts/fleet-reload', '-n', OWN, values, ...files);
  const items = parseAllDocuments(rendered)
    .map((document) => document.toJS() as { readonly kind: string } | null)
    .filter((object) => /ServiceAccount|Role|AdmissionPolicy/.test(object?.kind ?? ''));
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}
