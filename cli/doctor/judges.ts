/** Says what has judged a policy's edits, and whether failed requests would go unseen. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { mapGates } from '../../lib/gates/table.ts';
import { isGenerated } from '../../lib/inject/claim.ts';
import type { SeenSignals } from '../../lib/model/progress.ts';
import { canJudgeRequests, isBlind } from '../../lib/model/signal-sources.ts';
import type { SignalSource } from '../../lib/model/situation.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { lacksReadinessProbe } from '../../lib/workloads/pod-config.ts';
import { isOtherOwner } from '../../lib/workloads/pod-owner.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { MIN_JUDGED_BAKE_MS } from '../../operator/plan/judge/index.ts';

const SOURCE_NAMES: Readonly<Record<string, string>> = {
  OwnSignal: 'own counter or pattern',
  RequestMetrics: 'request metrics',
  AccessLog: 'access log',
  FailureCounters: 'failure counters',
  LogLines: 'log lines',
} satisfies Record<SignalSource, string>;

/** We cannot tell which protocol an app speaks. It may be a DNS server or a mail server. */
const OR_HTTP_GATE = 'or add an http gate if the app serves HTTP';

/**
 * The checks that detect a bad edit. Without a readiness probe, only a crash makes a pod unready.
 */
export function listJudges(
  policy: ReloadPolicy,
  template: PodManifest,
  replicas: number,
): readonly string[] {
  const seen = readSignals(policy);
  const gates = listGates(policy).flatMap(({ field, gate }) => {
    if ('dryRun' in gate && gate.dryRun) return [];
    if (gate.kind === 'errors') return sayErrorSources(seen, replicas);
    if (!canJudgeRequests(gate) || seen?.gates.includes(gate.name)) return `${field} gate`;
    return `${field} gate (${seen === null ? 'not tried yet' : 'no result yet'})`;
  });
  return [
    lacksReadinessProbe(template.spec) ? 'crashes' : 'readiness',
    ...(policy.spec.handle.verify ? ['verify'] : []),
    ...gates,
  ];
}

function sayErrorSources(seen: SeenSignals | null, replicas: number) {
  // A single replica may have no peer, and is then compared only with its own earlier errors.
  const errors = replicas === 1 ? 'severe errors' : 'errors';
  if (seen === null) return [`${errors} (not tried yet)`];
  const names = seen.sources.map((source) => SOURCE_NAMES[source] ?? source);
  return names.length === 0 ? [] : [`${errors} (${names.join(', ')})`];
}

/** The gap of a policy whose gates could not see failed requests, with the smallest remedy. */
export function findBlindness(policy: ReloadPolicy): readonly string[] {
  const seen = readSignals(policy);
  const hasHadRollout = (policy.status?.rollout ?? 0) > 0;
  if (!hasHadRollout || (seen !== null && !isBlind(seen))) return [];
  const remedy = findRemedy(policy, seen);
  if (remedy === null) return [];
  const exception = seen?.sources.length ? ', unless the app reports them as failures' : '';
  return [`blind to failed requests${exception}: ${remedy}: ${sayGateCommand(policy)}`];
}

/** A printed policy would lose the fields of a policy that a person has written. */
function sayGateCommand(policy: ReloadPolicy): string {
  const { name, namespace } = policy.metadata;
  const { workload } = policy.spec.targets;
  if (!isGenerated(policy) || workload === undefined)
    return `kubectl edit rp ${name} -n ${namespace}`;
  if (isOtherOwner(workload)) return `kubectl edit reloadclass ${policy.spec.className}`;
  const target = `${workload.kind.toLowerCase()}/${workload.name}`;
  return `kubectl reload init ${target} --http-gate PORT/PATH -n ${namespace}`;
}

/** Null if the gates may see requests once they are tried. */
function findRemedy(policy: ReloadPolicy, seen: SeenSignals | null): string | null {
  const { gates, waves } = toPlannerPolicy(policy.spec);
  const judging = gates.filter(canJudgeRequests);
  if (judging.length === 0) return `set gates.errors.mode to Enforce, ${OR_HTTP_GATE}`;
  const other = judging.find(({ kind }) => kind !== 'errors');
  if (other !== undefined) return seen && `check that gate ${other.name} gets data`;
  if (waves.every(({ bakeMs }) => bakeMs < MIN_JUDGED_BAKE_MS))
    return `let a wave bake for 30s, ${OR_HTTP_GATE}`;
  if (seen === null) return null;

  const { counter, pattern } = policy.spec.gates.errors ?? {};
  const orGate = `${OR_HTTP_GATE} (that gate needs no traffic)`;
  if (counter !== undefined || pattern !== undefined)
    return `check gates.errors.${counter === undefined ? 'pattern' : 'counter'}, ${orGate}`;
  if (seen.sources.includes('FailureCounters'))
    return `name a request counter in gates.errors.counter, ${orGate}`;
  return seen.sources.includes('LogLines')
    ? `its log had too few requests in a known format, so set gates.errors.pattern, ${orGate}`
    : `if the app had traffic, turn on an access log or request metrics, ${orGate}`;
}

/** The operator's record, without the gates that the policy has since removed or switched off. */
function readSignals(policy: ReloadPolicy): SeenSignals | null {
  const { signals } = rememberedIn(policy.status);
  if (signals === null) return null;
  const gates = listGates(policy)
    .map(({ gate }) => gate)
    .filter(canJudgeRequests);
  return {
    ...signals,
    sources: gates.some(({ kind }) => kind === 'errors') ? signals.sources : [],
    gates: signals.gates.filter((gate) => gates.some(({ name }) => name === gate)),
  };
}

/** `field` is the gate's key in `spec.gates`, such as `http`. */
function listGates({ spec }: ReloadPolicy) {
  return mapGates(spec.gates, (kind, entry, field) => ({ field, gate: kind.plan(entry) }));
}
