/**
 * When a pod refuses an edit, the operator quotes the app's log or HTTP answer to explain why. It
 * must not quote an app that can read a Secret, because the text could contain that Secret.
 */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { Query } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Observed } from '../observe/observe.ts';
import type { TargetPod } from '../../lib/model/situation.ts';
import { createLeaderCache, type Context } from './context.ts';
import { keepFailedLog, withAppLogs } from './app-log.ts';
import { createRedactor } from './redactor.ts';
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
const LOGS_HINT = 'nginx kept its workers; kubectl logs -n shop web-1 -c nginx may say why';

const WEB = { selector: { matchLabels: { app: 'web' } } };
const signal = { signal: { signal: 'SIGHUP', process: 'nginx', container: 'nginx' } };
const configMap = [{ configMap: { name: 'web' } }];
const readableLog = (): string => LOG;
const forbiddenLog = (): string => {
  throw new KubeError('pods/log is forbidden', { status: 403, reason: 'Forbidden' });
};

for (const [spec, log, message, why] of [
  [
    { handle: signal, sources: configMap },
    readableLog,
    QUOTED,
    'the first error line is quoted without its timestamp',
  ],
  [
    { handle: { fileWatch: {} }, sources: configMap },
    readableLog,
    QUOTED,
    'the log is also quoted for a fileWatch handle',
  ],
  [
    { handle: signal, sources: configMap },
    () => COLOURED,
    'nginx kept its workers; its log says: ERR field not found, node: ruoters',
    'colour codes are removed',
  ],
  [
    { handle: signal, sources: configMap },
    forbiddenLog,
    LOGS_HINT,
    'kubectl logs is suggested if the operator may not read logs',
  ],
  [
    { handle: signal, sources: configMap },
    () => 'GET / 200',
    LOGS_HINT,
    'kubectl logs is suggested if the log has no error',
  ],
  [
    { handle: signal, sources: [{ secret: { name: 'cert' } }] },
    readableLog,
    LOGS_HINT,
    'the log is not quoted if a source is a Secret',
  ],
  [
    { handle: { http: { port: 80, path: '/' } }, sources: configMap },
    readableLog,
    REFUSED.message,
    'nothing is added to the answer from an HTTP handle',
  ],
] as const)
  test(`the app log in a refusal: ${why}`, async () => {
    const { readLogs, refusalMessages } = aCluster(spec, log);
    await readLogs();
    assert.deepEqual(refusalMessages(), [message]);
  });

test('the previous container log is quoted if the app crashed on the edit', async () => {
  const { readLogs, refusalMessages } = aCluster(
    { handle: signal, sources: configMap },
    ({ previous }) => (previous ? LOG : 'started'),
  );
  await readLogs();
  assert.deepEqual(refusalMessages(), [QUOTED]);
});

test('the last lines of a failed canary are kept, unless its pod or its policy has a Secret', async () => {
  const kept = (sources: readonly object[], refersTo: readonly string[] = []) =>
    aCluster({ handle: signal, sources }, readableLog, { refersTo }).failedLog();
  assert.deepEqual(await kept(configMap), {
    pod: 'web-1',
    container: 'nginx',
    lines: LOG.split('\n'),
  });
  assert.equal(await kept([{ secret: { name: 'cert' } }]), undefined);
  assert.equal(await kept(configMap, ['Secret/db']), undefined);
});

test('a log is read once per attempt, starting at the time of the assignment', async () => {
  const { readLogs, logQueries } = aCluster({ handle: signal, sources: configMap }, readableLog);
  await readLogs();
  await readLogs();
  assert.deepEqual(logQueries, [
    { container: 'nginx', sinceSeconds: 5, limitBytes: 65_536, previous: false },
  ]);
});

test('if a thousand pods refuse, only three logs are read and checked against the policies', async () => {
  const { readLogs, logQueries, policyLists, refusalMessages } = aCluster(
    { handle: signal, sources: configMap },
    readableLog,
    { count: 1_000 },
  );
  await readLogs();
  assert.deepEqual([logQueries.length, policyLists()], [3, 3]);
  assert.match(refusalMessages().at(-1) ?? '', /kubectl logs -n shop web-1000 -c nginx/);
});

test('a log is not quoted if another policy gives the same pod a Secret', async () => {
  for (const [app, message] of [
    ['web', LOGS_HINT],
    ['db', QUOTED],
  ]) {
    const certificate = {
      spec: {
        targets: { selector: { matchLabels: { app } } },
        sources: [{ secret: { name: 'cert' } }],
        handle: signal,
      },
    };
    const { readLogs, refusalMessages } = aCluster(
      { handle: signal, sources: configMap },
      readableLog,
      {
        others: [certificate],
      },
    );
    await readLogs();
    assert.deepEqual(refusalMessages(), [message]);
  }
});

test('a log is not read if the pod uses a Secret that is in no policy', async () => {
  const { readLogs, logQueries, refusalMessages } = aCluster(
    { handle: signal, sources: configMap },
    readableLog,
    {
      refersTo: ['Secret/db'],
    },
  );
  await readLogs();
  assert.deepEqual([logQueries, refusalMessages()], [[], [LOGS_HINT]]);
});

test('a log is not read if the time of the assignment is unknown, as after a leader change', async () => {
  const { readLogs, logQueries, refusalMessages } = aCluster(
    { handle: signal, sources: configMap },
    readableLog,
    {
      askedAt: null,
    },
  );
  await readLogs();
  assert.deepEqual([logQueries, refusalMessages()], [[], [LOGS_HINT]]);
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
  const logQueries: Query[] = [];
  let policyListCount = 0;
  let seen = { policy, pods, situation: { pods: fleet, progress: rolling } } as unknown as Observed;
  const observed = seen;
  const context = {
    kube: {
      watch: async (
        _: string,
        { query: { watch: _watch, ...query } }: { readonly query: Query },
      ) => {
        logQueries.push(query);
        return Readable.from([log(query)]);
      },
    },
    policies: {
      list: () => {
        policyListCount += 1;
        return [policy, ...others].map((each) => ({ kind: 'policy', policy: each }));
      },
    },
    cache: createLeaderCache(Date.now),
    now: () => NOW,
  } as unknown as Context;
  return {
    readLogs: async () => void (seen = await withAppLogs(observed, context)),
    failedLog: async () => {
      const quarantined = [
        { revision: 'r2', at: NOW, reason: 'PodRefused', message: '', rollout: 2 },
      ] as const;
      await keepFailedLog(observed, { ...rolling, candidate: null, quarantined }, context);
      return context.cache.failedLogs.get('p')?.log;
    },
    refusalMessages: () => seen.situation.pods.map(({ refused }) => refused?.message),
    logQueries,
    policyLists: () => policyListCount,
  };
}

const policy = (source: object) => ({ spec: { sources: [source] } }) as unknown as ReloadPolicy;

test('an answer is quoted only if the pod has a known policy, and neither pod nor policies use a Secret', () => {
  const redacted = (...selecting: readonly ReloadPolicy[]) => redactedFor({}, ...selecting);
  const redactedFor = (pod: object, ...selecting: readonly ReloadPolicy[]) => {
    const policies = {
      get: (key: string) => ({ kind: 'policy', policy: selecting[Number(key)] }),
      list: () => selecting,
    };
    const watches = {
      podAt: () => pod,
      policiesOf: () => selecting.map((_, i) => String(i)),
      policies,
    };
    return createRedactor(watches as unknown as Parameters<typeof createRedactor>[0], {
      now: () => 0,
    })('u', 'POST :80/ answered 500: hunter2');
  };
  const [plain, secret] = [
    policy({ configMap: { name: 'web' } }),
    policy({ secret: { name: 'db' } }),
  ];
  assert.equal(redacted(plain), 'POST :80/ answered 500: hunter2');
  assert.equal(
    redactedFor({ refersTo: ['Secret/db'] }, plain),
    'POST :80/ answered 500',
    'a Secret that no policy names',
  );
  for (const selecting of [[secret], [plain, secret], []])
    assert.equal(redacted(...selecting), 'POST :80/ answered 500');
});

test('with a thousand policies, only the first hundred refusals of a flood in one namespace are quoted', () => {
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
  // A namespace may make a burst of 100,000 comparisons, and each refusal costs one for each
  // policy.
  assert.equal(Array<string>(500).fill('flood').filter(isQuoted).length, 100);
  assert.ok(isQuoted('shop'));
});
