import { createHash } from 'node:crypto';
import { cut } from '../text/cut.ts';
import type { Kube } from './client.ts';
import { pathOf } from './paths.ts';
import { escaped, firstLine } from '../text/one-line.ts';
import type { KubeError } from './errors.ts';

/** What the operator reads of a Job. */
export type Job = {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly uid: string }[];
    readonly deletionTimestamp?: string;
  };
  readonly status?: { readonly conditions?: readonly Condition[] };
};

type Condition = { readonly type: string; readonly status: string; readonly reason?: string; readonly message?: string };

export const JOBS = { apiVersion: 'batch/v1', plural: 'jobs' };

/** Which content and which template a Job was made for: a Job of that name that was made for others is replaced. */
export const MADE_FOR = 'fleetreload.dev/made-for';
export const POLICY = 'fleetreload.dev/policy';
export const MANAGED_BY = 'app.kubernetes.io/managed-by';

/** How it ended; null while it runs. */
export function endOf({ status }: Job): Condition | null {
  return status?.conditions?.find((it) => it.status === 'True' && (it.type === 'Complete' || it.type === 'Failed')) ?? null;
}

/** A retry of a test proves nothing; a pod that lost its node is no failure of what it tested. */
export const ONE_TRY = {
  backoffLimit: 0,
  podFailurePolicy: { rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }] },
};

/** The name of a policy in front of a Job's: its pod's name and labels begin with that, and have 63 characters. */
export function shortened(policy: string): string {
  // Two long names may begin alike.
  return policy.length <= 40 ? policy : `${policy.slice(0, 31).replace(/[-.]+$/, '')}-${digest(policy).slice(0, 8)}`;
}

/** 64 hex digits. */
export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

const LINES = 3;
const WORDS_MAX = 160;

type Pod = {
  readonly status?: { readonly initContainerStatuses?: readonly Status[]; readonly containerStatuses?: readonly Status[] };
};
type Status = { readonly name: string; readonly state?: { readonly terminated?: Terminated } };
type Terminated = { readonly exitCode: number; readonly reason?: string; readonly message?: string };

/** What a failed Job's container said last, from its pod's status, or how it ended; null where no pod is left that failed. */
export async function lastWordsOf(kube: Pick<Kube, 'list'>, { metadata }: Job, isQuoted: boolean): Promise<string | null> {
  const { items } = await kube.list<Pod>(pathOf({ apiVersion: 'v1', plural: 'pods' }, { namespace: metadata.namespace }), {
    query: { labelSelector: `batch.kubernetes.io/controller-uid=${metadata.uid}` },
  });
  const failed = items
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .flatMap(({ name, state }) => (state?.terminated && state.terminated.exitCode !== 0 ? [{ name, ...state.terminated }] : []))
    .at(-1);
  if (failed === undefined) return null;
  return (
    lastLines(isQuoted ? (failed.message ?? '') : '') ??
    cut(`container ${escaped(failed.name)} ended with ${failed.exitCode} (${failed.reason ?? 'Error'})`, WORDS_MAX)
  );
}

/** As many of the last lines as fit; null where nothing was said. */
export function lastLines(text: string): string | null {
  const lines = text
    .split(/[\r\n]+/)
    .map((line) => escaped(line.trim()))
    .filter((line) => line !== '')
    .slice(-LINES);
  while (lines.length > 1 && lines.join(' | ').length > WORDS_MAX) lines.shift();
  return lines.length === 0 ? null : cut(lines.join(' | '), WORDS_MAX);
}

/** Why the API server will not take a Job, and what to do; null where it may take it the next time. */
export function refusalIn(error: KubeError): string | null {
  if (isNoRight(error)) return 'the operator may not make Jobs here: set jobGate: true in the values of its Helm release';
  return error.status === 400 || error.status === 403 || error.status === 422 ? `its Job is refused: ${wordsIn(error)}` : null;
}

/** Whoever asks may make no Jobs. */
export function isNoRight({ status, message }: KubeError): boolean {
  return status === 403 && /cannot \w+ resource "jobs"/.test(message);
}

/** Without `POST /apis/…: 403 Forbidden: `, which is for developers. */
export function wordsIn({ message }: KubeError): string {
  return firstLine(message.replace(/^[A-Z]+ \S+: (\d{3} \w+: )?/, ''), WORDS_MAX);
}
