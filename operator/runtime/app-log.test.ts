import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { Query } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Observed } from '../observe/observe.ts';
import type { TargetPod } from '../../lib/model/situation.ts';
import { createLeaderCache, type Context } from './context.ts';
import { createRedactor, keepFailedLog, withAppLogs } from './app-log.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';

const NOW = 100_000;
const REFUSED = {
  revision: 'r2',
  attempt: '2.1',
  at: NOW - 500,
  message: 'nginx kept its workers',
};
const LOG = `10.0.0.9 - - "GET /error-free HTTP/1.1" 200
2026/12/19 18:04:11 [emerg] 23#23: unknown directive "worker_conections" in /etc/nginx/nginx.conf:3
2026/12/19 18:04:12 [emerg] 23#23: another one`;
const QUOTED =
  'nginx kept its workers; its log says: [emerg] 23#23: unknown directive "worker_conections" in /etc/nginx/nginx.conf:3';
const COLOURED =
  '\u001b[90m2026-12-21T05:13:59Z\u001b[0m \u001b[31mERR\u001b[0m \u001b[1mfield not found, node: ruoters\u001b[0m';
const NAMED = 'nginx kept its workers; kubectl logs -n shop web-1 -c nginx may say why';

const WEB = { selector: { matchLabels: { app: 'web' } } };
const signal = { signal: { signal: 'SIGHUP', process: 'nginx', container: 'nginx' } };
const configMap = [{ configMap: { name: 'web' } }];
const allows = (): string => LOG;
const forbids = (): string => {
  throw new KubeError('pods/log is forbidden', { status: 403, reason: 'Forbidden' });
};

for (const [spec, log, message, why] of [
  [
    { handle: signal, sources: configMap },
    allows,
    QUOTED,
    'the first line of trouble, without its time',
  ],
  [
    { handle: { fileWatch: {} }, sources: configMap },
    allows,
    QUOTED,
    'who watches its files answers nothing either',
  ],
  [
    { handle: signal, sources: configMap },
    () => COLOURED,
    'nginx kept its workers; its log says: ERR field not found, node: ruoters',
    'a log may be coloured',
  ],
  [{ handle: signal, sources: configMap }, forbids, NAMED, 'the operator has no right to logs'],
  [
    { handle: signal, sources: configMap },
    () => 'GET / 200',
    NAMED,
    'nothing there tells of trouble',
  ],
  [
    { handle: signal, sources: [{ secret: { name: 'cert' } }] },
    allows,
    NAMED,
    'an app may repeat its Secret',
  ],
  [
    { handle: { http: { port: 80, path: '/' } }, sources: configMap },
    allows,
    REFUSED.message,
    'the app has answered for itself',
  ],
] as const)
  test(`what a refusal says of the app's log: ${why}`, async () => {
    const { looks, becauses } = aCluster(spec, log);
    await looks();
    assert.deepEqual(becauses(), [message]);
  });

test('an app that ended on its edit wrote why before its container started again', async () => {
  const { looks, becauses } = aCluster({ handle: signal, sources: configMap }, ({ previous }) =>
    previous ? LOG : 'started',
  );
  await looks();
  assert.deepEqual(becauses(), [QUOTED]);
});

test('the last lines of a failed canary are kept, unless its pod or its policy has a Secret', async () => {
  const kept = (sources: readonly object[], refersTo: readonly string[] = []) =>
    aCluster({ handle: signal, sources }, allows, { refersTo }).fails();
  assert.deepEqual(await kept(configMap), {
    pod: 'web-1',
    container: 'nginx',
    lines: LOG.split('\n'),
  });
  assert.equal(await kept([{ secret: { name: 'cert' } }]), undefined);
  assert.equal(await kept(configMap, ['Secret/db']), undefined);
});

test('a log is read once for each try, from when the app was asked', async () => {
  const { looks, asked } = aCluster({ handle: signal, sources: configMap }, allows);
  await looks();
  await looks();
  assert.deepEqual(asked, [
    { container: 'nginx', sinceSeconds: 5, limitBytes: 65_536, previous: false },
  ]);
});

test('of a thousand pods that refuse, few are asked for their logs, or compared with all policies', async () => {
  const { looks, asked, compared, becauses } = aCluster(
    { handle: signal, sources: configMap },
    allows,
    { count: 1_000 },
  );
  await looks();
  assert.deepEqual([asked.length, compared()], [3, 3]);
  assert.match(becauses().at(-1) ?? '', /kubectl logs -n shop web-1000 -c nginx/);
});

test('a log is not read where another policy of the same pod gives it a Secret, and is where that one selects other pods', async () => {
  for (const [app, message] of [
    ['web', NAMED],
    ['db', QUOTED],
  ]) {
    const certificate = {
      spec: {
        targets: { selector: { matchLabels: { app } } },
        sources: [{ secret: { name: 'cert' } }],
        handle: signal,
      },
    };
    const { looks, becauses } = aCluster({ handle: signal, sources: configMap }, allows, {
      others: [certificate],
    });
    await looks();
    assert.deepEqual(becauses(), [message]);
  }
});

test('a log is not read where the pod has a Secret that no policy knows of', async () => {
  const { looks, asked, becauses } = aCluster({ handle: signal, sources: configMap }, allows, {
    refersTo: ['Secret/db'],
  });
  await looks();
  assert.deepEqual([asked, becauses()], [[], [NAMED]]);
});

test('a log of which another leader knows since when is not read', async () => {
  const { looks, asked, becauses } = aCluster({ handle: signal, sources: configMap }, allows, {
    askedAt: null,
  });
  await looks();
  assert.deepEqual([asked, becauses()], [[], [NAMED]]);
});

type Given = {
  readonly count?: number;
  readonly askedAt?: number | null;
  readonly others?: readonly object[];
  readonly refersTo?: readonly string[];
};

function aCluster(
  spec: object,
  log: (query: Query) => string,
  { count = 1, askedAt = NOW - 3_500, others = [], refersTo = [] }: Given = {},
) {
  const names = Array.from({ length: count }, (_, i) => `web-${i + 1}`);
  const fleet = names.map(
    (name) =>
      ({
        uid: name,
        name,
        refused: { ...REFUSED, ...(askedAt !== null && { askedAt }) },
      }) as unknown as TargetPod,
  );
  const pods = new Map(
    names.map((name) => [
      name,
      {
        name,
        namespace: 'shop',
        labels: { app: 'web' },
        containers: [{ name: 'nginx' }],
        refersTo,
      },
    ]),
  );
  const policy = {
    metadata: { uid: 'p', namespace: 'shop', name: 'web' },
    spec: { targets: WEB, ...spec },
  };
  const rolling = { ...INITIAL_PROGRESS, rollout: 2, candidate: 'r2' };
  const asked: Query[] = [];
  let comparisons = 0;
  let seen = { policy, pods, situation: { pods: fleet, progress: rolling } } as unknown as Observed;
  const observed = seen;
  const context = {
    kube: {
      watch: async (
        _: string,
        { query: { watch: _watch, ...query } }: { readonly query: Query },
      ) => {
        asked.push(query);
        return Readable.from([log(query)]);
      },
    },
    policies: {
      list: () => {
        comparisons += 1;
        return [policy, ...others].map((each) => ({ kind: 'policy', policy: each }));
      },
    },
    cache: createLeaderCache(Date.now),
    now: () => NOW,
  } as unknown as Context;
  return {
    looks: async () => void (seen = await withAppLogs(observed, context)),
    fails: async () => {
      const quarantined = [
        { revision: 'r2', at: NOW, reason: 'PodRefused', message: '', rollout: 2 },
      ] as const;
      await keepFailedLog(observed, { ...rolling, candidate: null, quarantined }, context);
      return context.cache.failedLogs.get('p')?.log;
    },
    becauses: () => seen.situation.pods.map(({ refused }) => refused?.message),
    asked,
    compared: () => comparisons,
  };
}

const policy = (source: object) => ({ spec: { sources: [source] } }) as unknown as ReloadPolicy;

test('a pod is quoted where every policy that selects it lets it, and not where none is known', () => {
  const said = (...of: readonly ReloadPolicy[]) => saidBy({}, ...of);
  const saidBy = (pod: object, ...of: readonly ReloadPolicy[]) => {
    const policies = {
      get: (key: string) => ({ kind: 'policy', policy: of[Number(key)] }),
      list: () => of,
    };
    const watches = { podAt: () => pod, policiesOf: () => of.map((_, i) => String(i)), policies };
    return createRedactor(watches as unknown as Parameters<typeof createRedactor>[0], {
      now: () => 0,
    })('u', 'POST :80/ answered 500: hunter2');
  };
  const [plain, secret] = [
    policy({ configMap: { name: 'web' } }),
    policy({ secret: { name: 'db' } }),
  ];
  assert.equal(said(plain), 'POST :80/ answered 500: hunter2');
  assert.equal(
    saidBy({ refersTo: ['Secret/db'] }, plain),
    'POST :80/ answered 500',
    'a Secret that no policy names',
  );
  for (const its of [[secret], [plain, secret], []])
    assert.equal(said(...its), 'POST :80/ answered 500');
});

test('in a flood of refusals among a thousand policies, only the first hundred are compared with them and quoted', () => {
  const entry = { kind: 'policy', policy: policy({ configMap: { name: 'web' } }) };
  const policies = { get: () => entry, list: () => Array(1_000).fill(entry) };
  const watches = {
    podAt: (namespace: string) => ({ namespace }),
    policiesOf: () => ['web'],
    policies,
  };
  const redact = createRedactor(watches as unknown as Parameters<typeof createRedactor>[0], {
    now: () => 0,
  });
  const isQuoted = (namespace: string) =>
    redact(namespace, 'POST :80/ answered 500: why').endsWith('why');
  assert.equal(Array<string>(500).fill('flood').filter(isQuoted).length, 100);
  assert.ok(isQuoted('shop'));
});
