/**
 * Tests `kubectl reload lint`. It exits with 1 for errors, 2 for unusable input, and 3 for
 * warnings.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from './lint.ts';

const POLICY = `
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web }
spec:
  sources: [{ configMap: { name: web-config, keys: [app.conf] } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle: { http: { port: 8080, path: /-/reload }, verify: { http: { port: 8080, path: /version, equals: { revision: Name } } } }
  waves: [{ upTo: 1 }, { upTo: 100% }]
`;
const CONFIG = `
kind: ConfigMap
metadata: { name: web-config }
data: { app.conf: a }
`;
const PROBE = 'readinessProbe: { tcpSocket: { port: 8080 } },';
const POD = `
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  containers: [{ name: app, ${PROBE} volumeMounts: [{ name: config, mountPath: /config }] }]
  volumes: [{ name: config, configMap: { name: web-config, items: [{ key: app.conf, path: app.conf }] } }]
`;

const lint = (...texts: readonly string[]) =>
  lintFiles([{ name: 'all.yaml', text: texts.join('---') }]);

test('lint reports success for valid files', () => {
  assert.deepEqual(lint(POLICY, CONFIG, POD), {
    exitCode: 0,
    stdout: '1 policy: no problems found\n',
    stderr: [],
  });
});

const policyFor = (kind: string) =>
  POLICY.replace(/targets: .*/, `targets: { workload: { kind: ${kind}, name: web } }`);

test('lint finds a Rollout, with its own template or that of its Deployment', () => {
  const spec = `spec:\n  template:${POD.replaceAll('\n', '\n    ')}\n`;
  const deployment = `\nkind: Deployment\nmetadata: { name: base }\n${spec}`;
  for (const own of [spec, 'spec: { workloadRef: { kind: Deployment, name: base } }']) {
    const rollout = `\nkind: Rollout\nmetadata: { name: web }\n${own}`;
    assert.equal(lint(policyFor('Rollout'), deployment, rollout).exitCode, 0);
  }
});

test('a known kind is refused with its API group, because it would select no pods', () => {
  for (const kind of ['Rollout.argoproj.io', 'StatefulSet.apps'])
    assert.match(lint(policyFor(kind)).stderr.join(), /without an API group/);
  assert.equal(lint(policyFor('StatefulSet.apps.kruise.io')).exitCode, 0);
});

test('a bake that outlasts the progress deadline gets a warning with the value that is needed', () => {
  const deployment = `
kind: Deployment
metadata: { name: web }
spec:
  progressDeadlineSeconds: 600
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: app, ${PROBE} volumeMounts: [{ name: config, mountPath: /config }] }], volumes: [{ name: config, configMap: { name: web-config, items: [{ key: app.conf, path: app.conf }] } }] } }
`;
  const policy = POLICY.replace('upTo: 1 ', 'upTo: 1, bake: 10m ');
  assert.match(
    lint(policy, deployment).stdout,
    /Deployment web looks failed .* set its progressDeadlineSeconds to 660/,
  );
  assert.equal(lint(policy, deployment.replace('600', '660')).exitCode, 0);
});

test('lint reports a policy that the API server accepts but that is too large for the operator', () => {
  const { exitCode, stderr } = lint(
    POLICY.replace('path: /-/reload', `path: /-/reload, host: ${'x'.repeat(70_000)}`),
  );
  assert.equal(exitCode, 1);
  assert.match(
    stderr.join('\n'),
    /ReloadPolicy web: spec has 7\d{4} characters, and at most 65536 are allowed/,
  );
});

test('an expression that the API server would refuse is named', () => {
  const { stderr } = lint(
    POLICY.replace('path: /-/reload', 'path: /-/reload, expect: { matches: "(ok" }'),
  );
  assert.match(
    stderr.join('\n'),
    /spec.handle.http.expect.matches: matches must be a valid RE2 regular expression/,
  );
});

test('lint reports unverified reloads with a separate exit code', () => {
  const { exitCode, stdout } = lint(POLICY.replace(/, verify:.*/, ' }'));
  assert.equal(exitCode, 3);
  assert.match(
    stdout,
    /^1 policy: 1 warning\nall\.yaml, document 1: ReloadPolicy web: nothing confirms that the apps have reloaded: set handle\.verify, or set handle\.restartOn\.auto .*\n$/,
  );
});

test('a gate does not confirm a reload, and the handle model does', () => {
  const gate = '  gates: { http: [{ name: orders, port: 8080, path: /orders }] }\n';
  assert.match(lint(POLICY.replace(/, verify:.*/, ' }') + gate).stdout, /nothing confirms/);
  const model = 'handle: { model: { server: Triton, port: 8000, key: app.conf } }';
  assert.equal(lint(POLICY.replace(/handle:.*/, model)).exitCode, 0);
});

test('where pods are replaced, lint warns only if no gate can stop an edit', () => {
  const restarting = POLICY.replace(/ {2}handle:.*\n/, '');
  assert.equal(lint(restarting).exitCode, 0);
  const { exitCode, stdout } = lint(`${restarting}  gates: { errors: { mode: Observe } }\n`);
  assert.equal(exitCode, 3);
  assert.match(
    stdout,
    /ReloadPolicy web: without a gate, an edit that leaves the probes green reaches all pods/,
  );
});

test('an HTTP gate that repeats the readiness probe is named', () => {
  const pod = POD.replace(PROBE, 'readinessProbe: { httpGet: { path: /healthz, port: 8080 } },');
  const gated = (fields: string) =>
    lint(`${POLICY}  gates: { http: [{ name: health, port: 8080, ${fields} }] }\n`, pod);
  assert.match(
    gated('path: /healthz').stdout,
    /ReloadPolicy web: gate health asks \/healthz, as the readiness probe does/,
  );
  assert.deepEqual(
    [gated('path: /orders').exitCode, gated('path: /healthz, expect: { matches: warm }').exitCode],
    [0, 0],
  );
});

for (const [sources, which] of [
  [['web-7c8d9bk4t2'], 'one of them'],
  [['web-bk4t27c8d9', 'web-7c8d9bk4t2'], 'both'],
] as const)
  test(`keys are checked if two objects differ only in their hash, and the policy names ${which}`, () => {
    const entries = sources.map((name) => ({ configMap: { name, keys: ['app.conf'] } }));
    const { stderr } = lint(
      POLICY.replace(/sources: .*/, `sources: ${JSON.stringify(entries)}`),
      `${CONFIG.replace('web-config', 'web-bk4t27c8d9')}immutable: true\n`,
      CONFIG.replace('web-config', 'web-7c8d9bk4t2').replace('app.conf', 'nginx.conf'),
    );
    assert.equal(stderr.length, 1);
    assert.match(stderr.join(), /has no key app\.conf: it has nginx\.conf$/);
  });

test('lint allows for objects that are defined outside the given files', () => {
  assert.equal(lint(POLICY).exitCode, 0);
});

for (const [texts, expected, why] of [
  [
    [POLICY.replace('100%', '50%')],
    /^all\.yaml, document 1: ReloadPolicy web: spec\.waves: the last wave must reach 100%$/,
    'a violated CRD rule',
  ],
  [
    [POLICY.replace('waves:', 'wavs:')],
    /ReloadPolicy web: spec\.wavs is not a field of a ReloadPolicy$/,
    'an unknown field that would be silently dropped',
  ],
  [
    [POLICY.replace('upTo: 1 ', 'upTo: 1, bak: 2m ')],
    /spec\.waves\[0\]\.bak is not a field/,
    'an unknown nested field',
  ],
  [
    [POLICY.replace('upTo: 1 ', 'upto: 1 ')],
    /ReloadPolicy web: spec\.waves\[0\] has no upTo: it has upto$/,
    'a misspelled required field',
  ],
  [
    [POLICY.replace('handle:', 'handel:')],
    /: spec\.handel is not a field of a ReloadPolicy$/,
    'a misspelled optional field',
  ],
  [
    [POLICY.replace('handle:', 'constructor:')],
    /: spec\.constructor is not a field of a ReloadPolicy$/,
    'an unknown field named constructor',
  ],
  [
    [POLICY.replace('8080', '0')],
    /: spec\.handle\.http\.port: Too small/,
    'a value that is out of range',
  ],
  [
    [POLICY, POD.replace('app: web', 'app: wbe')],
    /spec\.targets\.selector selects none of the pods in the files/,
    'a selector that matches no pods',
  ],
  [
    [POLICY, CONFIG.replace('app.conf', 'nginx.conf')],
    /ConfigMap web-config has no key app\.conf: it has nginx\.conf$/,
    'a missing key',
  ],
  [
    [POLICY, `${CONFIG}immutable: true\n`],
    /is immutable: no edit of it can ever be rolled out$/,
    'a source that cannot be edited',
  ],
  [
    [POLICY, POLICY.replace('name: web }', 'name: too }'), POD],
    /Pod web is refused by policy [a-z]+: volume [a-z-]+ shows ConfigMap web-config, which belongs to policy [a-z]+ in this pod: give/,
    'two policies for a volume',
  ],
  [
    [
      POLICY,
      POD.replace('name: app,', 'name: app, envFrom: [{ configMapRef: { name: web-config } }],'),
    ],
    /Pod web is refused by policy web: .*variable/,
    'a pod that the webhook would refuse',
  ],
  [
    [`${POLICY}  windows: [{ cron: "0 2 * * 1-5", duration: 1h, timeZone: Europe/Berln }]\n`],
    /spec\.windows\[0\]\.timeZone "Europe\/Berln" is not understood/,
    'an unknown time zone',
  ],
] as const)
  test(`lint reports a problem: ${why}`, () => {
    const { exitCode, stdout, stderr } = lint(...texts);
    assert.deepEqual([exitCode, stdout, stderr.length], [1, '', 1]);
    assert.match(stderr[0] ?? '', expected);
  });

test('lint rejects invalid YAML and files without a policy', () => {
  assert.deepEqual(lint(CONFIG), {
    exitCode: 2,
    stdout: '',
    stderr: ['there is no ReloadPolicy in the files'],
  });
  const { exitCode, stderr } = lint('a: [');
  assert.equal(exitCode, 2);
  assert.match(stderr.join(), /^all\.yaml: .* at line 1, column \d+$/);
});

test('a kind named after an Object.prototype property is treated like any other kind', () => {
  assert.deepEqual(lint(POLICY, CONFIG, POD, '\nkind: constructor\n'), lint(POLICY, CONFIG, POD));
});

test('pods without a readiness probe get a warning, unless they run to completion', () => {
  const pod = POD.replace(PROBE, '');
  const { exitCode, stdout } = lint(POLICY, pod);
  assert.equal(exitCode, 3);
  assert.match(stdout, /Pod web has no readiness probe/);
  const job = pod.replace('spec:', 'spec:\n  restartPolicy: Never');
  assert.doesNotMatch(lint(POLICY, job).stdout, /readiness probe/);
});

test('lint warns of a hook that names process 1, if the handle is a signal', () => {
  const handle = 'handle: { signal: { process: app }, verify: { workers: Renewed } }';
  const pod = POD.replace(
    PROBE,
    `${PROBE} lifecycle: { preStop: { exec: { command: [kill, "1"] } } },`,
  );
  const { exitCode, stdout } = lint(POLICY.replace(/handle:.*/, handle), pod);
  assert.equal(exitCode, 3);
  assert.match(stdout, /Pod web: the preStop hook of container app names process 1/);
  assert.equal(lint(POLICY, pod).exitCode, 0);
});

test('lint names the config of a pod that no policy lists', () => {
  const pod = POD.replace(PROBE, `${PROBE} envFrom: [{ secretRef: { name: db } }],`);
  const { exitCode, stdout } = lint(POLICY, pod);
  assert.equal(exitCode, 3);
  assert.match(stdout, /Pod web: nothing stops a bad edit of Secret\/db/);
});

test('lint reports a workload that it cannot read', () => {
  const { exitCode, stderr } = lint(POLICY, POD.replace('app: web', 'app: web, tier: 1'));
  assert.equal(exitCode, 2);
  assert.match(
    stderr.join(),
    /^all\.yaml, document 2: Pod web is not valid: metadata\.labels\.tier/,
  );
});

test('lint warns of a repeated key', () => {
  const { exitCode, stdout } = lint(POLICY, `${CONFIG}data: { app.conf: b }\n`, POD);
  assert.equal(exitCode, 3);
  assert.match(
    stdout,
    /all\.yaml: duplicated mapping key at line 14, column 1: only the last value/,
  );
});

for (const [entry, message] of [
  ['key: a.json, schema: { type: interger }', /cannot be used: \/type: expected one of object/],
  ['key: a.toml, schema: { required: [rate] }', /only JSON and YAML, and no \.toml file/],
] as const)
  test(`lint reports a schema that would hold every edit: ${entry}`, () => {
    const preflight = `  preflight: { jsonSchema: [{ source: web-config, ${entry} }] }\n`;
    const { exitCode, stderr } = lint(POLICY + preflight);
    assert.equal(exitCode, 1);
    assert.match(stderr.join(), /ReloadPolicy web: spec\.preflight\.jsonSchema\[0\]: /);
    assert.match(stderr.join(), message);
  });

const withSchema = (schema: string, key = 'a.yaml', source = 'web-config') =>
  `${POLICY.replace(', keys: [app.conf]', '')}  preflight: { jsonSchema: [{ source: ${source}, key: ${key}, schema: ${schema} }] }\n`;
const FIELDS = '{ required: [rate] }';
const ours = (kind: string, spec: string) =>
  `\napiVersion: fleetreload.dev/v1alpha1\nkind: ${kind}\nmetadata: { name: a }\nspec: ${spec}\n`;
const classWithSchema = (schema: string) =>
  ours('ReloadClass', `{ preflight: { jsonSchema: [{ source: a, key: b, schema: ${schema} }] } }`);

for (const [texts, exitCode, message] of [
  [[withSchema('{ enum: [a, yes] }')], 3, /\/enum\/1: kubectl reads yes as true: put it in quotes/],
  [[withSchema('{ properties: { y: {} } }')], 3, /\/properties\/y: kubectl does not keep this key/],
  [[withSchema('{ type: string, enum: [a, 1.5] }')], 3, /1\.5 is not of the type string/],
  [[withSchema('{ items: { requried: [a] } }')], 3, /\/items\/requried: .* mean required\?/],
  [[withSchema('{ format: emial }')], 3, /did you mean email\?/],
  [[withSchema(FIELDS, 'nginx.conf')], 3, /nginx\.conf is read as YAML/],
  [[withSchema(FIELDS, 'app.conf'), CONFIG], 3, /would hold .* reads it as one string/],
  [[withSchema(FIELDS, 'a.yaml', 'web')], 1, /spec\.sources has no web: it has web-config/],
  [[withSchema(FIELDS), CONFIG], 1, /ConfigMap web-config has no key a\.yaml/],
  [
    [withSchema(FIELDS).replace('web-config }', 'web-config, keys: [b] }')],
    1,
    /spec\.sources does not list the key a\.yaml/,
  ],
  [[withSchema('{ $ref: "#" }')], 1, /# refers to itself/],
  [[withSchema('{ items: { allOf: [{ $ref: "#/items" }] } }')], 1, /#\/items refers to itself/],
  [[POLICY, ours('ReloadClass', '{ wavez: 3 }')], 1, /ReloadClass a: spec\.wavez is not a field/],
  [[ours('ReloadClass', '{ waves: [{ upTo: 5% }] }')], 1, /the last wave must reach 100%/],
  [[ours('ReloadClass', '{ windows: [{ cron: 0 25 * * *, duration: 1h }] }')], 1, /windows\[0\]/],
  [[classWithSchema('{ type: int }')], 1, /ReloadClass a: .* cannot be used/],
  [[classWithSchema('{ const: off }')], 3, /ReloadClass a: .* reads off as false/],
  [[POLICY, ours('ExternalConfig', '{}')], 0, /ExternalConfigs are not checked/],
  [[POLICY, ours('ReloadClass', '{}')], 0, /^1 policy, 1 ReloadClass: no problems found/],
  [[`${POLICY}  waves: []\n`], 1, /duplicated mapping key/],
] as const)
  test(`lint exits with ${exitCode} and says ${message.source}`, () => {
    const outcome = lint(...texts);
    assert.match([outcome.stdout, ...outcome.stderr].join('\n'), message);
    assert.equal(outcome.exitCode, exitCode);
  });

test('a sound schema gets no warning', () => {
  const schema = `{ type: object, additionalProperties: no, x-order: 1, example: {}, properties: {
    "on": { enum: [true, "no"] }, next: { $ref: "#" }, rate: { type: number, format: int32, enum: [1] } } }`;
  const { stdout } = lint(withSchema(schema, 'app.conf'), CONFIG.replace(': a }', ': "rate: 1" }'));
  assert.equal(stdout, '1 policy: no problems found\n');
});

test('lint notes a sidecar that would run as root only because the pod names no user', () => {
  const policy = POLICY.replace(
    /http: \{ port: 8080, path: \/-\/reload \}/,
    'signal: { process: app }',
  );
  const podWith = (line: string) =>
    POD.replace('spec:\n', `spec:\n  shareProcessNamespace: true\n${line}`);
  const { exitCode, stdout } = lint(policy, CONFIG, podWith(''));
  assert.match(stdout, /its sidecar would run as root.* set runAsUser/);
  assert.equal(exitCode, 0);
  for (const user of [0, 101]) {
    const pod = podWith(`  securityContext: { runAsUser: ${user} }\n`);
    assert.doesNotMatch(lint(policy, CONFIG, pod).stdout, /root/);
  }
});

test('a policy with Auto needs nothing that confirms a reload', () =>
  assert.equal(lint(POLICY.replace(/verify:.*/, 'restartOn: { auto: true } }')).exitCode, 0));

test('a checksum in the pod template is named if the policy reloads', () => {
  const annotations = `annotations: { checksum/config: ${'a'.repeat(64)} }, labels:`;
  const pod = POD.replace('labels:', annotations);
  const { stdout, exitCode } = lint(POLICY, pod);
  assert.match(stdout, /changes checksum\/config replaces the pods anyway: to reload, remove/);
  assert.equal(exitCode, 0);
  assert.doesNotMatch(lint(POLICY.replace(/handle:.*/, ''), pod).stdout, /checksum/);
});

test('a checksum is also named if a policy without a handle reloads by Auto', () => {
  const pod = POD.replace(
    'labels:',
    `annotations: { checksum/config: ${'a'.repeat(64)} }, labels:`,
  );
  const deployment = `
kind: Deployment
metadata: { name: web, annotations: { fleetreload.dev/delivery: Auto } }
spec:
  template:${pod.replace('kind: Pod\n', '').replaceAll('\n', '\n    ')}
`;
  const { stdout } = lint(POLICY.replace(/handle:.*/, ''), deployment);
  assert.match(stdout, /changes checksum\/config replaces the pods anyway/);
});
