/**
 * Runs the program for ExternalConfigs against a real API server, with its ServiceAccount from the
 * chart. Checks what the program copies, and which writes the account is denied.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { ExternalConfig } from '../../../crds/external-config.ts';
import { configAt } from '../../../external/copy/poll.ts';
import { createExternal } from '../../../external/external.ts';
import { aSource } from '../../../external/testing/a-shop.ts';
import { connect, type Kube } from '../../../lib/kube/client.ts';
import { connectAsAccount } from '../../support/account-client.ts';
import { eventually } from '../../support/api-user.ts';
import { applyDefinitions } from '../../support/definitions.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { bindRole } from '../../support/role-bindings.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const OWN = 'external-system';
const SHOP = 'external-shop';
const NAME = 'external-fleet-reload-external';
const INSTALLED_KINDS =
  /^(ServiceAccount|(Cluster)?Role(Binding)?|ValidatingAdmissionPolicy(Binding)?)$/;
const at = (plural: string, name = '') =>
  `/api/v1/namespaces/${SHOP}/${plural}${name && `/${name}`}`;

type Stored = {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
};
let admin: Kube;
let program: Kube;
let installed = '';

before(async () => {
  await applyDefinitions();
  await Promise.all([OWN, SHOP].map((name) => makeAnew(name)));
  installed = await renderAccountAndRules();
  await kubectl(['apply', '-f', '-'], installed);
  await bindRole(`${NAME}-protected`, `${OWN}:${NAME}`, SHOP);
  admin = await connect({ version: 'test' });
  program = await connectAsAccount(OWN, NAME);
  const make = () =>
    program.create(at('configmaps'), { metadata: { name: 'any' } }, { query: { dryRun: 'All' } });
  await until('the rules hold', () =>
    make().then(
      () => false,
      (error: Error) => /can only write/.test(error.message),
    ),
  );
});
after(async () => {
  await program?.close();
  await admin?.close();
  await kubectl(['delete', '-f', '-', '--ignore-not-found'], installed);
  await kubectl(['delete', 'namespace', OWN, SHOP, '--ignore-not-found', '--wait=false']);
});

test('a file is copied into a ConfigMap and a Secret, kept while the server is away, and gone with its ExternalConfig', async (t) => {
  const server = await aSource(t);
  server.answers((_, to) => to.writeHead(200, { etag: '"v1"' }).end('limit: 5'));
  const ending = new AbortController();
  const silent = () => {};
  const external = createExternal({
    kube: program,
    log: { debug: silent, info: silent, warn: silent, error: silent },
    signal: ending.signal,
    namespaces: [SHOP],
    egressAllow: [],
    egressDeny: [],
    // Bypass the address rules, which forbid loopback addresses.
    locate: async (url) => ({
      origin: url.origin,
      headers: { host: url.host },
      servername: '',
      mayAsk: () => true,
    }),
  });
  t.after(async () => {
    ending.abort();
    await external.stop();
  });

  const http = { address: server.address, file: 'app.yaml' };
  await apply('app', { from: { http }, to: { configMap: { name: 'app' } }, refresh: '1s' });
  await apply('hidden', { from: { http }, to: { secret: { name: 'hidden' } } });
  await until(
    'both are ready',
    async () =>
      (await readyReason('app')) === 'Copied' && (await readyReason('hidden')) === 'Copied',
  );
  const made = await admin.get<Stored>(at('configmaps', 'app'));
  assert.deepEqual(made?.data, { 'app.yaml': 'limit: 5' });
  assert.equal(made?.metadata.annotations?.['fleetreload.dev/version'], 'v1');
  assert.deepEqual((await admin.get<Stored>(at('secrets', 'hidden')))?.data, {
    'app.yaml': Buffer.from('limit: 5').toString('base64'),
  });

  // A restore from a backup drops the owner. The ConfigMap is collected below, so it got it back.
  const restored = { metadata: { ownerReferences: null }, data: { 'app.yaml': 'limit: 1' } };
  await admin.patch(at('configmaps', 'app'), restored, 'merge');
  await until(
    'the restored ConfigMap is up to date',
    async () =>
      (await admin.get<Stored>(at('configmaps', 'app')))?.data?.['app.yaml'] === 'limit: 5',
  );

  server.answers((_, to) => to.writeHead(404).end());
  await until('the status says so', async () => (await readyReason('app')) === 'NotFound');
  assert.deepEqual((await admin.get<Stored>(at('configmaps', 'app')))?.data, {
    'app.yaml': 'limit: 5',
  });

  await admin.remove(configAt(SHOP, 'app'));
  await until(
    'the ConfigMap is gone',
    async () => (await admin.get(at('configmaps', 'app'))) === null,
  );
});

test('the account can neither write nor adopt a ConfigMap that no ExternalConfig owns', async () => {
  await admin.create(at('configmaps'), { metadata: { name: 'theirs' }, data: { a: '1' } });
  const theirs = await admin.get<{ readonly metadata: object }>(at('configmaps', 'theirs'));
  const owner = {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ExternalConfig',
    name: 'app',
    uid: 'made-up',
    controller: true,
  };
  const refusal =
    /this account can only write ConfigMaps and Secrets that belong to an ExternalConfig/;
  for (const ownerReferences of [[], [owner]]) {
    const taken = {
      ...theirs,
      metadata: { ...theirs?.metadata, ownerReferences },
      data: { a: '2' },
    };
    await assert.rejects(program.replace(at('configmaps', 'theirs'), taken), refusal);
  }
  // Our client omits the details of errors about Secrets.
  await assert.rejects(
    program.create(at('secrets'), { metadata: { name: 'new' } }),
    /denied request/,
  );
  const annotations = { 'kubernetes.io/service-account.name': 'default' };
  const token = {
    metadata: { name: 'token', ownerReferences: [owner], annotations },
    type: 'kubernetes.io/service-account-token',
  };
  await assert.rejects(program.create(at('secrets'), token), /denied request/);
  await assert.rejects(program.remove(at('configmaps', 'theirs')), /cannot delete/);
});

test('its account gets tokens only of the listed ServiceAccount, only for STS, and the API server accepts none of them', async () => {
  for (const name of ['reader', 'other'])
    await admin.create(at('serviceaccounts'), { metadata: { name } });
  const requestToken = (name: string, spec: object) =>
    program.create<{ readonly status: { readonly token: string } }>(
      `${at('serviceaccounts', name)}/token`,
      { spec },
    );
  const forSts = { audiences: ['sts.amazonaws.com'], expirationSeconds: 600 };
  const refusal = /can only request tokens for sts\.amazonaws\.com/;
  await eventually(() =>
    assert.rejects(requestToken('reader', { expirationSeconds: 600 }), refusal),
  );
  await assert.rejects(requestToken('reader', { ...forSts, expirationSeconds: 3600 }), refusal);
  await assert.rejects(
    requestToken('other', forSts),
    /cannot create resource "serviceaccounts\/token"/,
  );
  const { status } = await requestToken('reader', forSts);
  await assert.rejects(
    kubectl(['get', '--raw=/api', `--token=${status.token}`]),
    /must be logged in/,
  );
});

async function apply(name: string, spec: object): Promise<void> {
  const object = {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ExternalConfig',
    metadata: { name, namespace: SHOP },
    spec,
  };
  await kubectl(['apply', '-f', '-'], JSON.stringify(object));
}

/** The reason of the condition Ready. */
async function readyReason(name: string): Promise<string | undefined> {
  return (await admin.get<ExternalConfig>(configAt(SHOP, name)))?.status?.conditions?.[0]?.reason;
}

async function renderAccountAndRules(): Promise<string> {
  const values = [
    '--set',
    'externalConfig.enabled=true,secrets.enabled=true',
    '--show-only',
    'templates/external.yaml',
  ];
  const role = `--set-json=externalConfig.awsServiceAccounts=${JSON.stringify([{ namespace: SHOP, name: 'reader' }])}`;
  const rendered = await onCluster(
    'helm',
    'template',
    'external',
    'charts/fleet-reload',
    '-n',
    OWN,
    ...values,
    role,
  );
  const items = parseAllDocuments(rendered)
    .map((document) => document.toJS() as { readonly kind: string } | null)
    .filter((object) => object !== null && INSTALLED_KINDS.test(object.kind));
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}
