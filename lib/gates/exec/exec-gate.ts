/**
 * The gate `exec` runs a command in each pod on the candidate (the canary). If it fails, it runs in
 * pods on stable (the control) too. The results are judged like those of the gate `http`.
 */

import pLimit from 'p-limit';
import { millis } from '../../../crds/duration.ts';
import { CHECK_GATE, commandOfGate, type ExecSpec } from '../../../crds/gates/exec.ts';
import { sidecarOf } from '../../inject/claim.ts';
import { cut } from '../../text/cut.ts';
import { digestCommand } from '../../workloads/pod-marks.ts';
import {
  type Bake,
  type GateContext,
  type GateRunner,
  mistake,
  notJudged,
  type Outcome,
  type ReachablePod,
  reachable,
  unknown,
} from '../gate.ts';
import {
  FIRST_PROBE_MS,
  findDoubt,
  MAX_CONCURRENT_REQUESTS,
  MAX_CONTROL_PODS,
} from '../http/http.ts';

const MAX_MESSAGE_LENGTH = 240;

export const exec: GateRunner<ExecSpec> = {
  plan: ({ name, failures }) => ({ kind: 'answers', name, failures }),
  measure: (spec, context) => ({
    name: spec.name,
    spec,
    firstMs: FIRST_PROBE_MS,
    everyMs: millis(spec.interval),
    measure: (bake, signal) => measureOnce(spec, bake, context, signal),
  }),
};

/** `hasCommand` is false for a pod that was created before this gate, or before its last edit. */
type SidecarPod = ReachablePod & { readonly sidecar: string; readonly hasCommand: boolean };

/** A pod that cannot run the command has neither passed nor failed, so the gate cannot pass. */
async function measureOnce(
  spec: ExecSpec,
  { measure, policy }: Bake,
  { podOf, runInPod }: GateContext,
  signal: AbortSignal,
): Promise<Outcome> {
  const digest = digestCommand(commandOfGate(spec));
  const command = { container: spec.container, digest, timeoutMs: millis(spec.timeout) };
  const findSidecar = sidecarOf(policy);
  const withSidecar = (pods: readonly ReachablePod[]): readonly SidecarPod[] =>
    pods.flatMap((pod) => {
      const { managed = false, commands = [], ...cached } = podOf(pod.uid) ?? {};
      const sidecar = findSidecar({ ...cached, managed });
      return sidecar === null ? [] : { ...pod, sidecar, hasCommand: commands.includes(digest) };
    });
  const runIn = async (pods: readonly SidecarPod[]) => {
    const results = await pLimit(MAX_CONCURRENT_REQUESTS).map(pods, async (pod) => {
      signal.throwIfAborted();
      const { wrong, isUnrun } = await runInPod(pod.uid, pod.sidecar, command);
      const message = wrong === null ? null : cut(`${pod.name}: ${wrong}`, MAX_MESSAGE_LENGTH);
      return { pod, message, isUnrun };
    });
    const ran = results.filter(({ isUnrun }) => !isUnrun);
    return {
      pods: ran.map(({ pod }) => pod),
      faults: ran.flatMap(({ pod, message }) => (message ? { pod: pod.name, message } : [])),
      whyUnrun: results.find(({ isUnrun }) => isUnrun)?.message ?? null,
    };
  };
  const runOnStable = () => {
    const able = withSidecar(reachable(measure.control, podOf)).filter((it) => it.hasCommand);
    return runIn(able.slice(0, MAX_CONTROL_PODS));
  };

  const updated = reachable(measure.canary, podOf);
  if (updated.length === 0) return unknown('there is no pod to ask');
  const pods = withSidecar(updated);
  // Nobody has asked for the check as a gate, so it holds no rollout that it cannot judge.
  const isCheck = spec.name === CHECK_GATE;
  if (pods.length === 0) return notJudged('no updated pod has the sidecar');
  const canary = await runIn(pods.filter(({ hasCommand }) => hasCommand));
  if (canary.faults.length > 0) {
    const asked = canary.pods.map(({ uid }) => uid);
    const doubt = findDoubt(canary, await runOnStable(), measure.wave);
    if (isCheck && doubt !== null) return notJudged('pods on stable fail it, too');
    return doubt ?? { kind: 'answers', asked, wrong: canary.faults };
  }

  const outdated = pods.find(({ hasCommand }) => !hasCommand);
  if (isCheck && outdated !== undefined) return notJudged(`${outdated.name} is older than it`);
  if (outdated !== undefined)
    return mistake(
      `${outdated.name} was created without this command: abort the rollout, and run kubectl reload pin`,
    );
  if (canary.whyUnrun !== null) return unknown(canary.whyUnrun);
  // A new password may be the only one that still works.
  const control = measure.secretChange === undefined ? null : await runOnStable();
  const isCure = control?.faults.length === control?.pods.length && Boolean(control?.pods.length);
  // The planner waits for each updated pod, also for one that has no sidecar to ask.
  const asked = updated.map(({ uid }) => uid);
  return { kind: 'answers', asked, wrong: [], ...(isCure && { failsOnlyOnStable: true }) };
}
