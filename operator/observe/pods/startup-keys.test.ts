/**
 * With `restartOn`, a policy names the keys that its app reads only at startup. An edit needs a
 * restart if `startReader` gives different results for the old and the new content.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { revisionOf } from '../../../lib/sources/content.ts';
import { type Pod, type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { replacesNow } from '../../plan/move/index.ts';
import { startReader } from './startup-keys.ts';

type Data = Readonly<Record<string, string>>;
const contentOf = (data: Data, secret: Data = {}) =>
  revisionOf(
    [['ConfigMap', 'web', data] as const, ['Secret', 'login', secret] as const].map(
      ([kind, name, entries]) => ({
        kind,
        name,
        digest: JSON.stringify(entries),
        files: Object.entries(entries).map(([key, text]) => ({ key, bytes: Buffer.from(text) })),
      }),
    ),
  );

const envFromKey = (name: string, key: string) => ({
  env: [{ valueFrom: { configMapKeyRef: { name, key } } }],
});
const ENV_FROM_SECRET = { envFrom: [{ secretRef: { name: 'login' } }] };
/** A pod with our sidecar, as it is read from the API server. */
const aPod = (app: object) =>
  stripPod({
    metadata: { name: 'web-1', uid: 'web-1', resourceVersion: '1' },
    spec: {
      initContainers: [
        { name: 'fleet-reload', volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }] },
      ],
      containers: [{ name: 'app', ...app }],
    },
  } as unknown as RawPod);

const BEFORE = { 'app.conf': 'a', 'listen.conf': '80', LEVEL: 'info' };
const cases: readonly (readonly [
  what: string,
  restartOn: { keys?: string[]; variables?: boolean },
  app: object,
  edit: Data,
  secret: Data,
  needsRestart: boolean,
])[] = [
  ['a listed key', { keys: ['listen.conf'] }, {}, { ...BEFORE, 'listen.conf': '81' }, {}, true],
  [
    'a key that matches a pattern',
    { keys: ['listen.*'] },
    {},
    { ...BEFORE, 'listen.conf': '81' },
    {},
    true,
  ],
  [
    'a new key that matches a pattern',
    { keys: ['listen.*'] },
    {},
    { ...BEFORE, 'listen.yaml': '81' },
    {},
    true,
  ],
  ['another key', { keys: ['listen.*'] }, {}, { ...BEFORE, 'app.conf': 'b' }, {}, false],
  [
    'a key that is shorter than the pattern',
    { keys: ['app.c*.conf'] },
    {},
    { ...BEFORE, 'app.conf': 'b' },
    {},
    false,
  ],
  [
    'a key used as a variable',
    { variables: true },
    envFromKey('web', 'LEVEL'),
    { ...BEFORE, LEVEL: 'debug' },
    {},
    true,
  ],
  [
    'a key used as a variable by a pinned pod',
    { variables: true },
    envFromKey('web-0123456789abcdef', 'LEVEL'),
    { ...BEFORE, LEVEL: 'debug' },
    {},
    true,
  ],
  [
    'a key that no variable uses',
    { variables: true },
    envFromKey('web', 'LEVEL'),
    { ...BEFORE, 'app.conf': 'b' },
    {},
    false,
  ],
  [
    'a variable of another object',
    { variables: true },
    envFromKey('other', 'LEVEL'),
    { ...BEFORE, LEVEL: 'debug' },
    {},
    false,
  ],
  [
    'a Secret whose keys are all variables',
    { variables: true },
    ENV_FROM_SECRET,
    BEFORE,
    { TOKEN: 'x' },
    true,
  ],
  [
    'a variable, when restartOn lists only keys,',
    { keys: ['listen.*'] },
    envFromKey('web', 'LEVEL'),
    { ...BEFORE, LEVEL: 'debug' },
    {},
    false,
  ],
];
for (const [what, { keys, variables = false }, app, edit, secret, needsRestart] of cases)
  test(`an edit of ${what} ${needsRestart ? 'needs a restart' : 'needs no restart'}`, () => {
    const startOf = startReader({ ...(keys && { keys }), variables, timeout: '5m' }, [aPod(app)]);
    assert.equal(startOf(contentOf(BEFORE)) !== startOf(contentOf(edit, secret)), needsRestart);
  });

test('a hundred thousand variables are not compared with each of ten thousand keys', {
  timeout: 60_000,
}, () => {
  const pods = Array.from({ length: 20 }, (_, pod) => ({
    variables: Array.from(
      { length: 5_000 },
      (_, i) => `ConfigMap/web-0123456789abcdef/${pod}.${i}`,
    ),
  })) as unknown as Pod[];
  const data = Object.fromEntries(Array.from({ length: 10_000 }, (_, i) => [`0.${i}`, '']));
  const starts = startReader({ variables: true, timeout: '5m' }, pods)(contentOf(data));
  assert.equal(starts.split('\n').length, 5_000);
});

test('the keys of a revision are read once, however many pods run it', () => {
  let reads = 0;
  replacesNow({
    startOf: () => `${++reads}`,
    progress: null,
    running: Array(300).fill('r1'),
    hasDetached: false,
  });
  assert.equal(reads, 1);
});

test('a whole source restarts pods only for the keys that they read', () => {
  const restartOn = { sources: ['ConfigMap/web'], variables: true, timeout: '1m' };
  const startOf = startReader(restartOn, [aPod(envFromKey('web-0123456789abcdef', 'LEVEL'))]);
  const needsRestart = (edit: Data) =>
    startOf(contentOf(BEFORE)) !== startOf(contentOf({ ...BEFORE, ...edit }));
  assert.deepEqual(
    [needsRestart({ 'app.conf': 'b' }), needsRestart({ LEVEL: 'debug' })],
    [false, true],
  );
});
