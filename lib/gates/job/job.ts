/**
 * The gate `job`: runs the user's test as a Job while a wave bakes, and passes if the Job succeeds.
 */

import type { JobSpec } from '../../../crds/gates/job.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { REVISION_ANNOTATION } from '../../inject/pin.ts';
import { type Labels, pathIn, pathOf } from '../../kube/client.ts';
import { KubeError } from '../../kube/errors.ts';
import { isObject } from '../../text/json.ts';
import { firstLine } from '../../text/one-line.ts';
import {
  buildJobSpec,
  finalCondition,
  JOBS,
  type Job,
  MADE_FOR_ANNOTATION,
  messageForUser,
  readJobExit,
  refusalIn,
  removeJob,
  sayJobLogs,
  shortPolicyName,
} from '../../workloads/jobs.ts';
import { MANAGED_BY, POLICY_LABEL, shortHash } from '../../workloads/pod-marks.ts';
import { selects } from '../../workloads/selector.ts';
import {
  type Bake,
  type Gate,
  type GateContext,
  type GateRunner,
  mistake,
  type Outcome,
  type ReachablePod,
  reachable,
  unknown,
} from '../gate.ts';

const POLL_MS = 2_000;
const MAX_MESSAGE_LENGTH = 160;

export const job: GateRunner<JobSpec> = {
  plan: () => ({ kind: 'job', name: 'job' }),
  measure: jobGate,
};

/**
 * Runs one Job in each bake. The Job's name has the rollout and the wave, so the next leader finds
 * it and creates no second Job.
 */
export function jobGate(spec: JobSpec, { kube, podOf }: Pick<GateContext, 'kube' | 'podOf'>): Gate {
  let isBakeOver = false;
  /** The uid of our Job while it runs. */
  let runningJobUid: string | null = null;

  return {
    name: 'job',
    spec,
    firstMs: 0,
    everyMs: POLL_MS,
    measure: async (bake) => {
      const labels = spec.template.metadata?.['labels'];
      if (selects(bake.policy.spec.targets, { labels: (labels ?? {}) as Labels, owner: null }))
        return mistake(
          "the Job's pod would be selected by the policy: take the labels of spec.targets out of gates.job.template",
        );
      try {
        const outcome = await poll(bake);
        // The bake ended during the request.
        if (isBakeOver && runningJobUid !== null)
          await removeJob(kube, jobPath(bake), runningJobUid);
        return outcome;
      } catch (error) {
        return outcomeOfError(error);
      }
    },
    leave: async (bake) => {
      isBakeOver = true;
      if (runningJobUid !== null) await removeJob(kube, jobPath(bake), runningJobUid);
    },
  };

  async function poll(bake: Bake): Promise<Outcome> {
    const job = await kube.get<Job>(jobPath(bake));
    if (job === null) return await createJob(bake);
    if (!isOwnedByPolicy(job, bake.policy))
      return mistake(`a Job ${jobName(bake)} already exists and is not ours: delete it`);
    if (job.metadata.deletionTimestamp !== undefined) return RUNNING;
    // The Job is from an earlier bake of this wave, or from another template. The next poll creates
    // a new one.
    if (job.metadata.annotations?.[MADE_FOR_ANNOTATION] !== fingerprint(spec, bake)) {
      await removeJob(kube, jobPath(bake), job.metadata.uid);
      return RUNNING;
    }
    const condition = finalCondition(job);
    runningJobUid = condition === null ? job.metadata.uid : null;
    if (condition === null) return RUNNING;
    if (condition.type === 'Complete') return { kind: 'job', state: 'succeeded', words: '' };
    const words =
      condition.reason === 'DeadlineExceeded'
        ? `it ran for longer than ${spec.timeout}`
        : await describeExit(job, bake);
    return {
      kind: 'job',
      state: 'failed',
      words: words ?? firstLine(condition.message ?? condition.reason ?? '', MAX_MESSAGE_LENGTH),
    };
  }

  async function describeExit(job: Job, bake: Bake): Promise<string | null> {
    const exit = await readJobExit(kube, job);
    return exit && `${exit.summary}; ${sayJobLogs(bake.policy.metadata.namespace, jobName(bake))}`;
  }

  async function createJob(bake: Bake): Promise<Outcome> {
    const manifest = buildJob(spec, bake, reachable(bake.measure.canary, podOf));
    const path = pathIn(JOBS, bake.policy.metadata.namespace);
    runningJobUid = (await kube.create<Job>(path, manifest)).metadata.uid;
    return RUNNING;
  }
}

const RUNNING: Outcome = { kind: 'job', state: 'running', words: '' };

function jobPath(bake: Bake): string {
  return pathOf(JOBS, { namespace: bake.policy.metadata.namespace, name: jobName(bake) });
}

function outcomeOfError(error: unknown): Outcome {
  if (!(error instanceof KubeError)) throw error;
  // The previous leader has just created the Job.
  if (error.reason === 'AlreadyExists') return RUNNING;
  const refusal = refusalIn(error);
  if (refusal !== null) return mistake(refusal);
  return unknown(`its Job cannot be read: ${messageForUser(error)}`);
}

/**
 * Returns a name such as `web-3-w1-gate`. It becomes a label of the Job's pod, so it has at most 63
 * characters.
 */
function jobName({ policy, measure }: Bake): string {
  const suffix = measure.isOnStable ? 'base' : 'gate';
  return `${shortPolicyName(policy.metadata.name)}-${measure.rollout}-w${measure.wave + 1}-${suffix}`;
}

/** Compares the owner's uid: a deleted policy of the same name may have left Jobs. */
function isOwnedByPolicy({ metadata }: Job, policy: ReloadPolicy): boolean {
  return (
    metadata.labels?.[MANAGED_BY] === 'fleet-reload' &&
    metadata.ownerReferences?.some(({ uid }) => uid === policy.metadata.uid) === true
  );
}

function fingerprint({ template, timeout }: JobSpec, { measure }: Bake): string {
  return shortHash(JSON.stringify([measure.candidate, measure.since, template, timeout]), 16);
}

function buildJob(spec: JobSpec, bake: Bake, canary: readonly ReachablePod[]): object {
  const { policy, measure } = bake;
  const { apiVersion, kind, metadata } = policy;
  const stable = policy.status?.stableRevision;
  const env = [
    { name: 'FLEET_RELOAD_REVISION', value: measure.candidate },
    ...(stable === undefined ? [] : [{ name: 'FLEET_RELOAD_STABLE', value: stable }]),
    // The two lists have the same order.
    { name: 'FLEET_RELOAD_CANARIES', value: canary.map(({ name }) => name).join(',') },
    { name: 'FLEET_RELOAD_CANARY_IPS', value: canary.map(({ ip }) => ip).join(',') },
  ];
  const podSpec = spec.template.spec;
  const containers = withEnv(podSpec, env);
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: jobName(bake),
      labels: { [MANAGED_BY]: 'fleet-reload', [POLICY_LABEL]: metadata.name },
      annotations: {
        [REVISION_ANNOTATION]: measure.candidate,
        [MADE_FOR_ANNOTATION]: fingerprint(spec, bake),
      },
      // The Job is deleted with its policy.
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }],
    },
    spec: buildJobSpec(spec.timeout, {
      ...spec.template,
      spec: { ...podSpec, restartPolicy: 'Never', ...containers },
    }),
  };
}

type Env = readonly { readonly name: string; readonly value: string }[];

/**
 * Adds the variables to each container. An invalid list is left as it is, because the API server
 * gives a better error.
 */
function withEnv(spec: Readonly<Record<string, unknown>>, env: Env): object {
  const lists: Record<string, readonly unknown[]> = {};
  for (const field of ['containers', 'initContainers']) {
    const containers = spec[field];
    if (Array.isArray(containers)) lists[field] = containers.map((it) => withVariables(it, env));
  }
  return lists;
}

/** Our variables replace the user's variables of the same name. */
function withVariables(container: unknown, env: Env): unknown {
  if (!isObject(container)) return container;
  const containerEnv = container['env'];
  const userVariables = Array.isArray(containerEnv)
    ? containerEnv.filter((it: { name?: unknown } | null) =>
        env.every(({ name }) => name !== it?.name),
      )
    : [];
  return { ...container, env: [...env, ...userVariables] };
}
