/**
 * Tests `kubectl reload inject`, which adds the sidecar to manifests and preserves their
 * formatting. `shapes()` returns sample pods, each with its policy and the expected result
 * (`answer`).
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments, stringify } from 'yaml';
import { OPTIONS, shapes } from '../../lib/inject/testing/shapes.ts';
import type { ManifestFile } from './files.ts';
import { injectInto } from './inject.ts';

const GOLDEN = new URL('golden/', import.meta.url);

// UPDATE=1 rewrites the golden files: read the diff before you commit it.
for (const file of readdirSync(GOLDEN).filter((name) => name.endsWith('.in.yaml'))) {
  test(`the output for ${file} matches its golden file, and injecting again changes nothing`, () => {
    const given = { name: file, text: readFileSync(new URL(file, GOLDEN), 'utf8') };
    const { exitCode, stdout, stderr } = injectInto([given], [], OPTIONS);
    assert.deepEqual({ exitCode, stderr }, { exitCode: 0, stderr: [] });
    const out = new URL(file.replace('.in.', '.out.'), GOLDEN);
    if (process.env.UPDATE) writeFileSync(out, stdout);
    assert.equal(stdout, readFileSync(out, 'utf8'));
    assert.equal(injectInto([{ name: 'again', text: stdout }], [], OPTIONS).stdout, stdout);
    const commentsIn = (text: string) => text.match(/^ *#.*/gm)?.map((line) => line.trim());
    assert.deepEqual(
      commentsIn(stdout),
      commentsIn(given.text),
      'comments that have a line of their own stay, in their order',
    );
  });
}

// In every YAML style, the output must parse to the same pod that the webhook would produce.
for (const [style, write] of Object.entries({
  'in block style': (value: unknown) => stringify(value),
  'with unindented lists': (value: unknown) => stringify(value, { indentSeq: false }),
  'with four spaces': (value: unknown) => stringify(value, { indent: 4 }),
  'in one line': (value: unknown) => stringify(value, { collectionStyle: 'flow', lineWidth: 0 }),
  'as JSON': (value: unknown) => JSON.stringify(value, null, 2),
  'with CRLF': (value: unknown) => stringify(value).replaceAll('\n', '\r\n'),
})) {
  for (const { name, policy, pod, answer } of shapes()) {
    test(`${name} ${style}`, () => {
      const files: readonly ManifestFile[] = [
        { name: 'pod.yaml', text: write({ apiVersion: 'v1', kind: 'Pod', ...pod }) },
      ];
      const { exitCode, stdout } = injectInto(
        files,
        [{ name: 'policy.yaml', text: write(policy) }],
        OPTIONS,
      );
      assert.equal(exitCode, 0);
      const wanted = answer.kind === 'injected' ? answer.pod : pod;
      assert.deepEqual(parseAllDocuments(stdout)[0]?.toJS(), {
        apiVersion: 'v1',
        kind: 'Pod',
        ...wanted,
      });
      if (answer.kind === 'none') assert.equal(stdout, files[0]?.text);
      if (style === 'with CRLF') assert.doesNotMatch(stdout, /[^\r]\n/);
    });
  }
}

const POLICY = `
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web, namespace: shop }
spec:
  sources: [{ configMap: { name: web-config } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle: { http: { port: 8080, path: /-/reload } }
`;
const deployment = (volumes: string, namespace = 'shop') => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: ${namespace} }
spec:
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: app, image: app }], volumes: ${volumes} }
`;
const CONFIG_VOLUMES = '[{ name: conf, configMap: { name: web-config } }]';

for (const [title, files, exitCode, stderr] of [
  [
    'a refusal names the file, document and object, and nothing is written',
    [
      POLICY,
      `${deployment(CONFIG_VOLUMES)}---${deployment('[]')}---${deployment(CONFIG_VOLUMES, 'other')}`,
    ],
    1,
    [
      '2.yaml, document 2: Deployment web is refused by policy web: no volume of the pod contains a source of its policy (ConfigMap web-config): mount one, or exclude the pod from the policy',
    ],
  ],
  [
    'a pod in another namespace is not selected, and is reported as unchanged',
    [POLICY, deployment(CONFIG_VOLUMES, 'other')],
    0,
    ['2.yaml, document 1: Deployment web stays as it is: no ReloadPolicy selects the pod'],
  ],
  [
    'input without a policy is an error',
    [deployment(CONFIG_VOLUMES)],
    2,
    ['there is no ReloadPolicy in the files: name a file that has it with --policy'],
  ],
  [
    'a policy that the API server would refuse is an error',
    [POLICY.replace('port: 8080', 'port: 0')],
    2,
    [
      '1.yaml, document 1: ReloadPolicy web: spec.handle.http.port: Too small: expected number to be >=1',
    ],
  ],
  [
    'invalid YAML is an error',
    [POLICY, 'a: [1, 2'],
    2,
    [
      '2.yaml: Flow sequence in block collection must be sufficiently indented and end with a ] at line 1, column 9',
    ],
  ],
  [
    'an invalid pod template is an error',
    [POLICY, deployment('{}')],
    2,
    [
      '2.yaml, document 1: Deployment web: spec.template.spec.volumes: Invalid input: expected array, received object',
    ],
  ],
  [
    'a Deployment without a template is an error',
    [POLICY, 'kind: Deployment\nspec: {}\n'],
    2,
    [
      '2.yaml, document 1: Deployment without a name: spec.template: Invalid input: expected object, received undefined',
    ],
  ],
] as const) {
  test(title, () => {
    const outcome = injectInto(
      files.map((text, i) => ({ name: `${i + 1}.yaml`, text })),
      [],
      OPTIONS,
    );
    assert.deepEqual({ exitCode: outcome.exitCode, stderr: outcome.stderr }, { exitCode, stderr });
    assert.equal(outcome.stdout !== '', exitCode === 0);
  });
}

/** Two pods with these `app` labels. The volumes of the second are a YAML alias of the first. */
const podsSharingVolumes = (first: string, second: string) => `
kind: List
items:
  - { kind: Pod, metadata: { name: one, labels: { app: ${first} } }, spec: { containers: [{ name: app }], volumes: &v [{ name: conf, configMap: { name: web-config } }] } }
  - { kind: Pod, metadata: { name: two, labels: { app: ${second} } }, spec: { containers: [{ name: app }], volumes: *v } }
`;

test('a policy without a namespace applies to pods in any namespace', () => {
  const files = [POLICY.replace(', namespace: shop', ''), deployment(CONFIG_VOLUMES, 'other')].map(
    (text) => ({ name: 'f', text }),
  );
  assert.deepEqual(injectInto(files, [], OPTIONS).stderr, []);
});

test('documents without a pod to change are preserved byte for byte, even between changed documents', () => {
  const odd = '---   # odd\nkind:   ConfigMap\n\n\n# why\ndata: {a:   "1",}\n...\n';
  const text = `${deployment(CONFIG_VOLUMES)}${odd}---${deployment(CONFIG_VOLUMES)}${odd}`;
  const { stdout } = injectInto([{ name: 'f', text }], [{ name: 'policy', text: POLICY }], OPTIONS);
  assert.equal(stdout.split(odd).length, 3);
  assert.equal(stdout.match(/name: fleet-reload,/g)?.length, 2);
});

test('a YAML alias is expanded if only the alias or its anchor changes, and is kept if both change', () => {
  const volumes = /volumes: (&v |\*v)?/g;
  const out = (first: string, second: string) =>
    injectInto(
      [{ name: 'f', text: POLICY + '---' + podsSharingVolumes(first, second) }],
      [],
      OPTIONS,
    );
  assert.deepEqual(out('other', 'web').stdout.match(volumes), ['volumes: &v ', 'volumes: ']);
  assert.deepEqual(out('web', 'web').stdout.match(volumes), ['volumes: &v ', 'volumes: *v']);
  assert.deepEqual(out('web', 'other').stdout.match(volumes), ['volumes: &v ', 'volumes: ']);

  const withNestedAnchor = podsSharingVolumes('web', 'other')
    .replace('&v ', '')
    .replace('configMap: {', 'configMap: &c {')
    .replace('*v', '[{ name: conf, configMap: *c }]');
  const { stdout } = injectInto(
    [{ name: 'f', text: `${POLICY}---${withNestedAnchor}` }],
    [],
    OPTIONS,
  );
  assert.match(
    stdout,
    /name: two.*configMap: \{ name: web-config \}/,
    'its anchor went with what was replaced',
  );
});

test('several files come out as one stream of documents', () => {
  const { stdout } = injectInto(
    [
      { name: '1', text: 'a: 1' },
      { name: '2', text: '---\nb: 2\n' },
      { name: '3', text: 'c: 3\n' },
    ],
    [{ name: 'policy', text: POLICY }],
    OPTIONS,
  );
  assert.equal(stdout, 'a: 1\n---\nb: 2\n---\nc: 3\n');
});
