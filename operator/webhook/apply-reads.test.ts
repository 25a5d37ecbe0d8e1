/**
 * What each kind of new pod reads, for each verdict on each kind of source. The planner's code
 * writes the table of sources, and the whole webhook reviews the pod.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import jsonPatch from 'fast-json-patch';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { answerIn, aReview } from '../../lib/inject/testing/a-review.ts';
import { aPolicy, OPTIONS } from '../../lib/inject/testing/shapes.ts';
import { joinRecords, listRevoked } from '../../lib/model/source-table.ts';
import { withVerdict } from '../../lib/model/testing/records.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import { type PodManifest, referencesIn } from '../../lib/workloads/pod-spec.ts';
import { recordVersions } from '../plan/sources/index.ts';
import { createPinning } from './pinning.ts';
import { createWebhook } from './webhook.ts';

const [OLD, NEW] = ['1'.repeat(16), '2'.repeat(16)];
const WEB = { kind: 'ConfigMap', name: 'web', digest: OLD } as const;
const DB = { kind: 'Secret', name: 'db', digest: OLD } as const;

type Case = {
  readonly source: typeof WEB | typeof DB;
  readonly verdict: 'stable' | 'trial' | 'held' | 'refused' | 'revoked';
  readonly isRenewed?: true;
  readonly needsApproval?: true;
};
type Delivery = 'pin' | 'written' | 'generated';

function aPolicyIn(
  delivery: Delivery,
  { source, verdict, isRenewed, needsApproval }: Case,
): ReloadPolicy {
  const policy = aPolicy(
    {
      targets: { workload: { kind: 'Deployment', name: 'web' } },
      sources: [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }],
      handle: delivery === 'pin' ? { restart: {} } : { fileWatch: {} },
      ...(needsApproval && { waves: [{ upTo: 1 }, { upTo: '100%', approval: 'Required' }] }),
    },
    delivery === 'generated' ? { labels: { [GENERATED_LABEL]: 'web' } } : {},
  );
  const { edit } = withVerdict(verdict === 'held' || verdict === 'refused' ? verdict : 'free');
  const describe = (it: Case['source']) => {
    const isStable = it !== source || verdict === 'stable';
    const version = { digest: isStable ? OLD : NEW, editedAt: 1, isStable, isNext: true };
    return [`${it.kind}/${it.name}`, version] as const;
  };
  const { kind, ...old } = source;
  const revoked = verdict === 'revoked' ? [{ ...old, ...(kind === 'ConfigMap' && { kind }) }] : [];
  const sources = joinRecords([
    ...recordVersions([], { present: new Map([WEB, DB].map(describe)), revoked, edit, now: 2 }),
    [`${kind}/${old.name}`, { isRenewed }],
  ]);
  const status = {
    rollout: 1,
    stableRevision: 'r1',
    sourceRevision: verdict === 'stable' ? 'r1' : 'r2',
    revisions: [{ name: 'r1', sources: [WEB, DB] }],
    pods: { connected: 3 },
    memory: { sources, templates: ['web-old'], progress: { edit } },
  };
  return { ...policy, status } as unknown as ReloadPolicy;
}

function aPod(owner: string, kind = 'ReplicaSet'): PodManifest {
  const labels = { app: 'web', 'pod-template-hash': owner.slice('web-'.length) };
  const volumeMounts = ['web', 'db'].map((name) => ({ name, mountPath: `/etc/${name}` }));
  return {
    metadata: { labels, ownerReferences: [{ kind, name: owner, uid: 'u', controller: true }] },
    spec: {
      containers: [{ name: 'app', volumeMounts }],
      volumes: [
        { name: 'web', configMap: { name: 'web' } },
        { name: 'db', secret: { secretName: 'db' } },
      ],
    },
  } as PodManifest;
}

async function admit(pod: PodManifest, policy: ReloadPolicy, hasLeader: boolean) {
  const grant = {
    revision: 'r1',
    slot: 's',
    sources: [WEB, DB],
    revoked: listRevoked(policy.status),
  };
  const answer = createWebhook({
    inject: (it, policies) => injectEach(it, policies, OPTIONS),
    policiesFor: async () => [policy],
    pin: createPinning({ askSlot: async () => (hasLeader ? grant : 'away'), newSlot: () => 's' }),
    askFailing: async () => (hasLeader ? new Set() : 'away'),
    onAnswer: () => {},
    log: { info() {}, warn() {}, error: assert.fail } as never,
    now: () => 0,
  });
  const { patch } = answerIn((await answer(aReview({ object: pod }))).body);
  return jsonPatch.applyPatch(structuredClone(pod), (patch ?? []) as never).newDocument;
}

/** `yours`: the pod starts on the content of the user's object. */
function describeRead({ spec }: PodManifest, { source: { kind, name }, verdict }: Case) {
  const env = new Map(spec.initContainers?.[0]?.env?.map((it) => [it.name, it.value]));
  const references = referencesIn(spec);
  const isLive =
    references.includes(`${kind}/${name}`) ||
    env.get('FLEETRELOAD_LIVE') === 'usable' ||
    env.get('FLEETRELOAD_LIVE_EXCEPT')?.split(',').includes(`${kind.toLowerCase()}s/${name}`) ||
    // The operator writes the user's content there in place of a revoked version.
    (verdict === 'revoked' && references.includes(`${kind}/${name}-stable`));
  return isLive ? 'yours' : 'copy';
}

/** The backup was made at rest, without a leader. So the pod has all live sources that it can. */
async function restore(delivery: Delivery, hasOwner = false): Promise<PodManifest> {
  const atRest = aPolicyIn(delivery, { source: WEB, verdict: 'stable' });
  const { metadata, spec } = await admit(aPod('web-old'), atRest, delivery === 'pin');
  return { metadata: { ...metadata, ...(!hasOwner && { ownerReferences: [] }) }, spec };
}

const A_JOB = aPod(`web-${Math.floor(Date.now() / 60_000)}`, 'Job');
const COLUMNS: readonly (readonly [string, Delivery, PodManifest])[] = [
  ['pinned', 'pin', aPod('web-old')],
  ["a written policy's sidecar", 'written', aPod('web-old')],
  ["a generated policy's sidecar", 'generated', aPod('web-old')],
  ['of a new template', 'pin', aPod('web-new')],
  ['of a CronJob', 'pin', A_JOB],
  ['restored', 'pin', await restore('pin')],
];

const ROWS: readonly (readonly [string, Case])[] = [
  ['a ConfigMap without a known edit', { source: WEB, verdict: 'stable' }],
  ['its edit is rolling out', { source: WEB, verdict: 'trial' }],
  ['its edit is held', { source: WEB, verdict: 'held' }],
  ['its edit was refused', { source: WEB, verdict: 'refused' }],
  ['its stable version is lost', { source: WEB, verdict: 'revoked' }],
  ['a Secret without a known edit', { source: DB, verdict: 'stable' }],
  ['the same, if a wave needs approval', { source: DB, verdict: 'stable', needsApproval: true }],
  ['its edit is rolling out', { source: DB, verdict: 'trial' }],
  ['its edit is held', { source: DB, verdict: 'held' }],
  ['its renewal is held', { source: DB, verdict: 'held', isRenewed: true }],
  ['its edit was refused', { source: DB, verdict: 'refused' }],
  ['its stable version is revoked or lost', { source: DB, verdict: 'revoked' }],
];

async function read(pod: PodManifest, delivery: Delivery, given: Case, hasLeader = false) {
  return describeRead(await admit(pod, aPolicyIn(delivery, given), hasLeader), given);
}

test('without a leader, new pods read what the table in the manual says', async () => {
  const lines = [
    `| the source | ${COLUMNS.map(([title]) => title).join(' | ')} |`,
    `|${'---|'.repeat(COLUMNS.length + 1)}`,
  ];
  for (const [title, given] of ROWS) {
    const cells = await Promise.all(COLUMNS.map(([, delivery, pod]) => read(pod, delivery, given)));
    lines.push(`| ${title} | ${cells.join(' | ')} |`);
  }
  const page = readFileSync(new URL('../../docs/operations/failures.md', import.meta.url), 'utf8');
  assert.equal(/^\| the source \|.*?(?=\n\n)/ms.exec(page)?.[0], lines.join('\n'));
});

for (const [, given] of ROWS) {
  const what = `${given.source.kind} ${JSON.stringify({ ...given, source: undefined })}`;

  test(`with a leader, only a revoked version is read live: ${what}`, async () => {
    const expected = given.verdict === 'revoked' ? 'yours' : 'copy';
    for (const delivery of ['pin', 'written'] as const)
      for (const template of ['web-old', 'web-new'])
        assert.equal(await read(aPod(template), delivery, given, true), expected, delivery);
  });

  test(`a restored pod with its owner reads what a new pod reads: ${what}`, async () => {
    for (const delivery of ['pin', 'written', 'generated'] as const)
      for (const hasLeader of [true, false])
        assert.equal(
          await read(await restore(delivery, true), delivery, given, hasLeader),
          await read(aPod('web-old'), delivery, given, hasLeader),
          `${delivery}, leader: ${hasLeader}`,
        );
  });

  test(`a restored sidecar without its owner gets no refused edit or old password: ${what}`, async () => {
    const mayBeRotated = given.source === DB && given.verdict === 'stable' && !given.needsApproval;
    const expected = mayBeRotated || given.verdict === 'revoked' ? 'yours' : 'copy';
    for (const delivery of ['written', 'generated'] as const)
      for (const hasLeader of [true, false])
        assert.equal(await read(await restore(delivery), delivery, given, hasLeader), expected);
  });
}

for (const [status, progress, template, expected, why] of [
  [{}, {}, 'web-new', 'yours', 'a new template may need the edit'],
  [{}, { releases: [{ template: 'web-old' }] }, 'web-old', 'yours', 'it is in the release'],
  [{ pods: { connected: 0 } }, {}, 'web-old', 'yours', 'no sidecar reaches the operator'],
  [
    { pods: { connected: 0 } },
    { canaries: ['u'] },
    'web-old',
    'copy',
    'the canary has yet to report to a new leader',
  ],
  [{ reasons: [{ reason: 'AwaitingNextStart' }] }, {}, 'web-old', 'yours', 'the edit waits for it'],
] as const)
  test(`during a rollout, a generated policy's sidecar starts on ${expected} if ${why}`, async () => {
    const given = { source: WEB, verdict: 'trial' } as const;
    const policy = aPolicyIn('generated', given);
    const memory = { ...policy.status?.memory, progress };
    const changed = { ...policy, status: { ...policy.status, ...status, memory } } as ReloadPolicy;
    assert.equal(describeRead(await admit(aPod(template), changed, false), given), expected);
  });
