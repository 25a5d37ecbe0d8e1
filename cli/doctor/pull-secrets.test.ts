import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallOptions, Kube } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { renderFinding } from './checks.ts';
import { checkPullSecrets, describeMissingPullSecrets } from './pull-secrets.ts';

const FORBIDDEN = new KubeError('forbidden', { status: 403, reason: 'Forbidden' });
const labels = { 'fleetreload.dev/protect': 'true' };
const NAMESPACES = [
  ...['shop', 'blog', 'wiki'].map((name) => ({ metadata: { name, labels } })),
  { metadata: { name: 'plain' } },
];

/** Of the protected namespaces, only `shop` has the Secret `login`. */
function aCluster(namespace: string, { secrets = 'login', forbidden = /^$/ } = {}) {
  const aDeployment = (name: string, container: object) => ({
    metadata: { name, namespace: 'system' },
    spec: { template: { spec: { containers: [container] } } },
  });
  const args = secrets === '' ? [] : [`--sidecar-pull-secrets=${secrets}`];
  const deployments = [
    aDeployment('ours', { name: 'operator' }),
    aDeployment('ours-webhook', { name: 'webhook', args }),
  ];
  const listItems = (path: string, options: CallOptions) => {
    if (forbidden.test(path)) throw FORBIDDEN;
    if (path.endsWith('/deployments')) return deployments;
    if (path.endsWith('/namespaces')) return NAMESPACES;
    assert.ok(options.metadataOnly, "a Secret's content is not read");
    assert.equal(options.query?.['fieldSelector'], 'metadata.name=login');
    return /v1\/(namespaces\/shop\/)?secrets$/.test(path)
      ? [{ metadata: { name: 'login', namespace: 'shop' } }]
      : [];
  };
  const kube = {
    get: async (path: string) => NAMESPACES.find((it) => path.endsWith(`/${it.metadata.name}`)),
    list: async (path: string, options: CallOptions) => ({
      metadata: {},
      items: listItems(path, options),
    }),
  } as unknown as Kube;
  return { kube, namespace };
}

const ONLY_OWN = { forbidden: /v1\/secrets$/ };

for (const [namespace, options, expected, reason] of [
  ['blog', {}, /^✗ blog has .*login is missing in blog, wiki, so/, 'fails for its own namespace'],
  ['shop', {}, /^\? each .*login is missing in blog, wiki, so/, 'names the other namespaces'],
  ['blog', ONLY_OWN, /^✗ .*missing in blog, so/, "checks a tenant's own namespace"],
  [
    'shop',
    ONLY_OWN,
    /^✓ shop has the sidecar's pull Secret login\n$/,
    'ticks a Secret that exists',
  ],
  ['plain', ONLY_OWN, /^$/, 'asks no Secret of a namespace without the label'],
  ['blog', { forbidden: /secrets$/ }, /^$/, 'claims nothing if it may not list Secrets'],
  ['blog', { secrets: '' }, /^$/, 'says nothing if the chart names no pull Secret'],
] as const)
  test(`doctor ${reason}`, async () => {
    const findings = await checkPullSecrets(aCluster(namespace, options));
    assert.match(findings.map(renderFinding).join(''), expected);
  });

test('status names the protected namespaces that it shows, and that lack the Secret', async () => {
  const describe = async (namespace: string, everywhere: boolean) =>
    (await describeMissingPullSecrets(aCluster(namespace), everywhere)).join();
  assert.match(await describe('shop', true), /login is missing in blog, wiki, so/);
  assert.match(await describe('blog', false), /login is missing in blog, so/);
  assert.equal(await describe('shop', false), '');
});
