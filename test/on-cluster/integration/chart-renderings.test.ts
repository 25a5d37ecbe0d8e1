/** Renders the chart with default and other values. Needs no cluster. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { REVIEW_MS } from '../../../operator/webhook/webhook.ts';
import { isGolden } from '../../support/golden.ts';
import { onCluster } from '../../support/kubectl.ts';

const CHART = 'charts/fleet-reload';
const render = (...values: readonly string[]) =>
  onCluster(
    'helm',
    'template',
    'fleet-reload',
    CHART,
    '-n',
    'fleet-reload-system',
    ...values.flatMap((value) => ['--set', value]),
  );
const DEFAULTS = await render();

test('helm lint passes', async () => {
  await onCluster('helm', 'lint', '--strict', CHART);
});

test('the CRDs have selectable fields, except on Kubernetes 1.30', async () => {
  const renderFor = (version: string) =>
    onCluster('helm', 'template', CHART, '--kube-version', version);
  assert.match(await renderFor('1.31.0'), /selectableFields:\n +- jsonPath: .spec.className/);
  assert.doesNotMatch(await renderFor('1.30.9'), /selectableFields|- jsonPath: /);
});

test('no budget of ours keeps a crashing pod from being evicted', async () => {
  const budgets = parseAllDocuments(await render('externalConfig.enabled=true')).filter(
    (it) => it.get('kind') === 'PodDisruptionBudget',
  );
  assert.deepEqual(
    budgets.map((it) => it.getIn(['spec', 'unhealthyPodEvictionPolicy'])),
    ['AlwaysAllow', 'AlwaysAllow'],
  );
});

test('an unknown value is refused by name', async () => {
  await assert.rejects(render('replica=3'), /additional properties 'replica' not allowed/);
});

for (const [values, expectedError] of [
  ['webhook=null', /--reset-then-reuse-values/],
  ['webhook.port=9090', /must differ/],
  ['metrics.public=true,metrics.tokenSecret=scrape', /exclude each other/],
  ['webhook.port=10250,webhook.hostNetwork=true', /belongs to the kubelet/],
  ['webhook.dnsPolicy=ClusterFirst,webhook.hostNetwork=true', /cannot find the operator/],
  ['egress.allow[0].host=a,egress.allow[0].namespace=shop', /'namespace' not allowed/],
  [
    'networkPolicy.webhookFrom[0].ipBlock.cidr=10.0.0.0/8,webhook.hostNetwork=true,webhook.port=9444',
    /has no effect/,
  ],
  ['webhook.failurePolicy=Fail', /set networkPolicy.webhookFrom .* or set webhook.clientCa/],
  [
    'webhook.failurePolicy=Fail,networkPolicy.webhookFrom[0].ipBlock.cidr=10.0.0.0/8,networkPolicy.enabled=false',
    /needs networkPolicy.enabled/,
  ],
  ['proxy.url=http://proxy:3128', /set both proxy.url and proxy.hosts/],
  ['proxy.url=http://me:sesame@proxy,proxy.hosts={a.test}', /proxy\/url/],
] as const)
  test(`Helm refuses ${values}`, () => assert.rejects(render(values), expectedError));

for (const limit of ['webhook.clientCa=ca', 'networkPolicy.webhookFrom[0].ipBlock.cidr=10.0.0.0/8'])
  test(`Helm accepts the failure policy Fail with ${limit}`, () =>
    assert.doesNotReject(render(`webhook.failurePolicy=Fail,${limit}`)));

test('the documented values for several tenants close what they promise', async () => {
  const page = readFileSync('docs/operations/security.md', 'utf8');
  const [, example = ''] = /with several tenants\n.*?```yaml\n(.*?)```/s.exec(page) ?? [];
  const values = Object.entries(parse(example) as object).map(
    ([key, value]) => `--set-json=${key}=${JSON.stringify(value)}`,
  );
  const rendered = await onCluster(
    'helm',
    'template',
    'fleet-reload',
    CHART,
    '--set=externalConfig.enabled=true,serviceMonitor.enabled=true,webhook.port=9444',
    ...values,
  );
  const documents = parseAllDocuments(rendered);
  const find = (kind: string, suffix = '') =>
    documents.find(
      (it) => it.get('kind') === kind && it.getIn(['metadata', 'name']) === `fleet-reload${suffix}`,
    );

  assert.deepEqual(
    JSON.parse(JSON.stringify(find('NetworkPolicy', '-webhook')?.getIn(['spec', 'ingress']))),
    [
      { ports: [{ protocol: 'TCP', port: 9444 }], from: [{ ipBlock: { cidr: '172.16.0.0/28' } }] },
      { ports: [{ protocol: 'TCP', port: 9090 }] },
    ],
  );
  for (const suffix of ['', '-external'])
    assert.match(
      JSON.stringify(find('Deployment', suffix)),
      /"--egress-allow=prometheus.shop-monitoring\?port=9090&namespace=shop"/,
    );
  for (const object of [find('Deployment'), find('Deployment', '-webhook'), find('ServiceMonitor')])
    assert.match(JSON.stringify(object), /metrics-token/);
  assert.match(JSON.stringify(find('ValidatingAdmissionPolicy', '-account-bindings')), /argocd/);
});

test("each pod selects Linux, also beside the user's node selector", async () => {
  const rendered = await render('externalConfig.enabled=true', 'nodeSelector.pool=system');
  const pods = rendered.split(/^---$/m).filter((it) => /^kind: (Deployment|Job|Pod)$/m.test(it));
  assert.equal(pods.length, 7);
  for (const pod of pods) assert.match(pod, /nodeSelector:[\s{]+kubernetes.io\/os: linux/);
});

test("each pod has the user's tolerations, labels and annotations", async () => {
  const rendered = await render(
    'externalConfig.enabled=true',
    'tolerations[0].key=pool',
    'podLabels.mesh=off',
    'podLabels.app=ours',
    'podAnnotations.mesh=off',
  );
  type Pod = {
    metadata?: { labels?: { mesh?: string }; annotations?: { mesh?: string } };
    spec: { tolerations?: unknown[]; template?: Pod };
  };
  const owners = parseAllDocuments(rendered).filter((it) =>
    /^(Deployment|Job|Pod)$/.test(String(it.get('kind'))),
  );
  assert.equal(owners.length, 7);
  for (const owner of owners) {
    assert.deepEqual(owner.errors, []);
    const object = owner.toJS() as Pod;
    const { metadata, spec } = object.spec.template ?? object;
    assert.deepEqual([metadata?.labels?.mesh, metadata?.annotations?.mesh], ['off', 'off']);
    assert.deepEqual(spec.tolerations?.[0], { key: 'pool' });
  }
});

for (const [broker, expectedError] of [
  [
    ['kafka.address=tcp://kafka:9092', 'kafka.topic=a', 'kafka.mechanisn=PLAIN'],
    /'mechanisn' not allowed/,
  ],
  [
    ['kafka.address=tcp://kafka:9092', 'kafka.topic=a', 'kafka.mechanism=plain'],
    /kafka\/mechanism/,
  ],
  [['kafka.address=kafka:9092', 'kafka.topic=a'], /kafka\/address/],
  [
    ['rabbitmq.address=tcp://rabbitmq:5672', 'rabbitmq.exchange=a', 'rabbitmq.routingkey=a'],
    /'routingkey' not allowed/,
  ],
  [['sqs.queue=rollouts', 'sqs.region=eu-central-1'], /sqs\/queue/],
] as const)
  test(`a typo in a broker is refused by Helm, before the program would exit: ${broker.join(' ')}`, async () => {
    const receiver = [
      'name=bus',
      'kind=CloudEvents',
      'secret=bus',
      ...broker.map((field) => `broker.${field}`),
    ];
    await assert.rejects(
      render(
        'externalConfig.enabled=true',
        ...receiver.map((field) => `messages.receivers[0].${field}`),
      ),
      expectedError,
    );
  });

test('by default the rendering is test/on-cluster/integration/charts/default.yaml, apart from the CRDs', async () => {
  isGolden(join(import.meta.dirname, 'charts/default.yaml'), await render('crds.install=false'));
});

test('the timeouts of all calls for one write add up to at most 5 s, and the webhook answers within each', () => {
  type Entry = {
    timeoutSeconds: number;
    reinvocationPolicy?: string;
    rules: { operations: string[]; resources: string[] }[];
  };
  const entries = parseAllDocuments(DEFAULTS).flatMap(
    (it) => (it.toJS() as { webhooks?: Entry[] } | null)?.webhooks ?? [],
  );
  const totals = new Map<string, number>();
  for (const { timeoutSeconds, reinvocationPolicy, rules } of entries) {
    const calls = reinvocationPolicy === 'IfNeeded' ? 2 : 1;
    const writes = rules.flatMap(({ operations, resources }) =>
      operations.map((it) => `${it} ${resources.join()}`),
    );
    for (const write of writes)
      totals.set(write, (totals.get(write) ?? 0) + calls * timeoutSeconds);
  }
  for (const [write, seconds] of totals) assert.ok(seconds <= 5, `${write} may wait ${seconds} s`);
  const [first = 0, repeated = 0] = entries.map(({ timeoutSeconds }) => timeoutSeconds * 1000);
  assert.ok(REVIEW_MS.first < first && REVIEW_MS.repeated < repeated);
});

test('a release with another name and namespace does not refer to the default release', async () => {
  const lines = (await onCluster('helm', 'template', 'blue', CHART, '-n', 'ops'))
    // The operator's field manager and the sidecar have one name in all releases.
    .replace("manager === 'fleet-reload'", '')
    .replace('/^fleet-reload($$|-for-)/', '')
    .split('\n')
    .map((line) => line.trim());
  assert.deepEqual(
    new Set(
      lines.filter((line) => /(?<!blue-)fleet-reload/.test(line) && !/^#|^description:/.test(line)),
    ),
    FIXED_NAME_LINES,
  );
});

/** The lines that contain "fleet-reload" regardless of the release name. */
const FIXED_NAME_LINES = new Set([
  'app.kubernetes.io/name: fleet-reload',
  'helm.sh/chart: fleet-reload-0.2.0',
  '- --sidecar-image=localhost/fleet-reload-sidecar:dev',
  'image: localhost/fleet-reload-operator:dev',
  "&& request.name in ['fleet-reload-ca', 'fleet-reload-digest-key', 'blue-fleet-reload-webhook-keys', 'blue-fleet-reload-metrics-token']",
  'app.kubernetes.io/name: fleet-reload-webhook',
  'app.kubernetes.io/part-of: fleet-reload',
  'resourceNames: [fleet-reload-ca, fleet-reload-digest-key, blue-fleet-reload-webhook-keys]',
  'resourceNames: [fleet-reload-ca, blue-fleet-reload-webhook-keys]',
  "&& (oldObject == null || oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'fleet-reload')",
  "|| dyn(object).type == (request.name == 'fleet-reload-ca' ? 'kubernetes.io/tls' : 'Opaque')",
  "container.name == 'fleet-reload' || container.name.startsWith('fleet-reload-for-'))",
  "|| (key == 'app.kubernetes.io/managed-by' && object.metadata.labels[key] == 'fleet-reload')",
  "|| (request.namespace == 'ops' && request.name in ['fleet-reload-ca', 'fleet-reload-digest-key', 'blue-fleet-reload-webhook-keys', 'blue-fleet-reload-metrics-token'])",
]);

/**
 * Helm values, by the name of the file in charts/ that has their diff from the default rendering.
 */
const GOLDEN: Readonly<Record<string, readonly string[]>> = {
  'cert-manager': ['webhook.certManager.enabled=true'],
  'cert-manager-issuer': [
    'webhook.certManager.enabled=true',
    'webhook.certManager.issuerRef.kind=ClusterIssuer',
    'webhook.certManager.issuerRef.name=internal',
  ],
  'client-ca': ['webhook.clientCa=webhook-clients'],
  'service-monitor': ['serviceMonitor.enabled=true', 'serviceMonitor.labels.release=prometheus'],
  'metrics-token': ['metrics.tokenSecret=scrape', 'serviceMonitor.enabled=true'],
  'metrics-public': ['metrics.public=true', 'serviceMonitor.enabled=true'],
  'class-readers': ['roles.classReaders[0].kind=Group', 'roles.classReaders[0].name=developers'],
  'job-gate': ['jobGate=true'],
  'pod-logs': ['podLogs=false'],
  'one-replica-by-digest': [
    'replicas=1',
    `image.digest=sha256:${'0'.repeat(64)}`,
    'sidecar.image.tag=',
  ],
  'no-secrets': ['secrets.enabled=false'],
  namespaces: ['namespaces={shop,blog}'],
  'crds-go-too': ['crds.keep=false'],
};

for (const [name, values] of Object.entries(GOLDEN))
  test(`with ${values.join(' ')} the rendering differs as in test/on-cluster/integration/charts/${name}.diff`, async () => {
    isGolden(
      join(import.meta.dirname, 'charts', `${name}.diff`),
      difference(withoutTest(DEFAULTS), withoutTest(await render(...values))),
    );
  });

test('externalConfig.enabled adds what is in test/on-cluster/integration/charts/external-config.diff, beside the definition of its kind', async () => {
  const values = ['crds.install=false', 'secrets.enabled=true'];
  const [before, after] = await Promise.all([
    render(...values),
    render(...values, 'externalConfig.enabled=true'),
  ]);
  isGolden(join(import.meta.dirname, 'charts/external-config.diff'), difference(before, after));
});

const awsAccount = (at: number, namespace: string, name: string) =>
  [`namespace=${namespace}`, `name=${name}`].map(
    (field) => `externalConfig.awsServiceAccounts[${at}].${field}`,
  );

test('externalConfig.awsServiceAccounts adds what is in test/on-cluster/integration/charts/aws-roles.diff', async () => {
  const accounts = [...awsAccount(0, 'shop', 'reader'), ...awsAccount(1, 'shop', 'models')];
  const [before, after] = await Promise.all([
    render('externalConfig.enabled=true'),
    render('externalConfig.enabled=true', ...accounts),
  ]);
  isGolden(join(import.meta.dirname, 'charts/aws-roles.diff'), difference(before, after));
});

test('no ExternalConfig gets the AWS role of a ServiceAccount of Fleet Reload', async () => {
  const own = awsAccount(0, 'fleet-reload-system', 'fleet-reload-external');
  await assert.rejects(
    render('externalConfig.enabled=true', ...own),
    /may not use the identities of Fleet Reload/,
  );
});

test('a namespace may be named "123" or "null"', async () => {
  const named = ['--set-json', 'namespaces=["123","null"]', '--set', 'secrets.enabled=true'];
  const rendered = await onCluster(
    'helm',
    'template',
    'fleet-reload',
    CHART,
    '-n',
    'fleet-reload-system',
    ...named,
  );
  const objects = parseAllDocuments(rendered).map(
    (document) => document.toJS() as { readonly metadata: Metadata } | null,
  );
  const where = new Set(
    objects.map((object) => object?.metadata.namespace).filter((it) => it !== undefined),
  );
  assert.deepEqual(where, new Set(['fleet-reload-system', '123', 'null']));
});

test('a release that is limited to some namespaces omits helm test, which needs its own namespace', async () => {
  assert.equal(withoutTest(await render('namespaces={shop}')), await render('namespaces={shop}'));
});

type Metadata = { readonly namespace?: string };

/** Removes the objects of `helm test` from a rendering. */
function withoutTest(rendered: string): string {
  return rendered
    .split(/^(?=---$)/m)
    .filter((document) => !document.includes('/templates/tests/'))
    .join('');
}

/**
 * A unified diff with two lines of context. Line numbers are removed, because unrelated changes
 * move them.
 */
function difference(before: string, after: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'chart-'));
  writeFileSync(join(folder, 'before'), before);
  const { stdout } = spawnSync('diff', ['-U2', join(folder, 'before'), '-'], {
    encoding: 'utf8',
    input: after,
  });
  rmSync(folder, { recursive: true });
  return stdout
    .split('\n')
    .slice(2)
    .map((line) => (line.startsWith('@@') ? '@@' : line))
    .join('\n');
}
