/**
 * Runs every command against a policy of each handle, with only the defaults that the API server
 * fills in.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { API_VERSION } from '../crds/kind.ts';
import { ReloadPolicySpec } from '../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../crds/reload-policy-status.ts';
import type { ReloadRequest } from '../crds/reload-request.ts';
import { type Structural, structural } from '../crds/structural.ts';
import type { Kube } from '../lib/kube/client.ts';
import { commands, createProgram } from './program.ts';
import type { Outcome } from './terminal/outcome.ts';
import {
  anAction,
  anAnswer,
  aReload,
  CANDIDATE,
  counts,
  healthy,
  remembering,
  rolling,
  STABLE,
} from './testing/objects.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'every-policy-'));
after(() => rmSync(FOLDER, { recursive: true }));
const FILE = join(FOLDER, 'policy.yaml');
const LINT_SUMMARY = /^1 policy: (no problems found\s*$|1 warning\n.*set handle\.verify)/;

const TIME = '2026-11-02T10:44:00Z';
const sources = [{ kind: 'ConfigMap' as const, name: 'web-config', digest: STABLE }];
const commonStatus: ReloadPolicyStatus = {
  observedGeneration: 1,
  observedSources: [{ kind: 'ConfigMap', name: 'web-config', resourceVersion: '1' }],
  revisions: [STABLE, CANDIDATE].map((name) => ({ name, sources })),
};
const ready = {
  type: 'Ready',
  status: 'True',
  reason: 'Healthy',
  message: '',
  lastTransitionTime: TIME,
} as const;
/** No rollout is running. The apps were told to reload, but none has confirmed it. */
const atRest: ReloadPolicyStatus = {
  ...healthy,
  ...commonStatus,
  conditions: [ready, { ...ready, type: 'Protected', reason: 'Protected' }],
  pods: { ...counts, confirmed: 0, told: 4 },
  quarantined: [
    {
      revision: CANDIDATE,
      failureTime: TIME,
      reason: 'PodRefused',
      message: 'it was refused',
      rollout: 6,
    },
  ],
};
const underWay: ReloadPolicyStatus = {
  ...rolling,
  ...commonStatus,
  ...remembering({
    actions: [
      anAction('approve', { wave: 3 }),
      anAction('promote', { wave: 3 }),
      anAction('pause'),
      anAction('abort'),
    ],
  }),
};

/** Each command line runs with `status`, and also on a policy that has no status yet. */
const CASES: readonly (readonly [
  line: string,
  status: ReloadPolicyStatus,
  expected: RegExp,
  expectedWithoutStatus: RegExp,
])[] = [
  ['get -o wide', underWay, /^NAME .*\nweb +Progressing .* 2\/3 /, /^NAME .*\nweb /],
  ['get web', underWay, /^web +Progressing/, /^web +not reconciled yet/],
  ['diff web', underWay, /^web: from 3f2a\w+ to 9c01/, /^revision \w+ is no longer kept/m],
  [
    'retry web --reason mended',
    atRest,
    /^web-retry-6 was accepted/,
    /^web has refused no revision/,
  ],
  ['get web -o yaml', atRest, /^apiVersion: /, /^apiVersion: /],
  ['dashboard -o json', underWay, /"phase": "Progressing"/, /"phase": null/],
  ['history web', atRest, /^ROLLOUT .*\n7 /, /^ROLLOUT .*\n7 /],
  [`diff ${STABLE} ${CANDIDATE}`, atRest, /^nothing differs/, /^revision \w+ is not kept/],
  [
    'plan web',
    atRest,
    /Gates, in each bake:/,
    /^web: its sources are not known yet|Gates, in each bake:/,
  ],
  // The file has the same policy as the cluster, so the output has no diff of the spec.
  [
    `plan -f ${FILE}`,
    atRest,
    /^ConfigMap web-config, app.conf: /,
    /^web: its sources are not known yet|^ConfigMap web-config, app.conf: /,
  ],
  [
    'wait web --timeout 0s',
    atRest,
    /^web (is up to date|has up-to-date files)/,
    /^web is still not up to date after 0s: the operator has not seen/,
  ],
  ['approve web', underWay, /^web-7 may open wave 3/, /^web has had no rollout yet/],
  ['pause web', underWay, /^web-7 is paused/, /^web has had no rollout yet/],
  ['resume web', underWay, /^web-7 is resumed/, /^web has had no rollout yet/],
  ['promote web', underWay, /^web-7 opens wave 3 now/, /^web has had no rollout yet/],
  ['abort web', underWay, /^web-7 is aborted/, /^web has had no rollout yet/],
  [
    `retry ${CANDIDATE} --reason mended`,
    atRest,
    /^web-retry-6 was accepted/,
    /^no policy of shop has refused \w+/,
  ],
  [
    `retry ${CANDIDATE} --reason mended`,
    {
      ...underWay,
      ...remembering({ failed: { reason: 'PodRefused', message: 'it was refused' } }),
    },
    /^web-retry-7 was accepted/,
    /^no policy of shop has/,
  ],
  [`undo web --to ${STABLE}`, atRest, /^web-undo-1 was accepted/, /^web-undo-1 was accepted/],
  ['freeze shop', atRest, /^shop is frozen/, /^shop is frozen/],
  ['unfreeze shop', atRest, /^shop /, /^shop /],
  ['off shop', atRest, /is off in shop/, /is off in shop/],
  ['on shop', atRest, /^there is nothing to switch on/, /^there is nothing to switch on/],
  [
    'doctor',
    atRest,
    /✓ policy web|\? policy web.*: nothing confirms a reload/,
    /it has not been reconciled yet/,
  ],
  ['doctor web-1', atRest, /✓ a policy selects the pod/, /✓ a policy selects the pod/],
  [`lint -f ${FILE}`, atRest, LINT_SUMMARY, LINT_SUMMARY],
  [
    'status',
    atRest,
    /^pod\/web-1 .* pods without .* reload get/m,
    /^pod\/web-1 .* pods without .* reload get/m,
  ],
  ['init deploy/web', atRest, /^there is no Deployment web/, /^there is no Deployment web/],
  ['version', atRest, /^plugin: .*\noperator: not installed/, /^plugin: /],
  ['init --migrate', atRest, /^no workload has annotations/, /^no workload has annotations/],
  [
    'pin web --timeout 0s',
    atRest,
    /^all pods of web are protected/,
    /^web has unprotected pods after 0s: the operator has not seen/,
  ],
  ['leave web --timeout 0s', atRest, /^web has left/, /^web has left/],
  ['uninstall', atRest, /Nothing was changed/, /Nothing was changed/],
];

const targets = { selector: { matchLabels: { app: 'web' } } };
const specWithHandle = (handle: object) => ({
  sources: [{ configMap: { name: 'web-config' } }],
  targets,
  handle,
});
const SPECS = {
  'the smallest one': { targets },
  restart: specWithHandle({ restart: {} }),
  signal: specWithHandle({ signal: { process: 'nginx' } }),
  http: specWithHandle({ http: { port: 8080, path: '/-/reload' } }),
  fileWatch: specWithHandle({ fileWatch: {} }),
  model: specWithHandle({ model: { server: 'Triton', port: 8000 } }),
};

test('every command is tried', () => {
  // `install` reads no policy.
  const tried = new Set(['install', ...CASES.map(([line]) => line.split(' ')[0])]);
  assert.deepEqual(
    commands.map(({ help }) => help.usage.split(' ')[0]).filter((name) => !tried.has(name)),
    [],
  );
});

for (const [title, spec] of Object.entries(SPECS)) {
  test(`every command works with a policy: ${title}`, async () => {
    for (const [line, status, expected] of CASES)
      assert.match(await runCommand(line, spec, status), expected, line);
  });
  test(`every command works before an operator has seen the policy: ${title}`, async () => {
    for (const [line, , , expected] of CASES)
      assert.match(await runCommand(line, spec), expected, line);
  });
}

test('each command answers the same for a policy, its workload, and the name of that workload', async () => {
  const spec = { targets: { workload: { kind: 'Deployment', name: 'store' } } };
  const namesPolicy = /^(?!wait)(\w+) web( |$)/;
  for (const [line, status, expected] of CASES.filter(([line]) => namesPolicy.test(line)))
    for (const name of ['store', 'deployment/store'])
      assert.match(
        await runCommand(line.replace(' web', ` ${name}`), spec, status),
        expected,
        line,
      );
});

const POD = {
  metadata: {
    name: 'web-1',
    namespace: 'shop',
    uid: 'web-1',
    labels: { app: 'web' },
    creationTimestamp: TIME,
  },
  spec: {
    securityContext: { runAsUser: 101 },
    containers: [
      {
        name: 'app',
        image: 'app',
        readinessProbe: { tcpSocket: { port: 8080 } },
        volumeMounts: [{ name: 'config', mountPath: '/config' }],
      },
    ],
    volumes: [{ name: 'config', configMap: { name: 'web-config' } }],
  },
  status: { phase: 'Running' },
};

/** Returns stdout, followed by stderr. */
async function runCommand(
  line: string,
  spec: object,
  status?: ReloadPolicyStatus,
): Promise<string> {
  const written = {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec,
  };
  writeFileSync(
    FILE,
    `${JSON.stringify(written)}\n---\n${JSON.stringify({ apiVersion: 'v1', kind: 'Pod', ...POD })}\n`,
  );
  const metadata = {
    name: 'web',
    namespace: 'shop',
    uid: 'web',
    resourceVersion: '1',
    generation: 1,
    creationTimestamp: TIME,
  };
  const policy = {
    ...written,
    metadata,
    spec: withDefaults(structural(ReloadPolicySpec), spec),
    ...(status && { status }),
  };
  const outcomes: Outcome[] = [];
  const open = async () => ({ namespace: 'shop', kube: anApiServer(policy) });
  await createProgram({ open, end: (outcome) => outcomes.push(outcome) }).parseAsync(
    line.split(' '),
    { from: 'user' },
  );
  return outcomes.map((outcome) => outcome.stdout + outcome.stderr.join('\n')).join('');
}

/** Fills in the CRD's defaults, as the API server does. */
function withDefaults(schema: Structural, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withDefaults(schema.items ?? {}, item));
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const given: unknown = Reflect.get(value, name) ?? field.default;
    return given === undefined ? [] : [[name, withDefaults(field, given)] as const];
  });
  return { ...value, ...Object.fromEntries(fields) };
}

/**
 * A fake API server with this policy, a pod, a source and a Reload. Each ReloadRequest is accepted
 * at once, and `mode: Leave` completes at once.
 */
function anApiServer(policy: object): Kube {
  let currentPolicy = policy;
  const reload = aReload(7);
  const objectAt = (path: string): object | null => {
    if (/\/reloadpolicies(\/web)?$/.test(path)) return currentPolicy;
    if (path.includes('/reloadrequests')) return anAnswer();
    if (path.includes('/reloads')) return reload;
    // The live ConfigMap has an edit. All immutable copies have the same content.
    if (path.includes('/configmaps'))
      return {
        metadata: { resourceVersion: '1' },
        data: { 'app.conf': path.endsWith('/web-config') ? 'edited' : 'kept' },
      };
    if (path.includes('/pods')) return POD;
    return path === '/api/v1/namespaces/shop' ? { metadata: { name: 'shop' } } : null;
  };
  const kube: Partial<Kube> = {
    get: async <T>(path: string) => objectAt(path) as T | null,
    list: async <T>(path: string) => ({
      metadata: { resourceVersion: '1' },
      items: [objectAt(path) ?? []].flat() as T[],
    }),
    create: async <T>(path: string, body: object) =>
      (path.endsWith('/reloadrequests')
        ? { metadata: { name: nameRequest(body as ReloadRequest) } }
        : { status: { allowed: true, userInfo: { username: 'alice' } } }) as T,
    patch: async <T>(_path: string, body: object) => {
      const mode = (body as { spec?: { mode?: string } }).spec?.mode;
      if (mode)
        currentPolicy = {
          ...currentPolicy,
          spec: { ...(currentPolicy as { spec: object }).spec, mode },
          ...(mode === 'Leave' && { status: { reasons: [{ reason: 'Left' }] } }),
        };
      return {} as T;
    },
    remove: async () => true,
    watch: async () => Readable.from([]),
    close: async () => {},
  };
  return kube as Kube;
}

/** The name shows which rollout was requested, as in `web-retry-6`. */
function nameRequest({ spec: { action, rollout = 1 } }: ReloadRequest): string {
  return `web-${action.toLowerCase()}-${rollout}`;
}
