/**
 * What the Jobs of gates and of preflight checks have in common: labels, names, and how a failure
 * is read.
 */

import type { V1Job } from '@kubernetes/client-node';
import { millis } from '../../crds/duration.ts';
import type { ApiFields } from '../kube/api-types.ts';
import { type Condition, type Kube, type Metadata, PODS, pathOf } from '../kube/client.ts';
import { KubeError } from '../kube/errors.ts';
import { cut } from '../text/cut.ts';
import { escaped, firstLine } from '../text/one-line.ts';
import { allStatuses, type PodStatus } from './containers.ts';
import { shortHash } from './pod-marks.ts';

/** What the operator reads of a Job. */
export type Job = ApiFields<V1Job, 'status'> & {
  readonly metadata: Metadata & { readonly uid: string };
};

export const JOBS = { apiVersion: 'batch/v1', plural: 'jobs' };

/**
 * This annotation identifies the content and template that a Job was created for. A Job with
 * another value is replaced.
 */
export const MADE_FOR_ANNOTATION = 'fleetreload.dev/made-for';

/** Returns the Job's final condition, or null while it runs. */
export function finalCondition({ status }: Job): Condition | null {
  const isFinal = ({ type }: Condition) => type === 'Complete' || type === 'Failed';
  return status?.conditions?.find((it) => it.status === 'True' && isFinal(it)) ?? null;
}

/** A finished Job is kept for this time, so that people can read its log. */
const JOB_TTL_SECONDS = 3600;

/**
 * The spec of a Job that runs once. A pod that is disrupted, for example by a drain, does not count
 * as a failure and runs again.
 */
export function buildJobSpec(timeout: string, template: object): object {
  return {
    backoffLimit: 0,
    podFailurePolicy: {
      rules: [
        { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
      ],
    },
    activeDeadlineSeconds: Math.ceil(millis(timeout) / 1000),
    ttlSecondsAfterFinished: JOB_TTL_SECONDS,
    template,
  };
}

/** Deletes a Job with its pods. With `uid`, it fails if another Job has the name by now. */
export async function removeJob(kube: Pick<Kube, 'remove'>, path: string, uid?: string) {
  await kube.remove(path, {
    propagationPolicy: 'Background',
    ...(uid && { preconditions: { uid } }),
  });
}

/**
 * Shortens a policy's name to 40 characters, for the start of a Job's name. A Job's name becomes a
 * label, which has at most 63.
 */
export function shortPolicyName(policy: string): string {
  // Two long names may begin alike.
  return policy.length <= 40
    ? policy
    : `${policy.slice(0, 31).replace(/[-.]+$/, '')}-${shortHash(policy, 8)}`;
}

const MAX_LINES = 3;
const MAX_MESSAGE_LENGTH = 160;

type RawPod = { readonly metadata?: Metadata; readonly status?: PodStatus };
type JobPod = PodStatus & { readonly name: string };

/** Returns the name and status of each pod of the Job. */
export async function listJobPods(
  kube: Pick<Kube, 'list'>,
  { metadata: { namespace = '', uid } }: Job,
): Promise<readonly JobPod[]> {
  const query = { labelSelector: `batch.kubernetes.io/controller-uid=${uid}` };
  const path = pathOf(PODS, { namespace });
  const pods = await kube.list<RawPod>(path, { query });
  return pods.items.map(({ metadata, status }) => ({ ...status, name: metadata?.name ?? '' }));
}

/**
 * Says how a failed Job's container ended, without its output. Returns null if no failed pod is
 * left.
 */
export async function readJobExit(kube: Pick<Kube, 'list'>, job: Job) {
  const exits = (await listJobPods(kube, job)).flatMap((pod) =>
    allStatuses(pod).flatMap(({ name, state }) => {
      const { exitCode = 0, reason = 'Error' } = state?.terminated ?? {};
      const summary = `container ${escaped(name)} ended with ${exitCode} (${reason})`;
      return exitCode === 0 ? [] : { pod: pod.name, summary: cut(summary, MAX_MESSAGE_LENGTH) };
    }),
  );
  return exits.at(-1) ?? null;
}

/**
 * A status has this command in place of the Job's output, because not all its readers may read
 * logs.
 */
export function sayJobLogs(namespace: string, job: string): string {
  return `kubectl logs -n ${namespace} job/${job} says more`;
}

/** Returns as many of the last lines as fit, or null for an empty text. */
export function lastLines(text: string): string | null {
  const lines = text
    .split(/[\r\n]+/)
    .map((line) => escaped(line.trim()))
    .filter((line) => line !== '')
    .slice(-MAX_LINES);
  while (lines.length > 1 && lines.join(' | ').length > MAX_MESSAGE_LENGTH) lines.shift();
  return lines.length === 0 ? null : cut(lines.join(' | '), MAX_MESSAGE_LENGTH);
}

/**
 * Returns why the API server refuses a Job, and what to do. Returns null if a retry may succeed.
 */
export function refusalIn(error: unknown): string | null {
  if (!(error instanceof KubeError)) return null;
  if (isJobForbidden(error))
    return 'the operator may not create Jobs here: set jobGate: true in the values of its Helm release';
  return error.status === 400 || error.status === 403 || error.status === 422
    ? `its Job is refused: ${messageForUser(error)}`
    : null;
}

/** Whether RBAC denied the request for a Job. */
export function isJobForbidden({ status, message }: KubeError): boolean {
  return status === 403 && /cannot \w+ resource "jobs"/.test(message);
}

/** The error in one short line. */
export function messageForUser({ summary }: KubeError): string {
  return firstLine(summary, MAX_MESSAGE_LENGTH);
}
