/**
 * Tests the gate `job`, which runs the user's test as a Job during a bake. `poll` measures the gate
 * once, and `leave` tells it that the bake is over. In an outcome, `words` says why the Job failed.
 * An outcome with `mistake` means that the gate cannot be measured until a person fixes its setup.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../kube/errors.ts';
import type { Job } from '../../workloads/jobs.ts';
import { aBake, podsAt } from '../testing/a-bake.ts';
import { jobGate } from './job.ts';

/** The Job of the policy web, for wave 1 of rollout 3. */
const NAME = 'web-3-w1-gate';
const PATH = `/apis/batch/v1/namespaces/shop/jobs/${NAME}`;
const RUNNING = { kind: 'job', state: 'running', words: '' };
const neverAborted = new AbortController().signal;

test('one Job is created and polled, with the revision and the canaries in its environment', async () => {
  const { poll, kube } = aGate();
  assert.deepEqual(await poll(), RUNNING);
  assert.deepEqual(await poll(), RUNNING);
  assert.equal(kube.created.length, 1);
  const { metadata, spec } = kube.created[0] as {
    metadata: Job['metadata'];
    spec: Record<string, unknown> & { template: { spec: Record<string, unknown> } };
  };
  assert.equal(metadata.name, NAME);
  assert.deepEqual(metadata.labels, {
    'app.kubernetes.io/managed-by': 'fleet-reload',
    'fleetreload.dev/policy': 'web',
  });
  assert.deepEqual(metadata.ownerReferences, [
    { apiVersion: 'fleetreload.dev/v1alpha1', kind: 'ReloadPolicy', name: 'web', uid: 'policy-1' },
  ]);
  const { backoffLimit, activeDeadlineSeconds, ttlSecondsAfterFinished } = spec;
  assert.deepEqual(
    { backoffLimit, activeDeadlineSeconds, ttlSecondsAfterFinished },
    { backoffLimit: 0, activeDeadlineSeconds: 90, ttlSecondsAfterFinished: 3600 },
  );
  const ours = [
    { name: 'FLEET_RELOAD_REVISION', value: 'c2c2c2c2c2c2c2c2' },
    { name: 'FLEET_RELOAD_CANARIES', value: 'web-1,web-2' },
    { name: 'FLEET_RELOAD_CANARY_IPS', value: '10.0.0.1,10.0.0.1' },
  ];
  assert.deepEqual(spec.template.spec, {
    restartPolicy: 'Never',
    initContainers: [{ name: 'wait', terminationMessagePolicy: 'File', env: ours }],
    containers: [
      {
        name: 'test',
        image: 'curl',
        env: [...ours, { name: 'OWN', value: '1' }],
      },
    ],
  });
});

test('the Job gets the stable revision and at most 256 canaries', async () => {
  const canary = Array.from({ length: 300 }, (_, index) => `uid-${index}`);
  const bake = aBake({ gates: GATES, measure: { canary } });
  const { poll, kube } = aGate({
    bake: {
      ...bake,
      policy: {
        ...bake.policy,
        status: { stableRevision: 'b1b1b1b1b1b1b1b1' },
      } as typeof bake.policy,
    },
  });
  await poll();
  const env = envOf(kube.created[0]);
  assert.equal(env['FLEET_RELOAD_STABLE'], 'b1b1b1b1b1b1b1b1');
  assert.equal(env['FLEET_RELOAD_CANARIES']?.split(',').length, 256);
});

test('a new leader adopts the running Job instead of creating another', async () => {
  const first = aGate();
  await first.poll();
  const second = aGate({ kube: first.kube });
  assert.deepEqual(await second.poll(), RUNNING);
  assert.equal(first.kube.created.length, 1);
});

test('a completed Job is reported as succeeded', async () => {
  const { poll, kube } = aGate();
  await poll();
  kube.end({ type: 'Complete' });
  assert.deepEqual(await poll(), { kind: 'job', state: 'succeeded', words: '' });
});

const failures: readonly [
  title: string,
  condition: object,
  pods: readonly object[],
  words: string,
][] = [
  [
    'the command for its log, and none of its output',
    { type: 'Failed', reason: 'BackoffLimitExceeded' },
    [{ status: { containerStatuses: [terminated('test', 1, 'GET /\nexpected 200, got 500')] } }],
    `container test ended with 1 (Error); kubectl logs -n shop job/${NAME} says more`,
  ],
  [
    'its exit code, if it wrote nothing',
    { type: 'Failed', reason: 'BackoffLimitExceeded' },
    [
      {
        status: {
          initContainerStatuses: [terminated('wait', 0, 'fine')],
          containerStatuses: [
            terminated('test', 137, '', 'OOMKilled'),
            terminated('proxy', 0, 'bye'),
          ],
        },
      },
    ],
    `container test ended with 137 (OOMKilled); kubectl logs -n shop job/${NAME} says more`,
  ],
  [
    'that it was too slow',
    {
      type: 'Failed',
      reason: 'DeadlineExceeded',
      message: 'Job was active longer than specified deadline',
    },
    [],
    'it ran for longer than 90s',
  ],
  [
    'its condition message, if no pod is left',
    { type: 'Failed', reason: 'PodFailurePolicy', message: 'gone' },
    [],
    'gone',
  ],
];
for (const [title, condition, pods, words] of failures) {
  test(`a failed Job reports ${title}`, async () => {
    const { poll, kube } = aGate();
    await poll();
    kube.end(condition, pods);
    assert.deepEqual(await poll(), { kind: 'job', state: 'failed', words });
    const hasTimedOut = title === 'that it was too slow';
    assert.deepEqual(kube.listed, hasTimedOut ? [] : ['batch.kubernetes.io/controller-uid=job-1']);
  });
}

test('when the bake is over, a Job that still runs is deleted, and one that has ended is kept', async () => {
  const { poll, leave, kube } = aGate();
  await poll();
  await leave();
  assert.deepEqual(kube.removed, [
    [PATH, { propagationPolicy: 'Background', preconditions: { uid: 'job-1' } }],
  ]);
  const ended = aGate();
  await ended.poll();
  ended.kube.end({ type: 'Complete' });
  await ended.poll();
  await ended.leave();
  assert.deepEqual(ended.kube.removed, []);
});

test('a Job that was being made when the bake ended is deleted', async () => {
  const { poll, leave, kube } = aGate();
  const polling = poll();
  await leave();
  assert.deepEqual(kube.removed, []);
  await polling;
  assert.equal(kube.removed.length, 1);
});

test('a Job from an earlier bake, spec or revision is replaced', async () => {
  const edited = { job: { ...GATES.job, timeout: '91s' } };
  for (const other of [
    aBake({ gates: GATES, measure: { since: 1 } }),
    aBake({ gates: edited }),
    aBake({ gates: GATES, measure: { candidate: 'd3' } }),
  ]) {
    const { kube } = await polled(aGate({ bake: other }));
    const { poll } = aGate({ kube });
    assert.deepEqual(await poll(), RUNNING);
    assert.equal(kube.removed.length, 1);
    assert.equal(kube.created.length, 1);
    await poll();
    assert.equal(kube.created.length, 2);
  }
});

test('the gate waits for a terminating Job', async () => {
  const { poll, kube } = await polled(aGate());
  kube.job = {
    metadata: {
      ...(kube.job as Job).metadata,
      annotations: {},
      deletionTimestamp: '2026-11-24T12:00:00Z',
    },
  };
  assert.deepEqual(await poll(), RUNNING);
  assert.deepEqual(kube.removed, []);
});

test('a Job of that name that is not ours is left alone', async () => {
  const theirs = { name: NAME, namespace: 'shop', uid: 'x' };
  const ours = { 'app.kubernetes.io/managed-by': 'fleet-reload' };
  for (const metadata of [
    theirs,
    { ...theirs, labels: ours },
    { ...theirs, ownerReferences: [{ kind: 'ReloadPolicy', name: 'web', uid: 'policy-1' }] },
    {
      ...theirs,
      labels: ours,
      ownerReferences: [{ kind: 'ReloadPolicy', name: 'web', uid: 'policy-0' }],
    },
  ]) {
    const { poll, leave, kube } = aGate();
    kube.job = { metadata };
    assert.deepEqual(await poll(), {
      kind: 'unknown',
      message: `a Job ${NAME} already exists and is not ours: delete it`,
      mistake: true,
    });
    await leave();
    assert.deepEqual([kube.created, kube.removed], [[], []]);
  }
});

const refusals: readonly [title: string, error: KubeError, message: string, mistake: boolean][] = [
  [
    'the operator may not create Jobs',
    refusal(
      403,
      'Forbidden',
      'jobs.batch is forbidden: User "fleet-reload" cannot create resource "jobs" in API group "batch"',
    ),
    'the operator may not create Jobs here: set jobGate: true in the values of its Helm release',
    true,
  ],
  [
    'a quota',
    refusal(403, 'Forbidden', 'exceeded quota: jobs'),
    'its Job is refused: exceeded quota: jobs',
    true,
  ],
  [
    'an invalid template',
    refusal(422, 'Invalid', 'spec.template.spec.containers: Required value'),
    'its Job is refused: spec.template.spec.containers: Required value',
    true,
  ],
  [
    'nobody answers',
    new KubeError('no answer: reset', { prefix: 'GET /x', status: null, reason: 'ECONNRESET' }),
    'its Job cannot be read: no answer: reset',
    false,
  ],
];
for (const [title, error, message, mistake] of refusals) {
  test(`unknown: ${title}`, async () => {
    const { poll, kube } = aGate();
    kube.failing = error;
    assert.deepEqual(await poll(), { kind: 'unknown', message, mistake });
  });
}

test('a Job that was created concurrently counts as running', async () => {
  const { poll, kube } = aGate();
  kube.failing = refusal(409, 'AlreadyExists', 'exists');
  assert.deepEqual(await poll(), RUNNING);
});

test('a Job whose pod would be selected by the policy is not made', async () => {
  const { template } = GATES.job;
  const { poll, kube } = aGate({
    bake: aBake({
      gates: { job: { template: { ...template, metadata: { labels: { app: 'web' } } } } },
    }),
  });
  const outcome = await poll();
  assert.equal(outcome.kind === 'unknown' && outcome.mistake, true);
  assert.deepEqual(kube.created, []);
});

test('an invalid template is left for the API server to reject', async () => {
  for (const spec of [{}, { containers: 'none' }, { containers: [null, 7, { env: 'none' }] }]) {
    const { poll, kube } = aGate({ bake: aBake({ gates: { job: { template: { spec } } } }) });
    await poll();
    assert.equal(kube.created.length, 1);
  }
});

test('long policy names with the same prefix get distinct, valid Job names', async () => {
  const names = ['a', 'b'].map((end) => `${'x'.repeat(30)}.${'y'.repeat(20)}${end}`);
  const jobs = await Promise.all(
    names.map(
      async (name) =>
        (await polled(aGate({ bake: aBake({ gates: GATES, metadata: { name } }) }))).kube.job
          ?.metadata.name ?? '',
    ),
  );
  assert.equal(new Set(jobs).size, 2);
  for (const job of jobs) assert.match(job, /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])$/);
});

const GATES = {
  job: {
    template: {
      spec: {
        restartPolicy: 'OnFailure',
        initContainers: [{ name: 'wait', terminationMessagePolicy: 'File' }],
        containers: [
          {
            name: 'test',
            image: 'curl',
            env: [
              { name: 'OWN', value: '1' },
              { name: 'FLEET_RELOAD_REVISION', value: 'theirs' },
            ],
          },
        ],
      },
    },
    timeout: '90s',
  },
};

function aGate({
  bake = aBake({ gates: GATES }),
  kube = aKube(),
}: {
  bake?: ReturnType<typeof aBake>;
  kube?: ReturnType<typeof aKube>;
} = {}) {
  const spec = bake.policy.spec.gates.job;
  assert.ok(spec);
  const gate = jobGate(spec, { kube, podOf: podsAt('10.0.0.1') });
  return {
    kube,
    poll: () => gate.measure(bake, neverAborted),
    leave: async () => gate.leave?.(bake),
  };
}

async function polled(gate: ReturnType<typeof aGate>) {
  await gate.poll();
  return gate;
}

/** A fake API server that holds one Job and records the requests. */
function aKube() {
  const kube = {
    job: null as (Pick<Job, 'metadata'> & Partial<Job>) | null,
    pods: [] as readonly object[],
    failing: null as KubeError | null,
    created: [] as object[],
    removed: [] as [string, object | undefined][],
    listed: [] as unknown[],
    end: (condition: object, pods: readonly object[] = []) => {
      kube.pods = pods;
      if (kube.job)
        kube.job = {
          ...kube.job,
          status: { conditions: [{ status: 'True', ...condition } as never] },
        };
    },
    get: async <T>(): Promise<T | null> => {
      if (kube.failing && kube.failing.reason !== 'AlreadyExists') throw kube.failing;
      return kube.job as T | null;
    },
    create: async <T>(_path: string, body: object): Promise<T> => {
      if (kube.failing) throw kube.failing;
      kube.created.push(body);
      const { metadata } = body as Job;
      kube.job = {
        metadata: { ...metadata, namespace: 'shop', uid: `job-${kube.created.length}` },
      };
      return kube.job as T;
    },
    watch: () => assert.fail('a Job gate reads no log'),
    remove: async (path: string, body?: object) => {
      kube.removed.push([path, body]);
      kube.job = null;
      return true;
    },
    list: async <T>(
      _path: string,
      options?: { readonly query?: Readonly<Record<string, unknown>> | undefined },
    ) => {
      kube.listed.push(options?.query?.['labelSelector']);
      return { metadata: { resourceVersion: '1' }, items: kube.pods as readonly T[] };
    },
  };
  return kube;
}

function terminated(name: string, exitCode: number, message: string, reason = 'Error') {
  return { name, state: { terminated: { exitCode, message, reason } } };
}

function refusal(status: number, reason: string, message: string): KubeError {
  return new KubeError(message, {
    prefix: `POST /apis/batch/v1/namespaces/shop/jobs: ${status} ${reason}`,
    status,
    reason,
  });
}

function envOf(job: object | undefined): Readonly<Record<string, string>> {
  const { spec } = job as {
    spec: { template: { spec: { containers: { env: { name: string; value: string }[] }[] } } };
  };
  return Object.fromEntries(
    spec.template.spec.containers[0]?.env.map(({ name, value }) => [name, value]) ?? [],
  );
}
