/** Simulates the bad edit behind a real outage of outages.ts, and counts the pods it reaches. */

import { parse } from 'yaml';
import { ReloadPolicySpec } from '../../../crds/reload-policy.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import { toPlannerPolicy } from '../../../lib/policy/planned-policy.ts';
import { compareWithStable } from '../../../lib/preflight/content-faults.ts';
import {
  aCluster,
  apply,
  askedPods,
  change,
  type FakeCluster,
  measureGates,
} from '../fake-cluster/index.ts';

/** What the edit does to a pod that has run it for `afterMinutes`. */
type Harm = {
  readonly afterMinutes: number;
  /**
   * - `crashes`: the container exits.
   * - `fails requests`: probes pass but requests fail, which the default gate `errors` detects.
   * - `serves badly`: probes and requests succeed, so only a user's own gate can detect it.
   */
  readonly kind: 'crashes' | 'fails requests' | 'serves badly';
  /** The value that a metrics gate measures once the harm has begun. */
  readonly measured?: number;
};

/** One edit of a file. `harm` is null where the edit is for another workload. */
export type Edit = { readonly before: string; readonly after: string; readonly harm: Harm | null };

export type Played = {
  /** How many pods ever had the edit. */
  readonly had: number;
  readonly isStopped: boolean;
  /** The final message in the policy's status. */
  readonly message: string;
};

export const PODS = 20;
const STEP_MS = 15_000;

/**
 * Rolls the edit out to that many pods in memory, with the real preflight and planner. `settings`
 * is the policy's spec without its targets, in YAML.
 */
export function play({ before, after, harm }: Edit, settings = '', pods = PODS): Played {
  const spec = ReloadPolicySpec.parse({
    targets: { selector: { matchLabels: { app: 'web' } } },
    ...parse(settings),
  });
  const policy = toPlannerPolicy(spec);
  // The fake gate `errors` reports any harmed pod, so keep it only if requests really fail.
  const gates = policy.gates.filter(
    ({ kind }) => kind !== 'errors' || harm?.kind === 'fails requests',
  );
  const fake = aCluster(pods, { ...policy, gates });
  fake.source = { kind: 'present', revision: 'good' };
  runFor(fake, 1, null);

  const held = compareWithStable([sourceOf(before)], [sourceOf(after)], spec.preflight);
  if (held !== null) fake.source = { kind: 'blocked', reason: 'PreflightFailed', ...held };
  else if (before !== after) fake.source = { kind: 'present', revision: 'edit' };
  const had = runFor(fake, 24, harm);
  return {
    had,
    isStopped: harm !== null && had < pods,
    message: sayReasons(fake.progress?.reasons ?? []),
  };
}

/** Simulates `hours` hours, and returns how many pods got the edit. */
function runFor(fake: FakeCluster, hours: number, harm: Harm | null): number {
  const had = new Set<string>();
  for (const end = fake.now + hours * 3_600_000; fake.now < end; fake.now += STEP_MS) {
    fake.reconcile();
    for (const pod of askedPods(fake)) apply(fake, pod);
    const isHarmed = (pod?: TargetPod) =>
      pod !== undefined && harm !== null && suffers(pod, harm, fake.now);
    for (const pod of fake.scriptedPods.values()) {
      if (pod.running?.revision === 'edit') had.add(pod.name);
      const isDown = harm?.kind === 'crashes' && isHarmed(pod);
      if (isDown && pod.ready)
        change(fake, pod.name, { ready: false, unreadySince: fake.now, endedAt: [fake.now] });
      if (!isDown && !pod.ready)
        change(fake, pod.name, {
          ready: true,
          unreadySince: null,
          startedAt: [...pod.startedAt, fake.now],
          endedAt: [],
        });
    }
    measureGates(fake, (uid) => isHarmed(fake.scriptedPods.get(uid)), harm?.measured ?? 1);
  }
  return had.size;
}

function suffers({ running }: TargetPod, { afterMinutes }: Harm, now: number): boolean {
  return running?.revision === 'edit' && now - running.at >= afterMinutes * 60_000;
}

function sourceOf(text: string) {
  return {
    kind: 'ConfigMap' as const,
    name: 'web',
    files: [{ key: 'config', bytes: Buffer.from(text) }],
  };
}
