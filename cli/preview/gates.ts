// Measures a policy's gates once, from the CLI, so that `kubectl reload plan` can show whether they would pass now.

import pLimit from 'p-limit';
import type { GatesSpec } from '../../crds/gates/gates.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Gate as Measurable } from '../../lib/gates/gate.ts';
import { httpGate } from '../../lib/gates/http/http.ts';
import { metricsGate } from '../../lib/gates/metrics/metrics.ts';
import { mapGates } from '../../lib/gates/table.ts';
import { alwaysReplacesPods } from '../../lib/inject/claim.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import type { Measurement } from '../../lib/model/situation.ts';
import { faultIn } from '../../operator/plan/judge/index.ts';
import { parseServiceHost, createPodProxy, createServiceProxy } from '../cluster/proxy.ts';
import { describeError } from '../terminal/outcome.ts';

/** A measured gate. `result` is a sentence about its current result, or says why the CLI cannot measure it. */
export type GatePreview = { readonly name: string; readonly result: string };

type HttpSpec = NonNullable<GatesSpec['http']>[number];
type MetricsSpec = NonNullable<GatesSpec['metrics']>[number];

/** A few pods are enough for a preview. */
const MAX_PODS = 10;
const TIMEOUT_MS = 10_000;

/** Measures and judges the gates with the operator's own code. No rollout runs, so the same pods stand for both the new and the old revision. */
export async function previewGates(
  kube: Kube,
  policy: ReloadPolicy,
  pods: readonly Pod[],
): Promise<readonly GatePreview[]> {
  // Only a policy that reloads needs the sidecar.
  const samplePods = pods
    .filter((pod) => (alwaysReplacesPods(policy) || pod.managed) && pod.ip !== null)
    .slice(0, MAX_PODS);
  const describe = async (kind: string, entry: unknown, name: string) => {
    // The CLI can measure two kinds, through the API server's proxy.
    if (kind === 'http') return await measureHttp(kube, policy, entry as HttpSpec, samplePods);
    if (kind === 'metrics')
      return await measureMetrics(kube, policy, entry as MetricsSpec, samplePods);
    if (kind === 'errors')
      return 'pods with the edit must not fail more requests than pods on stable';
    return `it is measured only during a bake${describeLastBake(policy, name)}`;
  };
  const gates = mapGates(policy.spec.gates, (gate, entry, kind) => ({
    kind,
    entry,
    name: gate.plan(entry).name,
  }));
  return await Promise.all(
    gates.map(async ({ kind, entry, name }) => ({
      name,
      result: await describe(kind, entry, name),
    })),
  );
}

async function measureHttp(
  kube: Kube,
  policy: ReloadPolicy,
  spec: HttpSpec,
  pods: readonly Pod[],
): Promise<string> {
  if (pods.length === 0) return 'there is no pod to ask now';
  if (spec.auth !== undefined || spec.ca !== undefined)
    return describeOperatorOnly(policy, spec.name, 'the pods have its login or its CA');
  const ask = createPodProxy(kube, policy.metadata.namespace);
  // `inTurn` limits concurrent requests. `askPod` would go through a sidecar, which the CLI cannot reach.
  const askPod = () => Promise.resolve('it does not answer through the API server');
  const gate = httpGate(spec, {
    kube,
    ask,
    askServer: createServiceProxy(kube),
    podOf: createPodLookup(pods),
    inTurn: pLimit(1),
    askPod,
  });
  return await measureAndJudge(
    gate,
    policy,
    pods,
    () => `is passing now on ${pods.length} ${pods.length === 1 ? 'pod' : 'pods'}`,
  );
}

async function measureMetrics(
  kube: Kube,
  policy: ReloadPolicy,
  spec: MetricsSpec,
  pods: readonly Pod[],
): Promise<string> {
  if (spec.prometheus?.query === undefined)
    return describeOperatorOnly(policy, spec.name, 'it needs a bake');
  const { address, query, token, auth, basicAuth, headers } = spec.prometheus;
  if (auth ?? basicAuth ?? headers)
    return describeOperatorOnly(policy, spec.name, 'it has a login or headers');
  if (token !== undefined)
    return describeOperatorOnly(
      policy,
      spec.name,
      `it has the token in Secret ${token.secret.name}`,
    );
  if (parseServiceHost(new URL(address).hostname) === null)
    return describeOperatorOnly(
      policy,
      spec.name,
      `${new URL(address).host} is outside of the cluster`,
    );
  // The CA is left out: the API server's proxy accepts any certificate of a Service.
  const gate = metricsGate(
    { ...spec, prometheus: { address, query } },
    {
      kube,
      askServer: createServiceProxy(kube),
      inTurn: (work) => work(),
      podOf: createPodLookup(pods),
    },
  );
  const bounds = [
    spec.min === undefined ? [] : `at least ${spec.min}`,
    spec.max === undefined ? [] : `at most ${spec.max}`,
  ].flat();
  return await measureAndJudge(
    gate,
    policy,
    pods,
    (values) => `${values} now, and must be ${bounds.join(' and ')}`,
  );
}

function describeOperatorOnly(policy: ReloadPolicy, name: string, message: string): string {
  return `only the operator can measure it: ${message}${describeLastBake(policy, name)}`;
}

/** `describePass` gets the measured values, and returns the sentence for a gate that passes. */
async function measureAndJudge(
  gate: Measurable,
  policy: ReloadPolicy,
  pods: readonly Pod[],
  describePass: (values: string) => string,
) {
  const uids = pods.map(({ uid }) => uid);
  const measure = { rollout: 0, wave: 0, since: 0, candidate: '', canary: uids, control: uids };
  try {
    const outcome = await gate.measure({ policy, measure }, AbortSignal.timeout(TIMEOUT_MS));
    const measurement = { ...outcome, at: 0 } as Measurement;
    if (measurement.kind === 'unknown')
      return `not known now: ${measurement.message}${describeLastBake(policy, gate.name)}`;
    const plan = toPlannerPolicy(policy.spec);
    const plannedGate = plan.gates.find(({ name }) => name === gate.name);
    const failure = plannedGate ? faultIn(plannedGate, measurement, { policy: plan }) : null;
    if (failure !== null) return `is failing now: ${failure}`;
    return describePass(
      measurement.kind === 'values' ? measurement.values.join(', ') || 'no data' : '',
    );
  } catch (error) {
    return `cannot be measured from here: ${describeError(error)}${describeLastBake(policy, gate.name)}`;
  }
}

/** The gate's result in its last bake, as the end of a sentence. Empty if there is none. */
function describeLastBake({ status }: ReloadPolicy, name: string): string {
  const last = status?.gates?.find((it) => it.name === name);
  return last ? `; in its last bake: ${last.verdict}, ${last.message}` : '';
}

/** The proxy finds a pod by its name, so the name replaces the IP address. */
function createPodLookup(pods: readonly Pod[]) {
  const byUid = new Map(pods.map(({ uid, name }) => [uid, { name, ip: name }]));
  return (uid: string) => byUid.get(uid);
}
