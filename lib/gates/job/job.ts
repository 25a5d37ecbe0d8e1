import type { JobSpec } from '../../../crds/gates/job.ts';
import {
  digest,
  endOf,
  type Job,
  JOBS,
  lastWordsOf,
  MADE_FOR,
  MANAGED_BY,
  ONE_TRY,
  POLICY,
  refusalIn,
  shortened,
  wordsIn,
} from '../../kube/jobs.ts';
import { KubeError } from '../../kube/errors.ts';
import { pathOf } from '../../kube/paths.ts';
import { hasSecret, referencesIn } from '../../kube/references.ts';
import { matches } from '../../kube/selector.ts';
import { firstLine, mayQuote } from '../../text/one-line.ts';
import { type Bake, type Edge, type Gate, type GateRunner, type GatedPolicy, mistake, type Outcome, reachable, unknown } from '../gate.ts';
import { millis } from '../../../crds/duration.ts';

const REVISION = 'fleetreload.dev/revision';
/** Kept for so long, for people. */
const KEPT_SECONDS = 3600;
const POLL_MS = 2_000;
const WORDS_MAX = 160;

export const job: GateRunner<JobSpec> = {
  plan: () => ({ kind: 'job', name: 'job' }),
  measure: jobGate,
};

/** Runs one Job in each bake. Named by the rollout and the wave, so that the next leader takes it up again and makes no second one. */
export function jobGate(spec: JobSpec, { kube, podOf }: Pick<Edge, 'kube' | 'podOf'>): Gate {
  let isLeft = false;
  /** Of ours, by uid, as long as it runs. */
  let running: string | null = null;

  return {
    name: 'job',
    spec,
    firstMs: 0,
    everyMs: POLL_MS,
    measure: async (bake) => {
      const labels = spec.template.metadata?.['labels'];
      if (matches(bake.policy.spec.targets.selector, (labels ?? {}) as Readonly<Record<string, string>>))
        return mistake("the Job's pod would be part of the fleet: take the labels of spec.targets out of gates.job.template");
      try {
        const outcome = await look(bake);
        // The bake ended while the API server thought.
        if (isLeft && running !== null) await remove(bake, running);
        return outcome;
      } catch (error) {
        return outcomeOf(error);
      }
    },
    leave: async (bake) => {
      isLeft = true;
      if (running !== null) await remove(bake, running);
    },
  };

  async function look(bake: Bake): Promise<Outcome> {
    const job = await kube.get<Job>(pathOf(JOBS, { ...placeOf(bake), name: jobName(bake) }));
    if (job === null) return await make(bake);
    if (!isOfPolicy(job, bake.policy)) return mistake(`a Job ${jobName(bake)} is there that is not ours: delete it`);
    if (job.metadata.deletionTimestamp !== undefined) return RUNNING;
    // Of an earlier bake of this wave, or of another template. The next look makes ours.
    if (job.metadata.annotations?.[MADE_FOR] !== printOf(spec, bake)) {
      await remove(bake, job.metadata.uid);
      return RUNNING;
    }
    const condition = endOf(job);
    running = condition === null ? job.metadata.uid : null;
    if (condition === null) return RUNNING;
    if (condition.type === 'Complete') return { kind: 'job', state: 'succeeded', words: '' };
    const words =
      condition.reason === 'DeadlineExceeded'
        ? `it ran for longer than ${spec.timeout}`
        : await lastWordsOf(kube, job, mayQuote(bake.policy) && !hasSecret({ refersTo: referencesIn(spec.template.spec) }));
    return { kind: 'job', state: 'failed', words: words ?? firstLine(condition.message ?? condition.reason ?? '', WORDS_MAX) };
  }

  async function make(bake: Bake): Promise<Outcome> {
    const manifest = manifestOf(spec, bake, reachable(bake.measure, podOf));
    const { metadata } = await kube.create<Job>(pathOf(JOBS, placeOf(bake)), manifest);
    running = metadata.uid;
    return RUNNING;
  }

  async function remove(bake: Bake, uid: string): Promise<void> {
    const path = pathOf(JOBS, { ...placeOf(bake), name: jobName(bake) });
    await kube.remove(path, { propagationPolicy: 'Background', preconditions: { uid } });
  }
}

const RUNNING: Outcome = { kind: 'job', state: 'running', words: '' };

function placeOf({ policy }: Bake) {
  return { namespace: policy.metadata.namespace };
}

function outcomeOf(error: unknown): Outcome {
  if (!(error instanceof KubeError)) throw error;
  // Made by the leader before us, a moment ago.
  if (error.reason === 'AlreadyExists') return RUNNING;
  const refusal = refusalIn(error);
  if (refusal !== null) return mistake(refusal);
  return unknown(`its Job cannot be looked at: ${wordsIn(error)}`);
}

/** `web-3-w1-gate`. Its pod's name and labels begin with it, which leaves 63 characters. */
function jobName({ policy, measure }: Bake): string {
  return `${shortened(policy.metadata.name)}-${measure.rollout}-w${measure.wave + 1}-gate`;
}

/** The owner is asked by uid: a policy of that name that was deleted had Jobs too. */
function isOfPolicy({ metadata }: Job, policy: GatedPolicy): boolean {
  return (
    metadata.labels?.[MANAGED_BY] === 'fleet-reload' && metadata.ownerReferences?.some(({ uid }) => uid === policy.metadata.uid) === true
  );
}

function printOf({ template, timeout }: JobSpec, { measure }: Bake): string {
  return digest(JSON.stringify([measure.candidate, measure.since, template, timeout])).slice(0, 16);
}

function manifestOf(spec: JobSpec, bake: Bake, canary: readonly { readonly name: string; readonly ip: string }[]): object {
  const { policy, measure } = bake;
  const { apiVersion, kind, metadata } = policy;
  const stable = policy.status?.stableRevision;
  const env = [
    { name: 'FLEET_RELOAD_REVISION', value: measure.candidate },
    ...(stable === undefined ? [] : [{ name: 'FLEET_RELOAD_STABLE', value: stable }]),
    // Side by side: the first address is that of the first name.
    { name: 'FLEET_RELOAD_CANARIES', value: canary.map(({ name }) => name).join(',') },
    { name: 'FLEET_RELOAD_CANARY_IPS', value: canary.map(({ ip }) => ip).join(',') },
  ];
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: jobName(bake),
      labels: { [MANAGED_BY]: 'fleet-reload', [POLICY]: metadata.name },
      annotations: { [REVISION]: measure.candidate, [MADE_FOR]: printOf(spec, bake) },
      // It goes with its policy.
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }],
    },
    spec: {
      ...ONE_TRY,
      activeDeadlineSeconds: Math.ceil(millis(spec.timeout) / 1000),
      ttlSecondsAfterFinished: KEPT_SECONDS,
      // A pod that was drained off its node, say, is no failed test: it runs again elsewhere.
      template: {
        ...spec.template,
        spec: {
          ...spec.template.spec,
          restartPolicy: 'Never',
          ...withEnv(spec.template.spec, 'containers', env),
          ...withEnv(spec.template.spec, 'initContainers', env),
        },
      },
    },
  };
}

type Env = readonly { readonly name: string; readonly value: string }[];

/** What is no list of containers is left as it is: the API server says so better. */
function withEnv(spec: Readonly<Record<string, unknown>>, field: 'containers' | 'initContainers', env: Env): object {
  const containers = spec[field];
  return Array.isArray(containers) ? { [field]: containers.map((container: unknown) => equipped(container, env)) } : {};
}

function equipped(container: unknown, env: Env): unknown {
  if (typeof container !== 'object' || container === null) return container;
  const own = (container as { env?: unknown }).env;
  const others = Array.isArray(own) ? own.filter((it: { name?: unknown } | null) => env.every(({ name }) => name !== it?.name)) : [];
  // Its last lines come by the pod's status: so no right to read logs is needed.
  return { terminationMessagePolicy: 'FallbackToLogsOnError', ...container, env: [...env, ...others] };
}
