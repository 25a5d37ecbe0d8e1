/**
 * A preflight check: a Job runs the app's own checker on copies of the edited ConfigMaps and
 * Secrets, before any pod gets the edit.
 */

import { randomBytes } from 'node:crypto';
import { millis } from '../../crds/duration.ts';
import type { Checker } from '../../crds/preflight.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withoutHashes, withRenamedSources } from '../inject/pin.ts';
import { findByName, type Kube, pathIn, pathOf } from '../kube/client.ts';
import { isKube } from '../kube/errors.ts';
import { joinMessages, type Message, prefixMessage, toMessage } from '../model/clauses.ts';
import { readNames } from '../model/source-table.ts';
import type { RevisionContent } from '../sources/content.ts';
import { sourceFor } from '../sources/names.ts';
import { COPY_LABEL } from '../sources/revisions.ts';
import { kinds, type SourceData, sourcePath } from '../sources/source-kinds.ts';
import { Problem } from '../text/problem.ts';
import { type ArgoSpec, findReferredDeployment } from '../workloads/argo-rollouts.ts';
import { troubleOf } from '../workloads/containers.ts';
import {
  buildJobSpec,
  finalCondition,
  JOBS,
  type Job,
  lastLines,
  listJobPods,
  MADE_FOR_ANNOTATION,
  readJobExit,
  removeJob,
  sayJobLogs,
  shortPolicyName,
} from '../workloads/jobs.ts';
import { MANAGED_BY, POLICY_LABEL, shortHash } from '../workloads/pod-marks.ts';
import {
  hasOutsideSecret,
  hasSecret,
  type PodManifest,
  referencesIn,
} from '../workloads/pod-spec.ts';
import { matches, selects } from '../workloads/selector.ts';
import { type WorkloadId, workloadId } from '../workloads/workload-id.ts';
import { WORKLOADS } from '../workloads/workloads.ts';
import { CHECKER_LABELS, checkerPod, withoutSidecars } from './checker-pod.ts';

export type CheckClient = Pick<Kube, 'get' | 'list' | 'create' | 'remove'>;

/** The content to check, and the workload whose config it is. */
type CheckInput = {
  readonly policy: ReloadPolicy;
  /** Default: the policy's `preflight.command`. */
  readonly checker?: Checker;
  /** A Job that was created for another revision is replaced. */
  readonly content: Pick<RevisionContent, 'name' | 'sources'>;
  /** The workload whose pods will read the sources. Null if the pods have no such owner. */
  readonly owner: WorkloadId | null;
  /** A person runs the check. Its Job has a name of its own, and does not belong to the policy. */
  readonly isManual?: boolean;
  /** Reads the log of a manual check with that person's rights, before its Job is deleted. */
  readonly readOutput?: (pod: string) => Promise<string>;
  /** The content is stable. Its Job has another name, so that the log of the edit's Job stays. */
  readonly isOnStable?: boolean;
};

/** `name` is the Job's name, and the prefix of the names of its source copies. */
type CheckContext = Omit<CheckInput, 'checker'> & {
  readonly kube: CheckClient;
  readonly checker: Checker;
  readonly name: string;
};

export type CheckVerdict =
  | { readonly kind: 'passed' }
  | { readonly kind: 'running' }
  /** `message` is for the user. `hasRun`: the command itself has failed. */
  | (Message & { readonly kind: 'failed'; readonly hasRun?: true });

export type Check = ReturnType<typeof createCheck>;

export const RUNNING: CheckVerdict = { kind: 'running' };
export const PASSED: CheckVerdict = { kind: 'passed' };

/**
 * This annotation of the Job has a random part for the names of its source copies. An earlier Job's
 * copies may still exist.
 */
const COPY_SUFFIX_ANNOTATION = 'fleetreload.dev/try';

/**
 * Runs the app's own checker, or the app itself, on content that no pod has yet. The first `poll`
 * starts the check. The state is in the cluster, so the next leader continues the check. `end`
 * deletes the Job, and with it the pod and the source copies. Throws if there is no checker.
 */
export function createCheck(kube: CheckClient, input: CheckInput) {
  const { policy, content, owner, checker = policy.spec.preflight.command } = input;
  if (checker === undefined) throw new Error('there is nothing to run');
  const { namespace } = policy.metadata;
  const name = nameJob(input);
  const context: CheckContext = { ...input, kube, checker, name };
  const path = pathOf(JOBS, { namespace, name });
  /** The uid of the Job whose source copies all exist. */
  let jobUidWithCopies: string | null = null;
  const jobJudge = createJobJudge(context);
  const failed = (detail: Message | string) => checkFailed(checker, toMessage(detail));

  return { poll, end: (): Promise<void> => removeJob(kube, path) };

  /**
   * Creates the Job, or replaces one that was made for other input. Then creates missing source
   * copies, and reads the verdict.
   */
  async function poll(): Promise<CheckVerdict> {
    if (selects(policy.spec.targets, { labels: CHECKER_LABELS, owner: null }))
      return failed(
        'spec.targets selects all pods, and so this one, too: name labels of the app there',
      );
    const template = owner === null ? null : await readTemplate(kube, namespace, owner);
    if (template === null)
      return failed(
        'no Deployment, StatefulSet or DaemonSet owns the pods, so there is no template to run',
      );
    // Without the random suffix, the same input always gives the same fingerprint.
    const spec = buildPodSpec(context, template, '');
    if (spec instanceof Problem) return failed(spec.message);
    const fingerprint = shortHash(JSON.stringify([content.name, checker, spec]), 16);
    const job = await kube.get<Job>(path);
    if (job === null) {
      const manifest = buildJob(context, template, fingerprint);
      const created = await kube.create<Job>(pathIn(JOBS, namespace), manifest);
      jobJudge.resetUptime();
      return await provideCopies(created);
    }
    if (job.metadata.deletionTimestamp !== undefined) return RUNNING;
    if (job.metadata.labels?.[MANAGED_BY] !== 'fleet-reload')
      return failed(`a Job ${name} already exists and is not ours: delete it`);
    if (job.metadata.annotations?.[MADE_FOR_ANNOTATION] !== fingerprint) {
      await removeJob(kube, path, job.metadata.uid);
      return RUNNING;
    }
    if (jobUidWithCopies !== job.metadata.uid) {
      const copied = await provideCopies(job);
      if (copied.kind === 'failed') return copied;
    }
    const secrets = { refersTo: referencesIn(spec), hasOutsideSecret: hasOutsideSecret({ spec }) };
    return await jobJudge.judge(job, hasSecret(secrets));
  }

  async function provideCopies(job: Job): Promise<CheckVerdict> {
    const problem = await createSourceCopies(context, job);
    if (problem === null) {
      jobUidWithCopies = job.metadata.uid;
      return RUNNING;
    }
    // The next Job uses new random names for its copies.
    await removeJob(kube, path, job.metadata.uid);
    return failed(problem.message);
  }
}

function nameJob({ policy, isManual, isOnStable }: CheckInput): string {
  const usualSuffix = isOnStable ? 'onstable-preflight' : 'preflight';
  const suffix = isManual ? `plan-${randomBytes(3).toString('hex')}` : usualSuffix;
  return `${shortPolicyName(policy.metadata.name)}-${suffix}`;
}

function buildJob(context: CheckContext, template: PodManifest, fingerprint: string): object {
  const { policy, checker, name, isManual } = context;
  const { apiVersion, kind, metadata } = policy;
  const copySuffix = randomBytes(4).toString('hex');
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name,
      labels: { [MANAGED_BY]: 'fleet-reload', ...(!isManual && { [POLICY_LABEL]: metadata.name }) },
      annotations: { [MADE_FOR_ANNOTATION]: fingerprint, [COPY_SUFFIX_ANNOTATION]: copySuffix },
      // The Job is deleted with its policy.
      ownerReferences: isManual
        ? []
        : [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }],
    },
    spec: buildJobSpec(checker.timeout, {
      metadata: { labels: CHECKER_LABELS },
      spec: buildPodSpec(context, template, copySuffix),
    }),
  };
}

function buildPodSpec(context: CheckContext, template: PodManifest, copySuffix: string) {
  const { policy, content, checker, name } = context;
  // If the template has our sidecar, its config volumes are emptyDirs that nothing would fill in
  // the checker pod. Turn them back into ConfigMap and Secret volumes.
  const app = withoutSidecars(template);
  if (app === null)
    return new Problem(
      'preflight.command cannot run: the sidecar in the manifest does not list the volumes that it fills. Remove the sidecar from the manifest, and let the webhook add it',
    );
  // The template may call the source `web` by another name: `web-5d9c7b8f4k` or `web-v2`.
  const appOnSources = withoutHashes(app, content.sources).pod;
  const appOnCopies = withRenamedSources(appOnSources, (kind, object) => {
    const source = sourceFor(readNames(policy.status), `${kind}/${object}`);
    const i = content.sources.findIndex((it) => `${it.kind}/${it.name}` === source);
    return i < 0 ? null : nameCopy(name, copySuffix, i);
  });
  return checkerPod(appOnCopies ?? app, checker);
}

/**
 * Creates the source copies that the Job's pod waits for. The Job owns them, so they are deleted
 * with it. Returns a Problem if somebody else has created one.
 */
async function createSourceCopies(
  { kube, policy, content, name: jobName, isManual }: CheckContext,
  { metadata: { uid, annotations } }: Job,
): Promise<Problem | null> {
  const { namespace } = policy.metadata;
  const owner = { apiVersion: 'batch/v1', kind: 'Job', name: jobName, uid, controller: true };
  // Only the operator may set this label. It protects the source copies: without it, a user could
  // swap in good content.
  const copyLabels = isManual ? {} : { [COPY_LABEL]: 'check' };
  for (const [i, { kind, digest, files, labels }] of content.sources.entries()) {
    if (digest === null && files.length === 0) continue;
    const name = nameCopy(jobName, annotations?.[COPY_SUFFIX_ANNOTATION] ?? '', i);
    const metadata = { name, labels: { ...labels, ...copyLabels }, ownerReferences: [owner] };
    const copy = { ...kinds[kind].bodyOf(files), immutable: true, metadata };
    try {
      await kube.create(sourcePath(kind, namespace), copy);
    } catch (error) {
      if (!isKube(error, 'AlreadyExists')) throw error;
      // Either we or an earlier leader created the copy, or a user did, to make the check read
      // other content.
      const found = await kube.get<SourceData>(sourcePath(kind, namespace, name));
      if (!matches({ matchLabels: copyLabels }, found?.metadata.labels ?? {}))
        return new Problem(`somebody else created ${kind} ${name}, which the check would read`);
    }
  }
  return null;
}

function nameCopy(jobName: string, copySuffix: string, i: number): string {
  return `${jobName}-${copySuffix}-${i}`;
}

/** Reads the result of the Job from its conditions and its pod. */
function createJobJudge({ kube, policy, checker, name, readOutput }: CheckContext) {
  const { namespace } = policy.metadata;
  const failed = (detail: Message | string) => checkFailed(checker, toMessage(detail));
  let podRunningSince: number | null = null;
  let podProblem: string | null = null;

  return { judge, resetUptime: () => void (podRunningSince = null) };

  /**
   * A command passes if it exits with 0. With `staysUp`, the app passes if it keeps running for
   * that time.
   */
  async function judge(job: Job, readsSecret: boolean): Promise<CheckVerdict> {
    const condition = finalCondition(job);
    if (condition?.type === 'Complete')
      return checker.staysUp === undefined
        ? PASSED
        : failed('it ended by itself, with exit code 0');
    if (condition?.reason === 'DeadlineExceeded')
      return failed(
        `it had not passed after ${checker.timeout}${podProblem === null ? '' : `: ${podProblem}`}`,
      );
    if (condition !== null) {
      const detail =
        (await describeExit(job, readsSecret)) ?? condition.message ?? 'its pod is gone';
      return { ...failed(detail), hasRun: true };
    }
    const [pod] = await listJobPods(kube, job);
    podProblem =
      pod === undefined
        ? 'no pod was created for it: see kubectl describe job'
        : (troubleOf(pod)?.message ?? null);
    if (checker.staysUp === undefined || pod?.phase !== 'Running') return RUNNING;
    podRunningSince ??= Date.now();
    return Date.now() - podRunningSince < millis(checker.staysUp) ? RUNNING : PASSED;
  }

  async function describeExit(job: Job, readsSecret: boolean): Promise<Message | string | null> {
    const exit = await readJobExit(kube, job);
    if (exit === null) return null;
    if (readOutput === undefined) return joinMessages([exit.summary, sayJobLogs(namespace, name)]);
    // A manual check often runs in a pipeline, which publishes its output.
    if (readsSecret)
      return joinMessages([
        exit.summary,
        'its output is not shown, because its pod reads a Secret',
      ]);
    return lastLines(await readOutput(exit.pod)) ?? exit.summary;
  }
}

/** Reads the workload's pod template. It does not have what webhooks add to pods. */
async function readTemplate(
  kube: CheckClient,
  namespace: string,
  owner: WorkloadId,
): Promise<PodManifest | null> {
  const resource = WORKLOADS.find((it) => it.kind === owner.kind);
  if (resource === undefined) return null;
  type Workload = { readonly spec: { readonly template?: PodManifest } & ArgoSpec };
  const listPath = pathIn(resource, namespace);
  const workload = await findByName<Workload>(kube, listPath, owner.name);
  const referred = findReferredDeployment(workload?.spec);
  if (referred !== undefined)
    return await readTemplate(kube, namespace, workloadId('Deployment', referred));
  return workload?.spec.template ?? null;
}

function checkFailed(checker: Checker, detail: Message): Extract<CheckVerdict, { kind: 'failed' }> {
  const what =
    checker.staysUp === undefined
      ? `${checker.command?.join(' ')} failed`
      : `a trial start did not stay up for ${checker.staysUp}`;
  return { kind: 'failed', ...prefixMessage(`${what}: `, detail) };
}
