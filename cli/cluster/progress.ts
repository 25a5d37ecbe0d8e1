/**
 * Decides whether the pods of a policy run the last edit of its sources, mainly for
 * `kubectl reload wait`. Right after an edit, the status may still report the success of the
 * previous one. So the status counts only if it has the sources' current resourceVersions.
 */

import { CHANGE } from '../../crds/names.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { parseSourceKey, sourcesOf } from '../../crds/source.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import type { KubeObject } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { isWorse, sayFindings } from '../../lib/model/findings.ts';
import { isByProbesOnly } from '../../lib/model/progress.ts';
import { traitsOf } from '../../lib/model/reasons.ts';
import { listStartupSources, readNames } from '../../lib/model/source-table.ts';
import { traitsOfVerdict, type VerdictGroup } from '../../lib/model/verdicts.ts';
import { progressOf, rememberedIn } from '../../lib/policy/policy-status.ts';
import { isAcceptedGap } from '../../lib/policy/protection.ts';
import { findSource } from '../../lib/sources/content.ts';
import { objectFor } from '../../lib/sources/names.ts';
import { sourcePath } from '../../lib/sources/source-kinds.ts';
import type { Cluster } from './cluster.ts';
import { listDoubtedPods } from './verdicts.ts';

/** The current resourceVersion of each source, by `kind/name`. */
export type SourceVersions = ReadonlyMap<string, string>;

/** `delivered` and `undone` do not wait for the end of the last bake. */
export const GOALS = ['succeeded', 'delivered', 'undone'] as const;
export type Goal = (typeof GOALS)[number];

/** What speaks against an edit that has passed its rollout, or has nothing left to wait for. */
type Doubts = {
  /** The pods that lack the edit, or are not known to run it. */
  readonly verdicts?: readonly VerdictGroup[];
  /** Why the pods are not protected. */
  readonly gap?: string;
  /** The differences from stable with which the last rollout passed. */
  readonly findings?: readonly string[];
  /** One of them is more errors, or a higher latency. */
  readonly isWorse?: true;
  /** No gate has seen requests on the edit. */
  readonly isByProbesOnly?: true;
  /** The workloads are scaled to zero, so no pod has tried the edit. */
  readonly isUntried?: true;
};

export type Progress =
  | ({ readonly kind: Goal; readonly message: string } & Doubts)
  /**
   * - unseen: the operator has not seen the latest sources or spec, so the status is out of date.
   * - waits: there is no result yet.
   * - failed: the policy is Stalled, the edit was undone, or its fleet has stopped it.
   * - unprotected: there is nothing left to wait for, but the pods are not protected.
   */
  | { readonly kind: 'unseen' | 'waits' | 'failed' | 'unprotected'; readonly message: string };

export function isPending({ kind }: Progress): boolean {
  return kind === 'unseen' || kind === 'waits';
}

/** Reads from the conditions whether the pods run the current content of the sources. */
export function judgeProgress(
  policy: ReloadPolicy,
  versions: SourceVersions,
  { hasWorkload = false, goal = 'succeeded' }: { hasWorkload?: boolean; goal?: Goal } = {},
): Progress {
  const { conditions = [], message = '' } = policy.status ?? {};
  if (hasReason(policy, 'SwitchedOff')) return { kind: 'unprotected', message };
  const unseen = findUnseen(policy, versions);
  if (unseen !== null) return { kind: 'unseen', message: `the operator has not seen ${unseen}` };
  const [ready, stalled, protection] = ['Ready', 'Stalled', 'Protected'].map((type) =>
    conditions.find((it) => it.type === type),
  );
  const isStalled = stalled?.status === 'True';
  if (goal === 'undone') return judgeUndo(policy, { isStalled });
  // After an undo or a fleet's stop the pods are healthy, but they do not get the sources' content.
  // FleetSourceFailed is no verdict: it also holds a fix, until the earlier stage has passed it.
  const isWithheld = (['HeldByUndo', 'FleetStopped'] as const).some((it) => hasReason(policy, it));
  if (isStalled || isWithheld) return { kind: 'failed', message };
  // Nothing changes until a person acts if Ready is Unknown, or if a restart is needed.
  const { status, reason } = ready ?? {};
  const isFinished = status === 'True' || reason === 'RestartNeeded';
  const hasSettled = isFinished || status === 'Unknown';
  const hasGap =
    protection?.status === 'False' && !isAcceptedGap(protection.reason, { hasWorkload });
  if (!hasSettled || !hasGap) return judgeGoal(policy, goal, { isFinished, hasGap });
  return judgeGap(policy, protection.message);
}

/** That pods lack the edit says more than that they are not protected. */
function judgeGap(policy: ReloadPolicy, gap: string): Progress {
  const { message = '' } = policy.status ?? {};
  const needsRestart = listDoubtedPods(policy).some(
    (it) => traitsOfVerdict(it).effect === 'RestartNeeded',
  );
  return needsRestart
    ? { kind: 'succeeded', message, ...readDoubts(policy), gap }
    : { kind: 'unprotected', message: gap };
}

/**
 * An undo is a failure for the pipeline that has applied the edit, and a success for the person who
 * has asked for it. So that person names another goal.
 */
function judgeUndo(policy: ReloadPolicy, { isStalled }: { readonly isStalled: boolean }): Progress {
  const { status = {} } = policy;
  const { message = '', outcome, candidateRevision } = status;
  if (isStalled) return { kind: 'failed', message };
  if (rememberedIn(status).startedBy?.kind !== 'Undo')
    return { kind: 'failed', message: `its last rollout is not an undo: ${message}` };
  const isActive = candidateRevision !== undefined;
  const isBack = isActive ? isUndisturbedInLastBake(status) : outcome === 'Succeeded';
  const verdicts = listDoubtedPods(policy);
  if (isBack) return unlessPending({ kind: 'undone', message, verdicts });
  return { kind: isActive || outcome === undefined ? 'waits' : 'failed', message };
}

/** For a policy that has seen the edit, and has not failed. */
function judgeGoal(
  policy: ReloadPolicy,
  goal: Goal,
  { isFinished, hasGap }: { readonly isFinished: boolean; readonly hasGap: boolean },
): Progress {
  const { message = '' } = policy.status ?? {};
  // The rollout waits for the next pod, so no pod has the edit yet.
  if (goal === 'delivered' && hasReason(policy, 'AwaitingNextStart'))
    return { kind: 'waits', message };
  if (isFinished) return unlessPending({ kind: 'succeeded', message, ...readDoubts(policy) });
  const isDelivered = goal === 'delivered' && !hasGap && onlyLastBakeIsLeft(policy);
  if (!isDelivered) return { kind: 'waits', message };
  return unlessPending({ kind: 'delivered', message, ...readDoubts(policy) });
}

function unlessPending(progress: Extract<Progress, { kind: Goal }>): Progress {
  const pending = progress.verdicts?.find((it) => traitsOfVerdict(it).isPending);
  return pending === undefined ? progress : { kind: 'waits', message: pending.message };
}

/** All pods serve the current sources, and nothing speaks against the edit so far. */
function onlyLastBakeIsLeft({ status = {} }: ReloadPolicy): boolean {
  // A renewal may go ahead of the awaited edit, and a second try has failed once.
  const cause = rememberedIn(status).startedBy?.kind;
  if (cause !== 'Edit' && cause !== 'Release') return false;
  return status.candidateRevision === status.sourceRevision && isUndisturbedInLastBake(status);
}

function isUndisturbedInLastBake(status: NonNullable<ReloadPolicy['status']>): boolean {
  const { waves = [], reasons = [], gates = [], pods } = status;
  if (pods === undefined) return false;
  const isInLastBake = waves.at(-1)?.upTo === '100%' && status.bakeStartTime !== undefined;
  // With only one wave, no gate has judged the edit before the last bake.
  const hasPassedWave = waves.some(({ passTime }) => passTime !== undefined);
  // `total` includes replaced pods that still serve.
  const doAllServe = pods.applied >= pods.total && pods.ready >= pods.total && !pods.failing;
  const isUndisturbed =
    reasons.every((it) => traitsOf(it)?.kind === 'bake' && it.reason !== 'AwaitingReads') &&
    gates.every(({ verdict }) => ['Pass', 'NotJudged', 'Wait'].includes(verdict));
  return isInLastBake && hasPassedWave && doAllServe && isUndisturbed;
}

function readDoubts(policy: ReloadPolicy): Doubts {
  const { status = {} } = policy;
  const isAboutEdit = status.outcome === 'Succeeded' || status.candidateRevision !== undefined;
  const waves = isAboutEdit ? (status.waves ?? []) : [];
  const progress = progressOf(status);
  return {
    verdicts: listDoubtedPods(policy),
    findings: sayFindings(waves),
    ...(waves.some(isWorse) && { isWorse: true }),
    ...(progress !== null && isByProbesOnly(progress) && { isByProbesOnly: true }),
    ...(status.pods?.total === 0 && { isUntried: true }),
  };
}

/** What the status does not describe yet, as the end of a sentence. Null if it is up to date. */
function findUnseen(
  { metadata, spec: { change }, status = {} }: ReloadPolicy,
  versions: SourceVersions,
): string | null {
  const { observedGeneration, observedSources = [] } = status;
  // `spec.change` is the user's optional name for an edit, such as a Git commit.
  if (change !== undefined && change !== status.change)
    return `change ${change} yet, or a source has another one in its annotation ${CHANGE}`;
  if (observedGeneration !== metadata.generation) return 'the policy yet';
  const seen = new Map(
    observedSources.map(({ kind, name, resourceVersion }) => [`${kind}/${name}`, resourceVersion]),
  );
  for (const { source, version } of listStartupSources(status)) seen.set(source, version);
  const unseen = [...versions].flatMap(([source, version]) =>
    seen.get(source) === version ? [] : source.replace('/', ' '),
  );
  return unseen.length > 0 ? `the last edit of ${unseen.join(', ')} yet` : null;
}

/** Reads only the metadata of the sources. Missing and forbidden sources are left out. */
export async function readSourceVersions(
  { kube, namespace }: Cluster,
  { spec, status }: ReloadPolicy,
): Promise<SourceVersions> {
  // If the policy names no sources, the operator has found them in the pods.
  const live = status?.deliveries?.filter(({ delivery }) => delivery === 'Live');
  const sources =
    spec.sources.length > 0
      ? sourcesOf(spec.sources)
          .map((source) => ({ ...source, name: objectFor(readNames(status), source) }))
          // The operator does not read these.
          .filter((source) => !findSource(live, source))
      : (status?.observedSources ?? []);
  const readAtStartup = listStartupSources(status).map((it) => parseSourceKey(it.source));
  const found = await Promise.all(
    [...sources, ...readAtStartup].map(async ({ kind, name }) => {
      const object = await kube
        .get<KubeObject>(sourcePath(kind, namespace, name), { metadataOnly: true })
        .catch(nullIfApiRefused);
      return object === null ? [] : [[`${kind}/${name}`, object.metadata.resourceVersion] as const];
    }),
  );
  return new Map(found.flat());
}

/**
 * Whether a source was written after the status, as happens while the operator is down or off. The
 * write may have changed only an annotation. False if the sources cannot be read.
 */
export async function hasUnseenWrite(
  kube: Cluster['kube'],
  { metadata, status }: ReloadPolicy,
): Promise<boolean> {
  const checks = (status?.observedSources ?? []).map(async ({ kind, name, resourceVersion }) => {
    const object = await kube
      .get<KubeObject>(sourcePath(kind, metadata.namespace, name), { metadataOnly: true })
      .catch(() => null);
    return object !== null && object.metadata.resourceVersion !== resourceVersion;
  });
  return (await Promise.all(checks)).includes(true);
}

function nullIfApiRefused(error: unknown): null {
  if (error instanceof KubeError && error.kind === 'refusal') return null;
  throw error;
}
