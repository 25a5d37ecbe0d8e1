/**
 * The chart's admission policies must stop a tenant with the role `edit` from writing the
 * operator's copies. No operator runs in this test.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { applyDefinitions } from '../../support/definitions.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const SHOP = 'kept-shop';
const ELSEWHERE = 'kept-blog';
const RELEASE = 'kept-release';
const TENANT = 'kept-tenant';
const OPERATOR = `system:serviceaccount:${RELEASE}:${RELEASE}-fleet-reload`;
const REVISION = 'web-3f2a9c01d2e4b6a8';
const RULE_KINDS = [
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'Role',
  'RoleBinding',
];

let rules = '';

before(async () => {
  await applyDefinitions();
  await setUp();
});

async function setUp(): Promise<void> {
  await Promise.all([SHOP, ELSEWHERE].map(makeAnew));
  for (const namespace of [SHOP, ELSEWHERE])
    await kubectl([
      'create',
      'rolebinding',
      TENANT,
      '-n',
      namespace,
      '--clusterrole=edit',
      `--user=${TENANT}`,
    ]);
  rules = await rulesOfChart();
  await kubectl(['apply', '-f', '-'], rules);
  await kubectl(['apply', '-f', '-'], JSON.stringify(POLICY));
  const status = { observedSources: [{ kind: 'ConfigMap', name: 'web', resourceVersion: '1' }] };
  await kubectl([
    'patch',
    'rp',
    'web',
    '-n',
    SHOP,
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status }),
  ]);
  // New admission policies take a moment to become active.
  await until('the rules hold', async () =>
    REFUSED.test(await write(TENANT, 'create', aConfigMap(REVISION, REVISION_LABELS), DRY)),
  );
  await createCopiesAsOperator();
}

async function createCopiesAsOperator(): Promise<void> {
  for (const object of [
    aConfigMap(REVISION, REVISION_LABELS),
    aConfigMap('web-stable', STABLE_LABELS),
    aConfigMap('fleetreload-ca'),
  ])
    assert.equal(await write(OPERATOR, 'create', object), '');
}

after(async () => {
  await kubectl(['delete', '-f', '-', '--ignore-not-found'], rules);
  await kubectl(['delete', 'namespace', SHOP, ELSEWHERE, '--ignore-not-found', '--wait=false']);
});

test('the operator can write revisions, stable copies and its CA', async () => {
  await kubectl(['delete', 'configmap', REVISION, 'web-stable', 'fleetreload-ca', '-n', SHOP]);
  await createCopiesAsOperator();
  assert.equal(await write(OPERATOR, 'replace', aConfigMap('web-stable', STABLE_LABELS, 'v2')), '');
});

for (const name of [REVISION, 'web-stable', 'fleetreload-ca'])
  test(`a tenant cannot edit, unlabel, replace or delete ${name}`, async () => {
    const asTenant = ['configmap', name, '-n', SHOP, '--as', TENANT];
    assert.match(
      await write(TENANT, 'replace', aConfigMap(name, REVISION_LABELS, 'evil')),
      REFUSED,
    );
    assert.match(await write(TENANT, 'replace', aConfigMap(name)), REFUSED);
    assert.match(await refusalOf(['label', ...asTenant, 'fleetreload.dev/copy-']), REFUSED);
    assert.match(await refusalOf(['delete', ...asTenant]), REFUSED);
  });

test('a tenant can name an object like a copy, but cannot give it our label', async () => {
  assert.match(
    await write(TENANT, 'create', aConfigMap('web-0123456789abcdef', REVISION_LABELS)),
    REFUSED,
  );
  assert.equal(await write(TENANT, 'create', aConfigMap('web-0123456789abcdef')), '');
  assert.match(
    await refusalOf([
      'label',
      'configmap',
      'web-0123456789abcdef',
      '-n',
      SHOP,
      '--as',
      TENANT,
      'fleetreload.dev/copy=revision',
    ]),
    REFUSED,
  );
});

test('a tenant cannot create the placeholder that pods refer to for a missing source', async () => {
  const absent = aConfigMap('web-0000000000000000');
  await until('the rule holds', async () =>
    REFUSED.test(await write(TENANT, 'create', absent, DRY)),
  );
  assert.match(await write(TENANT, 'create', { ...absent, kind: 'Secret' }), REFUSED);
});

test('an operator of other namespaces writes nothing here', async () => {
  const other = 'system:serviceaccount:elsewhere:elsewhere-fleet-reload';
  await kubectl([
    'create',
    'rolebinding',
    'other',
    '-n',
    SHOP,
    '--clusterrole=edit',
    `--user=${other}`,
  ]);
  assert.match(await write(other, 'replace', aConfigMap(REVISION, REVISION_LABELS, 'v2')), REFUSED);
});

test('no rule has policies as its parameters', () => {
  // The API server would evaluate such a rule once per policy for every new ConfigMap, and not at
  // all for up to 30 s after it starts.
  const specs = parseAllDocuments(rules).map(
    (document) => (document.toJS() as { readonly spec?: object }).spec ?? {},
  );
  assert.ok(specs.some((spec) => 'matchConditions' in spec));
  assert.deepEqual(
    specs.filter((spec) => 'paramKind' in spec),
    [],
  );
});

test('a cluster admin can restore a copy and delete the namespace', async (t) => {
  t.after(setUp);
  await kubectl(['delete', 'configmap', REVISION, '-n', SHOP]);
  await kubectl(
    ['create', '-n', SHOP, '-f', '-'],
    JSON.stringify(aConfigMap(REVISION, REVISION_LABELS)),
  );
  await kubectl(['delete', 'namespace', SHOP, '--timeout=60s']);
});

const REFUSED = /is (managed|reserved) by Fleet Reload/;
const REVISION_LABELS = { 'fleetreload.dev/copy': 'revision' };
const STABLE_LABELS = { 'fleetreload.dev/copy': 'stable' };
const DRY = ['--dry-run=server'];
const POLICY = {
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata: { name: 'web', namespace: SHOP },
  spec: {
    sources: [{ configMap: { name: 'web' } }],
    targets: { selector: { matchLabels: { app: 'web' } } },
    handle: { http: { port: 8080, path: '/reload' } },
  },
};

function aConfigMap(name: string, labels: object = {}, version = 'v1') {
  const text = Buffer.from(version).toString('base64');
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, labels },
    data: { version: text },
  };
}

/** Returns the error, or an empty string on success. */
function write(
  by: string,
  verb: 'create' | 'replace',
  object: object,
  flags: readonly string[] = [],
  namespace = SHOP,
): Promise<string> {
  return refusalOf(
    [verb, '-n', namespace, '--as', by, ...flags, '-f', '-'],
    JSON.stringify(object),
  );
}

async function refusalOf(args: readonly string[], input = ''): Promise<string> {
  return await kubectl(args, input).then(
    () => '',
    (error: Error) => error.message,
  );
}

/** The admission policies and Roles of a release that manages one namespace. */
async function rulesOfChart(): Promise<string> {
  const values = ['--set', `namespaces={${SHOP}}`, '--set', 'secrets.enabled=true'];
  const rendered = await onCluster(
    'helm',
    'template',
    RELEASE,
    'charts/fleet-reload',
    '-n',
    RELEASE,
    ...values,
  );
  return parseAllDocuments(rendered)
    .map(
      (document) =>
        document.toJS() as {
          readonly kind: string;
          readonly metadata: { readonly namespace?: string };
        } | null,
    )
    .filter(
      (object) =>
        object !== null &&
        RULE_KINDS.includes(object.kind) &&
        [undefined, SHOP].includes(object.metadata.namespace),
    )
    .map((object) => JSON.stringify(object))
    .join('\n---\n');
}
