import { LISTED_MESSAGE_MAX } from '../../crds/status-fields.ts';
import { QUARANTINED_MAX, ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { BY_MAX } from '../../crds/action.ts';
import { jsonBytes } from '../../lib/policy/fit-status.ts';
import { plan } from '../../operator/plan/plan.ts';
import type { Acknowledged, Plan, Progress, WaveRecord } from '../../operator/plan/situation.ts';
import { buildStatus } from '../../lib/policy/status.ts';
import { aFleet, aPolicy, askedPods, type Fleet, join, refuse } from '../../test/fleet/index.ts';
import type { Findings } from './findings.ts';

const PODS = 10_000;
const PROMISED_BYTES = 16 * 1024;
const STABLE = '000000000000000a';
const CANDIDATE = '000000000000000b';

/** `pod` and `source` are lengths of names. `full` adds 16 waves, 16 gates, four refused actions and a full quarantine. */
type Case = { readonly name: string; readonly pod: number; readonly source: number; readonly reason: string; readonly full: boolean };

/** Measures the size of a policy's status after all 10,000 pods have refused an edit. */
export function statusBench(): Findings {
  const usual = { pod: 40, source: 20, reason: 'unknown key "timeot" in line 12', full: false };
  const long = { ...usual, pod: 253, reason: 'x'.repeat(500) };
  const full = { ...long, full: true };
  const longest = { ...full, source: 253 };
  const cases: readonly Case[] = [
    { name: 'names and reasons as usual', ...usual },
    { name: 'pod names of 253, reasons of 500', ...long },
    { name: '… in three-byte characters', ...long, reason: '語'.repeat(500) },
    { name: '… with 16 waves, gates, actions, quarantine', ...full },
    { name: '… with source names of 253', ...longest },
    { name: '… in three-byte characters', ...longest, reason: '語'.repeat(500) },
    { name: '… in characters that JSON escapes', ...longest, reason: '\u0001'.repeat(500) },
  ];
  const measured = cases.map((benchCase) => ({ given: benchCase, ...sizesOf(benchCase) }));
  const description = `${PODS} pods that all refused, 16 sources; the rows with … add to the row above. Promised: under ${PROMISED_BYTES} bytes.`;
  return {
    tables: [
      {
        title: 'Status',
        description,
        columns: ['case', 'status bytes', 'offenders listed', 'their bytes', 'quarantined', 'revisions, sources', 'policy bytes'],
        rows: measured.map(({ given: benchCase, status, listed, offenders, quarantined, sources, policy }) => [
          benchCase.name,
          status,
          listed,
          offenders,
          quarantined,
          sources,
          policy,
        ]),
      },
    ],
    broken: measured
      .filter(({ status }) => status >= PROMISED_BYTES)
      .map(({ given: benchCase, status }) => `status of ${status} bytes (${benchCase.name}); promised are fewer than ${PROMISED_BYTES}`),
  };
}

function sizesOf({ pod, source, reason, full }: Case) {
  const fleet = fleetThatRefused((i) => `${i}`.padStart(pod, 'p'), reason);
  const names = Array.from({ length: 16 }, (_, i) => `${i}`.padStart(source, 's'));
  const baseFacts = factsOf(fleet, plan(fleet.situation()), names);
  const facts = full
    ? { ...baseFacts, ...maximalFields(baseFacts.progress, reason) }
    : { ...baseFacts, progress: { ...baseFacts.progress, message: reason } };
  const status = ReloadPolicyStatus.parse(buildStatus(facts, undefined));
  if (status.pods?.refused !== PODS) throw new Error('the pods did not all refuse');
  const spec = { sources: names.map((name) => ({ configMap: { name } })), ...fleet.policy };
  return {
    status: jsonBytes(status),
    listed: status.offenders?.length ?? 0,
    offenders: jsonBytes(status.offenders),
    quarantined: jsonBytes(status.quarantined),
    sources: jsonBytes(status.revisions) + jsonBytes(status.observedSources),
    policy: jsonBytes({ apiVersion: 'fleetreload.dev/v1alpha1', kind: 'ReloadPolicy', metadata: { name: 'n'.repeat(63) }, spec, status }),
  };
}

/** `maxFailures` is 100%, so the rollout is not rolled back and the status counts every refusal. */
function fleetThatRefused(nameOf: (index: number) => string, reason: string): Fleet {
  const fleet = aFleet(0, aPolicy({ maxFailures: '100%', waves: [{ upTo: '100%', bakeMs: 30_000, approval: false, spread: null }] }));
  fleet.source = { kind: 'present', revision: STABLE };
  fleet.reconcile();
  for (let i = 0; i < PODS; i++) join(fleet, nameOf(i));
  fleet.reconcile();
  fleet.source = { kind: 'present', revision: CANDIDATE };
  for (let i = 0; i < 3; i++) fleet.reconcile();
  for (const pod of askedPods(fleet)) refuse(fleet, pod, reason);
  return fleet;
}

type Facts = Parameters<typeof buildStatus>[0];
const FIXED_TIME_MS = 1_790_000_000_000;

function factsOf(fleet: Fleet, planned: Plan, names: readonly string[]): Facts {
  const sources = names.map((name) => ({ kind: 'ConfigMap' as const, name, digest: '3f2a9c01d2e4b6a8' }));
  const { pods } = fleet.situation();
  return {
    progress: { ...planned.progress, candidate: CANDIDATE },
    assignments: pods.map(({ uid, name }) => ({ uid, pod: name, revision: CANDIDATE, attempt: '1.1' })),
    generation: 1000,
    epoch: 1000,
    digestKey: '01234567',
    wakeAt: FIXED_TIME_MS,
    revisions: [STABLE, CANDIDATE].map((name) => ({ name, sources })),
    observed: names.map((name) => ({ kind: 'ConfigMap', name, resourceVersion: '123456789012' })),
    pods,
    now: FIXED_TIME_MS,
  };
}

/** Fills every list and message to its maximum length. */
function maximalFields(progress: Progress, reason: string): Pick<Facts, 'progress' | 'gates'> {
  const waves = Array.from({ length: 16 }, (_, i): WaveRecord => {
    return { upTo: `${i + 10}%`, openedAt: FIXED_TIME_MS, passedAt: FIXED_TIME_MS, pods: PODS, approvedBy: 'u'.repeat(BY_MAX) };
  });
  const quarantined = Array.from({ length: QUARANTINED_MAX }, (_, i) => {
    return {
      revision: i.toString(16).padStart(16, '0'),
      at: FIXED_TIME_MS,
      reason: 'MemberRefused' as const,
      message: reason,
      rollout: 1000 + i,
    };
  });
  const heard = (['abort', 'pause', 'promote', 'approve'] as const).map((verb): Acknowledged => {
    return { verb, by: 'u'.repeat(BY_MAX), reason: reason.slice(0, LISTED_MESSAGE_MAX), wave: 2, at: FIXED_TIME_MS, refused: reason };
  });
  const times = { startedAt: FIXED_TIME_MS, bakeStartedAt: FIXED_TIME_MS, progressedAt: FIXED_TIME_MS };
  const failed = { reason: 'MemberRefused' as const, message: reason };
  const reasons = [{ reason: failed.reason, revision: 'b'.repeat(16), text: reason }];
  return {
    progress: { ...progress, waves, quarantined, heard, ...times, reasons, startedBy: { kind: 'Retry', by: 'alice', reason }, failed },
    gates: Array.from({ length: 16 }, (_, i) => ({ gate: `gate-${i}`, kind: 'fail', message: reason })),
  };
}
