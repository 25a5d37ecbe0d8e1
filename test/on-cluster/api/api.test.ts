/**
 * Tests validation, defaults and kubectl output of a policy on a real API server.
 *
 * `alike` normalizes the wording of an error, which differs between Kubernetes versions. `rp` and
 * `rl` are the short names of ReloadPolicy and Reload.
 */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { parse } from 'yaml';
import { BAD_POLICIES, GOOD_SPEC } from '../../../crds/fixtures/bad-policies.ts';
import { fullStatus, overfullStatus } from '../../../crds/fixtures/full-status.ts';
import { ReloadClassSpec, ReloadPolicy } from '../../../crds/reload-policy.ts';
import { anApiUser, eventually } from '../../support/api-user.ts';

const { run, kubectl, create, patch, columns, alike, leave } = await anApiUser();
after(leave);

test('the API server refuses a bad policy, and says what, where, and what to do:', async (t) => {
  for (const { title, spec, says } of BAD_POLICIES) {
    await t.test(title, async () => {
      const { stderr } = await run(
        ['create', '--dry-run=server', '-f', '-'],
        policy('bad', { ...parse(GOOD_SPEC), ...parse(spec) }),
      );
      const [only, ...more] = says;
      const expected = `The ReloadPolicy "bad" is invalid: ${more.length === 0 ? only : ['', ...says].join('\n* ')}`;
      assert.equal(alike(stderr.trimEnd()), alike(expected));
    });
  }
});

test('a field that is not in the API is refused with its name', async () => {
  const { stderr } = await run(
    ['create', '--dry-run=server', '-f', '-'],
    policy('bad', { ...parse(GOOD_SPEC), preflights: {} }),
  );
  assert.match(stderr, /strict decoding error: unknown field "spec.preflights"/);
});

test("a policy's name is at most 63 bytes, since it is a label's value", async () => {
  const { stderr } = await run(
    ['create', '--dry-run=server', '-f', '-'],
    policy('p'.repeat(64), parse(GOOD_SPEC)),
  );
  assert.ok(
    alike(stderr).includes(alike(' metadata.name: Too long: may not be more than 63 bytes\n')),
    stderr,
  );
});

test('a stored policy has no default that would hide its class, and a class has the defaults of zod', async () => {
  const created = await create(
    policy('minimal', { ...parse(GOOD_SPEC), gates: {}, preflight: {} }),
  );
  assert.deepEqual(created.spec, {
    sources: [{ configMap: { name: 'checkout-config', optional: false } }],
    targets: { selector: { matchLabels: { app: 'checkout' } } },
    handle: { signal: { process: 'nginx', signal: 'SIGHUP' }, timeout: '20s', retries: 1 },
    gates: {},
    preflight: {},
    paused: false,
  });
  const empty = JSON.stringify({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadClass',
    metadata: { name: 'empty' },
    spec: {},
  });
  const stored = await kubectl(
    ['create', '--dry-run=server', '-o', 'jsonpath={.spec}', '-f', '-'],
    empty,
  );
  assert.deepEqual(JSON.parse(stored), ReloadClassSpec.parse({}));
});

test('a handle can be added to a policy later with kubectl apply', async () => {
  const { targets, sources } = parse(GOOD_SPEC) as {
    readonly targets: object;
    readonly sources: object;
  };
  const apply = (spec: object) => kubectl(['apply', '-f', '-'], policy('later', spec));
  await apply({ targets });
  assert.match(await apply({ targets, sources, handle: { fileWatch: {} } }), /configured/);
});

test('a fully specified policy is stored unchanged', async () => {
  const fullSpec = parse(`
    sources:
      - configMap: { name: checkout-config, optional: true }
      - secret: { name: checkout-tls, keys: [tls.crt, .hidden, tls.key], optional: false }
    targets:
      selector:
        matchLabels: { app.kubernetes.io/name: checkout, empty: "" }
        matchExpressions:
          - { key: tier, operator: NotIn, values: [test, ""] }
          - { key: example.com/canary, operator: DoesNotExist }
    handle:
      http: { port: 65535, scheme: HTTPS, path: "/-/reload?wait=1", method: PUT, headers: [{ name: X-Reload, value: "by fleet reload" }] }
      verify: { http: { port: 8080, scheme: HTTP, path: /version, jsonPath: "$.a.b-c[0]['d e']", equals: { source: checkout-config, key: version } } }
      timeout: 10m
      retries: 0
    trigger: { quiet: 30s, maxWait: 30s, minInterval: 24h, renewalInterval: 1h }
    waves:
      - { upTo: 1, bake: 0s, approval: Required }
      - { upTo: 10%, bake: 1h30m, spread: topology.kubernetes.io/zone }
      - { upTo: 20, bake: 24h }
      - { upTo: 100%, bake: 500ms }
    gates:
      readiness: { restarts: 3 }
      http:
        - { name: config, port: 80, path: /health/config, scheme: HTTPS, expect: { jsonPath: $.state, matches: "(?i)^(ok|warm)$" }, interval: 1s, failures: 10 }
      metrics:
        - name: errors
          prometheus:
            address: https://prometheus.monitoring:9090/prom
            query: 'sum(rate(errors_total{pod=~"{{canary}}"}[1m]))'
            token: { secret: { name: prometheus, key: token } }
            ca: { secret: { name: prometheus, key: ca.crt } }
          min: "-1"
          max: "0.01"
          interval: 10m
          failures: 2
          noData: Pass
          mode: Observe
      job:
        template:
          metadata: { labels: { app: smoke } }
          spec: { restartPolicy: Never, containers: [{ name: smoke, image: "localhost/busybox:1", args: ["true"], resources: { limits: { cpu: 1 } } }] }
        timeout: 10s
    preflight:
      jsonSchema: [{ source: checkout-config, key: app.json, schema: { type: object, required: [port] } }]
      command: { container: app, staysUp: 10s, timeout: 5m }
      maxGrowth: 300%
      maxShrink: 100%
      allow: [Empty]
    maxUnavailable: 2
    maxFailures: 5%
    deadline: 720h
    windows: [{ cron: "*/30 2-4 * JAN-MAR,12 MON#1", duration: 168h, timeZone: America/Argentina/Buenos_Aires }]
    onFailure: Pause
    onNewRevision: Finish
    paused: true
    revisionHistoryLimit: 0
  `);
  const created = await create(policy('full', fullSpec));
  assert.deepEqual(created.spec, fullSpec);
  assert.deepEqual(ReloadPolicy.parse(created).spec, fullSpec);
});

test('a full status is stored unchanged, including milliseconds', async () => {
  await create(policy('remembered', parse(GOOD_SPEC)));
  const status = fullStatus();
  const written = await patch('rp', 'remembered', { status }, '--subresource=status');
  assert.deepEqual(written.status, status);
  assert.deepEqual(ReloadPolicy.parse(written).status, status);
});

test('the largest status is accepted with any kind of character', async () => {
  for (const [name, character] of Object.entries({
    latin: 'x',
    wide: '語',
    escaped: '<',
    control: '\u0001',
  })) {
    await create(policy(name, parse(GOOD_SPEC)));
    const status = overfullStatus(character);
    const written = await patch('rp', name, { status }, '--subresource=status');
    assert.deepEqual(written.status, status);
  }
});

test('a status of too many failed pods is refused', async () => {
  await create(policy('offended', parse(GOOD_SPEC)));
  const failedPods = Array.from({ length: 21 }, (_, i) => ({
    name: `pod-${i}`,
    message: 'refused',
  }));
  const { stderr } = await run([
    'patch',
    'rp',
    'offended',
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status: { failedPods } }),
  ]);
  assert.match(stderr, /(status\.)?failedPods: Too many: 21: must have at most 20 items/);
});

test('a write of status leaves the spec, and a write of the spec leaves the status', async () => {
  await create(policy('apart', parse(GOOD_SPEC)));
  const bySubresource = await patch(
    'rp',
    'apart',
    { spec: { paused: true }, status: { phase: 'Paused' } },
    '--subresource=status',
  );
  assert.deepEqual([bySubresource.spec.paused, bySubresource.status?.phase], [false, 'Paused']);
  const byObject = await patch('rp', 'apart', {
    spec: { paused: true },
    status: { phase: 'Healthy' },
  });
  assert.deepEqual([byObject.spec.paused, byObject.status?.phase], [true, 'Paused']);
});

test("kubectl get shows a policy's progress", async () => {
  await create(policy('shown', parse(GOOD_SPEC)));
  const status = {
    phase: 'Progressing',
    stableRevision: '000000000000000a',
    candidateRevision: '000000000000000b',
    wave: 2,
    message: 'wave 2 bakes',
    conditions: [
      {
        type: 'Ready',
        status: 'False',
        reason: 'Baking',
        message: 'wave 2 bakes',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      },
    ],
  };
  await patch(
    'rp',
    'shown',
    { status: { ...status, pods: { ...fullStatus().pods, upToDate: 5, protected: 9, total: 10 } } },
    '--subresource=status',
  );
  assert.deepEqual((await columns('rp', 'shown')).slice(0, 1), [
    [
      'NAME',
      'PHASE',
      'REASON',
      'STABLE',
      'CANDIDATE',
      'WAVE',
      'UP-TO-DATE',
      'PODS',
      'PROTECTED',
      'AGE',
    ],
  ]);
  const [head, row] = await columns('rp', 'shown', '-o', 'wide');
  assert.deepEqual(head, [
    'NAME',
    'PHASE',
    'REASON',
    'STABLE',
    'CANDIDATE',
    'WAVE',
    'UP-TO-DATE',
    'PODS',
    'PROTECTED',
    'MESSAGE',
    'AGE',
  ]);
  const shown = [
    'shown',
    'Progressing',
    'Baking',
    '000000000000000a',
    '000000000000000b',
    '2',
    '5',
    '10',
    '9',
    'wave 2 bakes',
  ];
  assert.deepEqual(row?.slice(0, -1), shown);
});

test('kubectl get finds policies by category and by class', async (t) => {
  await create(policy('classy', { ...parse(GOOD_SPEC), className: 'selected' }));
  // This also refreshes kubectl's discovery cache, which may be from an earlier cluster.
  assert.doesNotMatch(await kubectl(['api-resources', '--categories=fleetreload']), /logkeys/);
  assert.match(await kubectl(['get', 'fleetreload', '-o', 'name']), /\/classy$/m);
  const { serverVersion } = parse(await kubectl(['version', '-o', 'json']));
  if (serverVersion.minor === '30') return t.skip('field selectors need Kubernetes 1.31');
  const found = await kubectl([
    'get',
    'rp',
    '--field-selector=spec.className=selected',
    '-o',
    'name',
  ]);
  assert.equal(found.trim(), 'reloadpolicy.fleetreload.dev/classy');
});

test('kubectl explain describes the fields', async () => {
  // The API server publishes the description of a new kind a moment after it serves the kind.
  const bake = await eventually(() => kubectl(['explain', 'rp.spec.waves.bake']));
  assert.match(
    bake.replaceAll(/\s+/g, ' '),
    /How long the gates must keep passing after the last pod in the wave is updated\. A duration from 0s to 24h\./,
  );
  const outcome = await eventually(() => kubectl(['explain', 'rl.status.outcome']));
  assert.match(outcome.replaceAll(/\s+/g, ' '), /How the rollout ended\./);
});

function policy(name: string, spec: unknown): string {
  return JSON.stringify({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name },
    spec,
  });
}
