/**
 * A preflight check: a Job runs the app's own checker on copies of the edited ConfigMaps and
 * Secrets, before any pod gets the edit.
 */

import { randomBytes } from 'node:crypto';
import { millis } from '../../crds/duration.ts';
import type { Checker } from '../../crds/preflight.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withoutHashes, withRenamedSources } from '../inject/pin.ts';
import { type ArgoSpec, findReferredDeployment } from '../kube/argo-rollouts.ts';
import { findByName, type Kube, pathIn, pathOf } from '../kube/client.ts';
import { troubleOf } from '../kube/containers.ts';
import { isKube } from '../kube/errors.ts';
import {
  buildJobSpec,
  finalCondition,
  JOBS,
  type Job,
  lastLines,
  listJobPods,
  MADE_FOR_ANNOTATION,
  readJobExit,
  sayJobLogs,
  shortPolicyName,
} from '../kube/jobs.ts';
import { MANAGED_BY, POLICY_LABEL, shortHash } from '../kube/pod-marks.ts';
import { hasSecret, type PodManifest, referencesIn } from '../kube/pod-spec.ts';
import { selects } from '../kube/selector.ts';
import { type WorkloadId, workloadId } from '../kube/workload-id.ts';
import { WORKLOADS } from '../kube/workloads.ts';
import type { RevisionContent, SourceKind } from '../sources/content.ts';
import { sourceFor } from '../sources/names.ts';
import { COPY_LABEL } from '../sources/revisions.ts';
import { kinds, type SourceData, sourcePath } from '../sources/source-kinds.ts';
import { Problem } from '../text/problem.ts';
import { CHECKER_LABELS, checkerPod, withoutSidecars } from './checker-pod.ts';

type CheckClient = Pick<Kube, 'get' | 'list' | 'create' | 'remove'>;

/**
 * The content to check with the policy's `preflight.command`, and the workload whose config it is.
 */
type CheckInput = {
  readonly policy: ReloadPolicy;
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

export type CheckVerdict =
  | { readonly kind: 'passed' }
  | { readonly kind: 'running' }
  /** `message` is for the user. `hasRun`: the command itself has failed. */
  | { readonly kind: 'failed'; readonly message: string; readonly hasRun?: true };

export type Check = ReturnType<typeof createCheck>;

export const RUNNING: CheckVerdict = { kind: 'running' };

/**
 * This annotation of the Job has a random part for the names of its source copies. An earlier Job's
 * copies may still exist.
 */
const COPY_SUFFIX_ANNOTATION = 'fleetreload.dev/try';

/**
 * Runs the app's own checker, or the app itself, on content that no pod has yet. The first `poll`
 * starts the check. The state is in the cluster, so the next leader continues the check. `end`
 * deletes the Job, and with it the pod and the source copies. Throws if the policy has no
 * `preflight.command`.
 */
export function createCheck(kube: CheckClient, input: CheckInput) {
  const { policy, content, owner, isManual = false, isOnStable = false } = input;
  const { namespace, name: policyName, uid } = policy.metadata;
  const { sources } = content;
  const checker = checkerIn(policy);
  const usualSuffix = isOnStable ? 'onstable-preflight' : 'preflight';
  const nameSuffix = isManual ? `plan-${randomBytes(3).toString('hex')}` : usualSuffix;
  /** The Job's name. It is also the prefix of the names of the source copies. */
  const name = `${shortPolicyName(policyName)}-${nameSuffix}`;
  /**
   * Only the operator may set this label. It protects the source copies: without it, a user could
   * swap in good content.
   */
  const copyLabels = isManual ? {} : { [COPY_LABEL]: 'check' };
  const path = pathOf(JOBS, { namespace, name });
  /** The uid of the Job whose source copies all exist. */
  let jobUidWithCopies: string | null = null;
  const jobJudge = createJobJudge(kube, input, name);
  const failed = (detail: string) => checkFailed(checker, detail);

  return {
    poll,
    end: async () => void (await kube.remove(path, { propagationPolicy: 'Background' })),
  };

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
    const spec = buildPodSpec(template, '');
    if (spec instanceof Problem) return failed(spec.message);
    const fingerprint = shortHash(JSON.stringify([content.name, checker, spec]), 16);
    const job = await kube.get<Job>(path);
    if (job === null) return await createJob(template, fingerprint);
    if (job.metadata.deletionTimestamp !== undefined) return RUNNING;
    if (job.metadata.labels?.[MANAGED_BY] !== 'fleet-reload')
      return failed(`a Job ${name} already exists and is not ours: delete it`);
    if (job.metadata.annotations?.[MADE_FOR_ANNOTATION] !== fingerprint) {
      await kube.remove(path, {
        propagationPolicy: 'Background',
        preconditions: { uid: job.metadata.uid },
      });
      return RUNNING;
    }
    if (jobUidWithCopies !== job.metadata.uid) {
      const copied = await createSourceCopies(job);
      if (copied.kind === 'failed') return copied;
    }
    return await jobJudge.judge(job, hasSecret({ refersTo: referencesIn(spec) }));
  }

  async function createJob(template: PodManifest, fingerprint: string): Promise<CheckVerdict> {
    const copySuffix = randomBytes(4).toString('hex');
    const job = await kube.create<Job>(pathOf(JOBS, { namespace }), {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: {
        name,
        labels: { [MANAGED_BY]: 'fleet-reload', ...(!isManual && { [POLICY_LABEL]: policyName }) },
        annotations: { [MADE_FOR_ANNOTATION]: fingerprint, [COPY_SUFFIX_ANNOTATION]: copySuffix },
        // The Job is deleted with its policy.
        ownerReferences: isManual
          ? []
          : [{ apiVersion: policy.apiVersion, kind: policy.kind, name: policyName, uid }],
      },
      spec: buildJobSpec(checker.timeout, {
        metadata: { labels: CHECKER_LABELS },
        spec: buildPodSpec(template, copySuffix),
      }),
    });
    jobJudge.resetUptime();
    return await createSourceCopies(job);
  }

  /**
   * Creates the source copies that the Job's pod waits for. The Job owns them, so they are deleted
   * with it.
   */
  async function createSourceCopies({ metadata }: Job): Promise<CheckVerdict> {
    const copySuffix = metadata.annotations?.[COPY_SUFFIX_ANNOTATION] ?? '';
    const ownerReferences = [
      { apiVersion: 'batch/v1', kind: 'Job', name, uid: metadata.uid, controller: true },
    ];
    for (const [i, source] of sources.entries()) {
      if (source.digest === null && source.files.length === 0) continue;
      const object = {
        ...kinds[source.kind].bodyOf(source.files),
        immutable: true,
        metadata: {
          name: copyName(copySuffix, i),
          labels: { ...source.labels, ...copyLabels },
          ownerReferences,
        },
      };
      try {
        await kube.create(sourcePath(source.kind, namespace), object);
      } catch (error) {
        if (!isKube(error, 'AlreadyExists')) throw error;
        // Either we or an earlier leader created the copy, or a user did, to make the check read
        // other content. If a user did, delete the Job: the next one uses new random names.
        if (await hasOurLabels(source.kind, copyName(copySuffix, i))) continue;
        await kube.remove(path, {
          propagationPolicy: 'Background',
          preconditions: { uid: metadata.uid },
        });
        return failed(
          `somebody else created ${source.kind} ${copyName(copySuffix, i)}, which the check would read`,
        );
      }
    }
    jobUidWithCopies = metadata.uid;
    return RUNNING;
  }

  async function hasOurLabels(kind: SourceKind, object: string): Promise<boolean> {
    const found = await kube.get<SourceData>(sourcePath(kind, namespace, object));
    return Object.entries(copyLabels).every(
      ([label, value]) => found?.metadata.labels?.[label] === value,
    );
  }

  function buildPodSpec(
    template: PodManifest,
    copySuffix: string,
  ): Readonly<Record<string, unknown>> | Problem {
    // If the template has our sidecar, its config volumes are emptyDirs that nothing would fill in
    // the checker pod. Turn them back into ConfigMap and Secret volumes.
    const app = withoutSidecars(template);
    if (app === null)
      return new Problem(
        'preflight.command cannot run: the sidecar in the manifest does not list the volumes that it fills. Remove the sidecar from the manifest, and let the webhook add it',
      );
    // The template may call the source `web` by another name: `web-5d9c7b8f4k` or `web-v2`.
    const appOnSources = withoutHashes(app, sources).pod;
    const appOnCopies = withRenamedSources(appOnSources, (kind, object) => {
      const source = sourceFor(policy.status?.memory?.names ?? {}, `${kind}/${object}`);
      const i = sources.findIndex((it) => `${it.kind}/${it.name}` === source);
      return i < 0 ? null : copyName(copySuffix, i);
    });
    return checkerPod(appOnCopies ?? app, checker);
  }

  function copyName(copySuffix: string, i: number): string {
    return `${name}-${copySuffix}-${i}`;
  }
}

/** Reads the result of the Job `name` from its conditions and its pod. */
function createJobJudge(kube: CheckClient, { policy, readOutput }: CheckInput, name: string) {
  const { namespace } = policy.metadata;
  const checker = checkerIn(policy);
  const failed = (detail: string) => checkFailed(checker, detail);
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
        ? { kind: 'passed' }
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
    return Date.now() - podRunningSince < millis(checker.staysUp) ? RUNNING : { kind: 'passed' };
  }

  async function describeExit(job: Job, readsSecret: boolean): Promise<string | null> {
    const exit = await readJobExit(kube, job);
    if (exit === null) return null;
    if (readOutput === undefined) return `${exit.summary}; ${sayJobLogs(namespace, name)}`;
    // A manual check often runs in a pipeline, which publishes its output.
    if (readsSecret)
      return `${exit.summary}; its output is not shown, because its pod reads a Secret`;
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

function checkFailed(checker: Checker, detail: string): Extract<CheckVerdict, { kind: 'failed' }> {
  const what =
    checker.staysUp === undefined
      ? `${checker.command?.join(' ')} failed`
      : `a trial start did not stay up for ${checker.staysUp}`;
  return { kind: 'failed', message: `${what}: ${detail}` };
}

function checkerIn({ spec }: ReloadPolicy): Checker {
  if (spec.preflight.command === undefined) throw new Error('there is nothing to run');
  return spec.preflight.command;
}
