/**
 * The permissions of the chart's accounts in each mode, as the API server lists them. Only the RBAC
 * objects are installed.
 */

import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { isGolden } from '../../support/golden.ts';
import { helmTemplate, kubectl } from '../../support/kubectl.ts';
import { until } from '../../support/until.ts';

const OPERATOR_NAMESPACE = 'rights-system';
const [SHOP, BLOG] = ['rights-shop', 'rights-blog'];
/** The name of both the namespace and the ServiceAccount of `helm test`. */
const TEST = 'rights-fleet-reload-test';
const NAMESPACES = [OPERATOR_NAMESPACE, SHOP, BLOG];
const MARKER_LABEL = 'rights-marker';

/** The Helm values of each mode, by the name of its golden file in may/. */
const MODES: Readonly<Record<string, readonly string[]>> = {
  cluster: ['secrets.enabled=false'],
  'cluster-and-its-secrets': [],
  shop: [`namespaces={${SHOP}}`, 'secrets.enabled=false'],
  'shop-and-its-secrets': [`namespaces={${SHOP}}`],
};

before(async () => {
  for (const name of NAMESPACES) await kubectl(['create', 'namespace', name]);
});
after(async () => {
  await kubectl(['delete', 'clusterroles,clusterrolebindings', '-l', MARKER_LABEL]);
  await kubectl(['delete', 'namespace', ...NAMESPACES, TEST, '--ignore-not-found', '--wait=false']);
});

for (const [mode, values] of Object.entries(MODES))
  test(`the operator of ${mode} may do what may/${mode}.txt lists, and no more`, async () => {
    const roles = await renderRoles(values);
    await applyRoles(roles);
    try {
      const listed = await listPermissions('rights-fleet-reload', NAMESPACES);
      isGolden(`${import.meta.dirname}/may/${mode}.txt`, listed);
    } finally {
      await kubectl(['delete', '-f', '-', '--ignore-not-found'], roles);
    }
  });

test('the webhook may read policies, workloads and its configuration, remove bounds and detached pods, and in its own namespace read its keys, and nothing else', async () => {
  const roles = await renderRoles([]);
  await applyRoles(roles);
  try {
    isGolden(
      `${import.meta.dirname}/may/webhook.txt`,
      await listPermissions('rights-fleet-reload-webhook', NAMESPACES),
    );
  } finally {
    await kubectl(['delete', '-f', '-', '--ignore-not-found'], roles);
  }
});

test('helm test may edit only in its temporary namespace', async () => {
  const roles = await renderRoles([], true);
  await applyRoles(roles);
  isGolden(
    `${import.meta.dirname}/may/helm-test.txt`,
    await listPermissions(TEST, [TEST, OPERATOR_NAMESPACE, SHOP]),
  );
});

/**
 * Renders the chart's accounts and Roles. With `ofTest`, renders those of its hooks and the test
 * namespace instead.
 */
async function renderRoles(values: readonly string[], ofTest = false): Promise<string> {
  const set = values.flatMap((value) => ['--set', value]);
  const rendered = await helmTemplate(
    'rights',
    'charts/fleet-reload',
    '-n',
    OPERATOR_NAMESPACE,
    ...set,
  );
  return parseAllDocuments(rendered)
    .map((document) => document.toJS() as Rendered | null)
    .filter((object) => object !== null)
    .filter(
      ({ kind, metadata }) =>
        KINDS.test(kind) && (metadata.annotations?.['helm.sh/hook'] !== undefined) === ofTest,
    )
    .map((object) => JSON.stringify(object))
    .join('\n---\n');
}

type Rendered = {
  readonly kind: string;
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
};
const KINDS = /^(Namespace|ServiceAccount|(Cluster)?Role(Binding)?)$/;

/**
 * The output of `kubectl auth can-i --list`, without the permissions of all accounts, which vary by
 * Kubernetes version.
 */
async function listPermissions(account: string, namespaces: readonly string[]): Promise<string> {
  const commonRows = new Set(await rowsOf('nobody', OPERATOR_NAMESPACE));
  const lists = namespaces.map(async (namespace) => {
    const granted = (await rowsOf(account, namespace)).filter((row) => !commonRows.has(row));
    return `in ${namespace}\n${granted
      .toSorted((a, b) => (a < b ? -1 : 1))
      .map((row) => `  ${row}\n`)
      .join('')}`;
  });
  return (await Promise.all(lists)).join('');
}

async function rowsOf(account: string, namespace: string): Promise<readonly string[]> {
  const as = `system:serviceaccount:${OPERATOR_NAMESPACE}:${account}`;
  const [, ...rows] = (await kubectl(['auth', 'can-i', '--list', '--as', as, '-n', namespace]))
    .trimEnd()
    .split('\n');
  // The verbs of two roles come in any order.
  const sortVerbs = (verbs: string) => verbs.split(' ').toSorted().join(' ');
  return rows.map((row) => row.replace(/ +/g, ' ').replace(/[a-z ]+(?=\]$)/, sortVerbs));
}

/**
 * Applies the roles, and waits until the API server's authorizer has seen them. It watches each of
 * the four RBAC kinds in order. So it has seen all earlier changes when it knows a marker of each
 * kind.
 */
async function applyRoles(roles: string): Promise<void> {
  const name = `rights-marker-${randomUUID()}`;
  const markers = ['Role', 'ClusterRole'].map((kind) => markerOf(kind, name)).join('\n---\n');
  await kubectl(['apply', '-f', '-'], `${roles}\n---\n${markers}`);
  await until('the authorizer knows the markers', async () => {
    const granted = await kubectl(['auth', 'can-i', '--list', '--as', name, '-n', SHOP]);
    return granted.includes('marker-of-Role') && granted.includes('marker-of-ClusterRole');
  });
}

/**
 * A role and its binding to the user `name`. They grant access to a ConfigMap that does not exist.
 */
function markerOf(kind: string, name: string): string {
  const metadata = `{ name: ${name}, namespace: ${SHOP}, labels: { ${MARKER_LABEL}: "" } }`;
  return `
apiVersion: rbac.authorization.k8s.io/v1
kind: ${kind}
metadata: ${metadata}
rules: [{ apiGroups: [""], resources: [configmaps], resourceNames: [marker-of-${kind}], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ${kind}Binding
metadata: ${metadata}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ${kind}, name: ${name} }
subjects: [{ kind: User, name: ${name} }]`;
}
