/**
 * A tenant chooses the length of each list in its objects. So the work of a watch or of the webhook
 * must grow with the sum of two lengths, and never with their product. This test grows each pair of
 * lists. Some objects are not validated before we see them, so it also repeats their names.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { stripRoleBinding } from '../../../lib/access/role-bindings.ts';
import { aPolicy } from '../../../lib/inject/testing/shapes.ts';
import type { FleetMember } from '../../../lib/model/fleet.ts';
import { findOtherOwners, withOtherOwner } from '../../../lib/policy/other-owners.ts';
import { stripReload } from '../../../lib/policy/policy-reloads.ts';
import { readProtectable } from '../../../lib/policy/protection.ts';
import { CLASS_WATCH, readPolicy } from '../../../lib/policy/read-policy.ts';
import {
  stripAutoscaler,
  stripBudget,
  stripLimitRange,
  stripQuota,
} from '../../../lib/workloads/namespace-limits.ts';
import { stripNode } from '../../../lib/workloads/nodes.ts';
import { isSpecTooLarge } from '../../../lib/workloads/pod-size.ts';
import { stripPod } from '../../../lib/workloads/pods.ts';
import { stripTemplate } from '../../../lib/workloads/templates.ts';
import { aHeavyPodSpec, many } from '../../../lib/workloads/testing/large-pod.ts';
import { stripWorkload, WORKLOADS } from '../../../lib/workloads/workloads.ts';
import { stripRequest } from '../../../operator/observe/policies/actions-and-requests.ts';
import { createFleetJudge } from '../../../operator/plan/holds/index.ts';
import { countWork } from './count-work.ts';
import {
  aNewPod,
  anObject,
  aPod,
  aQuota,
  aSelector,
  aStatus,
  aTemplate,
  type List,
} from './growing-objects.ts';
import { reviewPod } from './review-pod.ts';

type Build = (list: List) => object;
type Strip = (raw: never) => unknown;

/** The lists are longer than the caps on what is cached, and short enough for the analysis. */
const [FIRST_LENGTH, STEP] = [260, 40];

const readPod: Strip = (raw) => withOtherOwner(stripPod(raw), raw);
const withSpec =
  (kind: string, build: Build): Build =>
  (list) =>
    anObject(list, { kind, spec: build(list), status: aStatus(list) });
const sourcesIn = (list: List, field: string) => list(field, (name) => ({ kind: 'Secret', name }));
const wavesIn = (list: List) => list('waves', () => ({ upTo: 1 }));

/** Namespaces, ConfigMaps and Secrets are not here: their watches only look up single keys. */
const KINDS: readonly (readonly [string, Build, Strip])[] = [
  ['Pod', aPod, readPod],
  [
    'workload of any kind',
    (list) =>
      anObject(list, {
        spec: {
          template: aTemplate(list),
          strategy: { canary: { steps: list('status', () => ({ pause: {} })) } },
        },
        status: aStatus(list),
      }),
    (raw) => [
      WORKLOADS.map(({ kind }) => stripWorkload(kind, raw)),
      readProtectable('Deployment', raw),
    ],
  ],
  [
    'ReplicaSet or ControllerRevision',
    (list) => anObject(list, { spec: { template: aTemplate(list) } }),
    stripTemplate,
  ],
  ['PodDisruptionBudget', withSpec('', (list) => ({ selector: aSelector(list) })), stripBudget],
  [
    'LimitRange',
    withSpec('', (list) => ({
      limits: list('limits', (cpu) => ({ type: 'Container', max: { cpu } })),
    })),
    stripLimitRange,
  ],
  ['ResourceQuota', aQuota, stripQuota],
  [
    'HorizontalPodAutoscaler',
    withSpec('', (list) => ({ metrics: list('metrics', () => ({})) })),
    stripAutoscaler,
  ],
  ['Node', withSpec('', () => ({})), stripNode],
  [
    'RoleBinding',
    (list) =>
      anObject(list, {
        roleRef: { kind: 'ClusterRole', name: 'a' },
        subjects: list('subjects', (name) => ({ name })),
      }),
    (raw) => stripRoleBinding(raw, { name: 'a', account: 'a' }, 'system'),
  ],
  [
    'ReloadPolicy',
    withSpec('ReloadPolicy', (list) => ({
      targets: { selector: aSelector(list) },
      sources: list('sources', (name) => ({ secret: { name } })),
      waves: wavesIn(list),
    })),
    readPolicy,
  ],
  ['ReloadClass', withSpec('ReloadClass', (list) => ({ waves: wavesIn(list) })), CLASS_WATCH.strip],
  [
    'Reload',
    withSpec('Reload', (list) => ({
      policy: 'web',
      rollout: 1,
      revision: '0123456789abcdef',
      sources: sourcesIn(list, 'sources'),
      fromSources: sourcesIn(list, 'fromSources'),
    })),
    orRefused(stripReload),
  ],
  [
    'ReloadRequest',
    withSpec('ReloadRequest', () => ({ policy: 'web', action: 'Pause', rollout: 1 })),
    orRefused(stripRequest),
  ],
];

/** Gives all items of a list the same name. */
const withRepeatedNames =
  (build: Build): Build =>
  (list) =>
    build((name, createItem) => list(name, () => createItem('1000')));

for (const [kind, build, strip] of KINDS)
  test(`the work for a ${kind} grows only with its size`, async () => {
    assert.deepEqual(await findProducts(build, strip), []);
  });

// The API server does not validate the pod template of a custom resource, such as an Argo Rollout.
for (const [kind, build, strip] of KINDS.filter(([it]) => it.startsWith('workload')))
  test(`repeated names do not multiply the work for a ${kind}`, async () => {
    assert.deepEqual(await findProducts(withRepeatedNames(build), strip), []);
  });

const aPolicyWith = (handle: object, name = 'web') =>
  aPolicy({ sources: [{ configMap: { name: 'a' } }], handle }, { name, uid: name });
const SIGNAL = { signal: { container: 'app', process: 'nginx' } };
const COMMAND = { exec: { container: 'app', command: ['reload'] } };

for (const [what, policies, result] of [
  ['a signal', [aPolicyWith(SIGNAL)], 'injected'],
  ['a command', [aPolicyWith(COMMAND)], 'injected'],
  ['a pin', [aPolicyWith({ restart: {} })], 'pinned'],
  ['two policies', [aPolicyWith(COMMAND), aPolicyWith(SIGNAL, 'younger')], 'refused'],
] as const) {
  const review: Strip = (pod) => reviewPod(pod, policies);
  test(`the webhook's work for ${what} grows only with the pod's size`, async () => {
    const largePod = aNewPod((_, createItem) => many(100, (i) => createItem(`${1_000 + i}`)));
    assert.equal(await reviewPod(largePod, policies), result);
    assert.deepEqual(await findProducts(aNewPod, review), []);
  });
  test(`repeated names do not multiply the webhook's work for ${what}`, async () => {
    assert.deepEqual(await findProducts(withRepeatedNames(aNewPod), review), []);
  });
}

const SELECTING = aPolicyWith(SIGNAL);
/** The edit r2 was refused, so a CronJob's pod starts on r1. */
const REFUSING = {
  ...SELECTING,
  status: {
    stableRevision: 'r1',
    sourceRevision: 'r2',
    quarantined: [{ revision: 'r2' }],
    revisions: [{ name: 'r1', sources: [{ kind: 'ConfigMap', name: 'b', digest: '0' }] }],
  },
} as unknown as ReloadPolicy;

for (const [whose, owner, policy] of [
  ["a Deployment's", {}, SELECTING],
  ["a CronJob's", { kind: 'Job', name: `a-${Math.floor(Date.now() / 60_000)}` }, REFUSING],
] as const)
  test(`the number of policies does not multiply the work for ${whose} pod`, async () => {
    const build: Build = (list) => ({
      pod: aNewPod(
        (name, createItem) => (name === 'variables' ? list(name, createItem) : []),
        owner,
      ),
      policies: list('policies', (name) => ({ ...policy, metadata: { name, uid: name } })),
    });
    const review = (input: { pod: object; policies: ReloadPolicy[] }) =>
      reviewPod(input.pod, input.policies);
    assert.deepEqual(await findProducts(build, review), []);
  });

test('hostile pods fit into 64 MiB of heap, in the webhook and in the watches', () => {
  const program = ['--max-old-space-size=64', join(import.meta.dirname, 'hostile-pods.ts')];
  const { status, stdout, stderr } = spawnSync(process.execPath, program, { encoding: 'utf8' });
  assert.equal(status, 0, `${stdout.trim().split('\n').at(-1)}: ${stderr}`);
});

test("the work for another owner's pods grows only with their sources together", async () => {
  const work = async (sources: number) => {
    const envFrom = many(sources, (i) => ({ configMapRef: { name: `c${i}` } }));
    const raw = anObject((_, createItem) => [createItem('a')], {
      spec: { containers: [{ name: 'app', envFrom }] },
    });
    return await countWork(
      many(20, () => readPod(raw as never)),
      findOtherOwners,
    );
  };
  const [few, twiceAsMany] = [await work(32), await work(64)];
  assert.ok(few > 20 * 32 && twiceAsMany < 2.5 * few, `${few}, then ${twiceAsMany}`);
});

test('the work for a fleet grows only with its size, even if all changes have one name', async () => {
  const change = { source: 'ConfigMap/a', name: 'a', state: 'Waiting', arrivedAt: 0, since: 0 };
  const work = async (size: number) => {
    const members = many(size, (i) => ({
      uid: `${i}`,
      namespace: `${i}`,
      record: {
        stage: 1,
        sources: {},
        waits: null,
        replacesSince: null,
        changes: [{ ...change, id: `${i}` }],
      },
    }));
    const rules = { maxConcurrent: 1, maxFailures: 0, maxWaitMs: 0, sources: [] };
    return await countWork(members, (counted: FleetMember[]) =>
      counted.map(createFleetJudge({ members: counted, rules, leaderSince: 0, now: 0 })),
    );
  };
  const [few, twiceAsMany] = [await work(100), await work(200)];
  assert.ok(twiceAsMany < 2.5 * few, `${few}, then ${twiceAsMany}`);
});

test('a search of one list for each item of another is found', async () => {
  const build: Build = (list) => ({
    a: list('a', String),
    b: list('b', String),
    c: list('c', String),
  });
  const search = ({ a, b }: Record<'a' | 'b', string[]>) => a.filter((it) => b.includes(it));
  assert.deepEqual(await findProducts(build, search), ['a × b']);
});

test('a further event of a pod that is too large does not read its long list', async () => {
  const raw = { metadata: { name: 'a', uid: '1', resourceVersion: '1' }, spec: aHeavyPodSpec() };
  const before = stripPod(raw);
  assert.ok((await countWork(raw, (it) => stripPod(it, before))) < 1_000);
});

/** The watch skips an object that its schema refuses. The work until then still counts. */
function orRefused(strip: Strip): Strip {
  return (raw) => {
    try {
      return strip(raw);
    } catch {
      return null;
    }
  };
}

/** Returns the pairs of lists whose work grows faster than their lengths. */
async function findProducts(build: Build, strip: Strip): Promise<readonly string[]> {
  const found = new Set<string>();
  build((name) => {
    found.add(name);
    return [];
  });
  const names = [...found];
  const pairs = names.flatMap((a, i) => names.slice(i + 1).map((b) => [a, b]));
  // The first call also builds the schemas.
  await measure(pairs[0] ?? [], FIRST_LENGTH);
  const products: string[] = [];
  for (const pair of pairs) if (await isProduct(pair)) products.push(pair.join(' × '));
  return products;

  /**
   * Linear work adds the same in both steps. One unit for each pair of items adds 2 × STEP² more in
   * the second.
   */
  async function isProduct(pair: readonly string[]): Promise<boolean> {
    const first = await measure(pair, FIRST_LENGTH);
    const second = await measure(pair, FIRST_LENGTH + STEP);
    const third = await measure(pair, FIRST_LENGTH + 2 * STEP);
    return third - second - (second - first) > STEP ** 2 / 2;
  }

  function measure(pair: readonly string[], length: number): Promise<number> {
    const raw: { readonly spec?: object } = build((name, createItem) =>
      many(pair.includes(name) ? length : 1, (i) => createItem(`${1_000 + i}`)),
    );
    assert.ok(!isSpecTooLarge(raw.spec), 'the size limit would hide the analysis');
    // The watches compare what they keep as JSON.
    return countWork(raw, async (counted) => JSON.stringify(await strip(counted)));
  }
}
