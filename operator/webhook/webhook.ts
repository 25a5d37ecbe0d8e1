/**
 * The admission webhook's decision about a new pod. It can make two changes:
 * - Inject: add a sidecar for each policy that reloads the pod.
 * - Pin: point the pod at immutable copies of its ConfigMaps and Secrets, for a policy that
 *   replaces pods. A later edit then cannot reach the pod, and the operator rolls the edit out by
 *   replacing pods in waves.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { findPodFault } from '../../lib/inject/check-pod.ts';
import {
  alwaysReplacesPods,
  hasChosenHandle,
  identify,
  isGenerated,
  isRecreatedByController,
  policiesSelecting,
  replacingPolicy,
} from '../../lib/inject/claim.ts';
import { SHARED_PROCESSES } from '../../lib/inject/identity.ts';
import {
  hasInjectedSidecar,
  hasSidecarOf,
  type Injection,
  listBootstrapMounts,
} from '../../lib/inject/inject.ts';
import { REVISION_ANNOTATION } from '../../lib/inject/pin.ts';
import type { Log } from '../../lib/process/process.ts';
import { cut } from '../../lib/text/cut.ts';
import { escaped, firstLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import {
  INJECT_LABEL,
  LEFT_OUT_ANNOTATION,
  MAX_NAME_LENGTH,
  UNPINNABLE_ANNOTATION,
} from '../../lib/workloads/pod-marks.ts';
import { isSpecTooLarge, TOO_LARGE_MESSAGE } from '../../lib/workloads/pod-size.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import {
  buildResponse,
  buildRetryResponse,
  type PodReview,
  parseReview,
  patchOf,
  type ReviewReply,
} from './admission-review.ts';
import {
  findStart,
  listUnwatchedSecrets,
  withBootstrapSecrets,
  withLiveStart,
  withoutRestoredPins,
} from './apply-reads.ts';
import type { AwaitsAutoscaler } from './await-autoscaler.ts';
import { pinCronJobPod } from './cron-jobs.ts';
import type { BeginDeferral } from './defer-pods.ts';
import type { FindPolicies } from './find-policies.ts';
import type { NoticeFixes } from './fixed-edits.ts';
import type { Pinning, PinRequest, ReviewTiming } from './pinning.ts';
import type { RefusalGuard } from './refused-pods.ts';
import type { AskFailing } from './slots/ask-slot.ts';

export type ReviewOptions = {
  readonly inject: (
    pod: PodManifest,
    policies: readonly ReloadPolicy[],
    namespace: string,
  ) => readonly Injection[];
  readonly awaitsAutoscaler?: AwaitsAutoscaler;
  readonly policiesFor: FindPolicies;
  readonly noticeFixes?: NoticeFixes;
  /** Pins a pod for a policy that replaces its pods. */
  readonly pin: (request: PinRequest) => Promise<Pinning>;
  readonly askFailing?: AskFailing;
  readonly beginDeferral?: BeginDeferral;
  readonly guardRefusals?: RefusalGuard;
  readonly onAnswer: (result: ReviewResult, tookMs: number) => void;
  readonly log: Log;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
};

/**
 * The label of a review in logs and metrics.
 * - `pinned`: the pod now refers to the objects of one revision.
 * - `unchanged`: the pod already has all that it needs.
 * - `none`: no policy applies to the pod.
 * - `deferred`: the pod's policy or autoscaler is not ready, so the pod has to be sent again.
 * - `malformed`: the request is not a review of a new pod.
 * - `failed`: the webhook threw an error.
 */
export type ReviewResult =
  | 'injected'
  | 'pinned'
  | 'unchanged'
  | 'refused'
  | 'none'
  | 'deferred'
  | 'malformed'
  | 'failed';

/**
 * The chart gives the first review of a pod 3 s, and a repeated one 1 s. The rest is for the
 * network.
 */
export const REVIEW_MS = { first: 2_800, repeated: 800 };

/** A review starts again after this pause, if it has at least MIN_REVIEW_MS left. */
const WATCH_LAG_MS = 100;
const MIN_REVIEW_MS = 500;

const LEFT_AS_IT_IS = 'fleet-reload leaves this pod as it is';

/**
 * Returns the handler for the body of an AdmissionReview. The answer has a patch for the pod, or
 * the reason why the pod stays as it is. `isRepeat`: the API server has asked about this pod
 * before. That call may have failed, or another webhook may have changed the pod since.
 */
export function createWebhook(
  options: ReviewOptions,
): (body: string, isHurried?: boolean, isRepeat?: boolean) => Promise<ReviewReply> {
  const { log, onAnswer, now } = options;
  return async (body, isHurried = false, isRepeat = false) => {
    const startedAt = now();
    const deadline = startedAt + (isRepeat ? REVIEW_MS.repeated : REVIEW_MS.first);
    const timing = {
      isHurried: isHurried || isRepeat,
      isRepeat,
      timeLeftMs: () => deadline - now(),
    };
    const { answer, result, fields, isUnchanged } = await reviewBody(body, timing, options);
    // The first review has counted the pod.
    if (isRepeat && isUnchanged) return answer;
    const tookMs = now() - startedAt;
    onAnswer(result, tookMs);
    const level = logLevelOf(result);
    log[level]({ result, ...fields, tookMs: Math.round(tookMs * 10) / 10 }, 'pod reviewed');
    return answer;
  };
}

function logLevelOf(result: ReviewResult): 'error' | 'warn' | 'info' {
  if (result === 'failed') return 'error';
  return result === 'refused' || result === 'malformed' ? 'warn' : 'info';
}

type ReviewOutcome = {
  readonly answer: ReviewReply;
  readonly result: ReviewResult;
  readonly fields: object;
  readonly isUnchanged?: boolean;
};

async function reviewBody(
  body: string,
  timing: ReviewTiming,
  options: ReviewOptions,
): Promise<ReviewOutcome> {
  const review = parseReview(body);
  if (review instanceof Problem)
    return {
      answer: { status: 400, body: review.message },
      result: 'malformed',
      fields: { message: review.message },
    };
  const { namespace, dryRun } = review;
  const podFields = { namespace, pod: nameOf(review), ...(dryRun && { dryRun }) };
  try {
    const outcome = await reviewOrDefer(review, timing, options);
    return { ...outcome, fields: { ...podFields, ...outcome.fields } };
  } catch (err) {
    return {
      answer: { status: 500, body: 'injection failed' },
      result: 'failed',
      fields: { ...podFields, err },
    };
  }
}

async function reviewOrDefer(
  review: PodReview,
  timing: ReviewTiming,
  options: ReviewOptions,
): Promise<ReviewOutcome> {
  const { namespace, pod, dryRun } = review;
  if (isSpecTooLarge(pod['spec'])) return answerUnread(review, timing, TOO_LARGE_MESSAGE);
  const fault = findPodFault(pod as PodManifest);
  if (fault !== null) return answerUnread(review, timing, `the pod is not valid: ${fault}`);
  const deferral = dryRun ? null : options.beginDeferral?.(namespace, pod as PodManifest);
  const outcome = await reviewPod(review, timing, options).finally(deferral?.end);
  const isDeferred = outcome.result === 'none' && (await deferral?.isDue(timing.timeLeftMs()));
  if (!isDeferred) return outcome;
  return answerDeferred(review, 'the policy of this new workload is not ready yet', outcome.fields);
}

function answerDeferred(
  review: PodReview,
  message: string,
  fields: object = { message },
): ReviewOutcome {
  const body = buildRetryResponse(review, message);
  return { answer: { status: 200, body }, result: 'deferred', fields };
}

async function reviewPod(
  review: PodReview,
  timing: ReviewTiming,
  options: ReviewOptions,
): Promise<ReviewOutcome> {
  const { inject, policiesFor, noticeFixes } = options;
  const newPod = review.pod as PodManifest;
  const found = await policiesFor(review.namespace, newPod, timing.isHurried);
  const policies = (await noticeFixes?.(found, newPod, timing)) ?? found;
  const cronJobPod = pinCronJobPod(newPod, policies, Date.now());
  if (cronJobPod !== null) return answerCronJob(review, cronJobPod);

  const withLeader = await withoutLeaderless(policies, newPod, options);
  const wanted = inject(newPod, withLeader, review.namespace);
  if (await mustAwaitAutoscaler(review, wanted, timing, options))
    return answerDeferred(review, 'this new workload may still get an autoscaler');
  const guard = review.dryRun ? undefined : options.guardRefusals;
  const injections = (await guard?.(wanted, policies)) ?? wanted;
  const withSidecars = injections.findLast((it) => it.kind === 'injected')?.pod ?? newPod;
  // One policy may pin the pod, while others give it sidecars.
  const pinningPolicy = findPinningPolicy(newPod, withSidecars, policies);
  const pinning =
    pinningPolicy &&
    (await pinOrAskSuccessor(
      { policy: pinningPolicy, pod: withSidecars, dryRun: review.dryRun, ...timing },
      options,
    ));
  if (pinning?.kind === 'none' && pinning.isOutdated && timing.timeLeftMs() > MIN_REVIEW_MS) {
    await sleep(WATCH_LAG_MS);
    return await reviewPod(review, timing, options);
  }

  const results = listResults(pinningPolicy, pinning, injections);
  // The first review may have known a policy that the watch does not show yet.
  if (timing.isRepeat && results.length === 0)
    return answerWithoutPolicy(review, newPod, injections);

  const isPinned = pinning?.kind === 'pinned';
  const changed = isPinned ? pinning.pod : withSidecars;
  const admitted = await applyReads(changed, policies, { ...timing, isPinned }, options);
  if (results.length === 0) return answerWithoutPolicy(review, admitted, injections);
  const pod = annotateRefusals(admitted, results.filter(isRefusal), policies);
  return answerWithResults(review, pod, results, pinning);
}

function listResults(
  pinningPolicy: ReloadPolicy | null,
  pinning: Pinning | null,
  injections: readonly Injection[],
): readonly PolicyResult[] {
  const pinResults =
    pinningPolicy && pinning ? [toResult(pinningPolicy.metadata.name, pinning, 'pin')] : [];
  const sidecarResults = injections.flatMap((it) =>
    it.kind === 'none' ? [] : toResult(it.policy, it, 'sidecar'),
  );
  return [...pinResults, ...sidecarResults];
}

/** Writes what the pod reads beside its new pins: see apply-reads.ts. */
async function applyReads(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  { isRepeat, isPinned }: ReviewTiming & { readonly isPinned: boolean },
  { askFailing }: ReviewOptions,
): Promise<PodManifest> {
  const selecting = policiesSelecting(identify(pod.metadata), policies);
  const told = withLiveStart(
    pod,
    selecting.find((it) => hasChosenHandle(it) && !alwaysReplacesPods(it)),
  );
  if (isPinned) return told;
  const mayMissRotation = (it: ReloadPolicy) =>
    !hasChosenHandle(it) && !alwaysReplacesPods(it) && listUnwatchedSecrets(it).length > 0;
  const needsLeader = listBootstrapMounts(pod).length > 0 && selecting.some(mayMissRotation);
  const isLeaderAway = needsLeader && (await askFailing?.()) === 'away';
  const unpinned = isRepeat ? told : withoutRestoredPins(told, policies);
  return withBootstrapSecrets(unpinned, { policies, selecting, isLeaderAway });
}

async function mustAwaitAutoscaler(
  { namespace, dryRun }: PodReview,
  injections: readonly Injection[],
  { isRepeat }: ReviewTiming,
  { awaitsAutoscaler }: ReviewOptions,
): Promise<boolean> {
  const pod = injections.findLast((it) => it.kind === 'injected')?.pod;
  // A repeated review has too little time, and the pod may have its sidecar already.
  if (pod === undefined || dryRun || isRepeat) return false;
  return (await awaitsAutoscaler?.(namespace, pod)) ?? false;
}

/**
 * Without a leader, the sidecar of a written policy would start a new template on the old config.
 * So such a pod gets no sidecar, and reads the sources directly.
 */
async function withoutLeaderless(
  policies: readonly ReloadPolicy[],
  pod: PodManifest,
  { askFailing }: ReviewOptions,
): Promise<readonly ReloadPolicy[]> {
  const needsLeader = (policy: ReloadPolicy) =>
    !alwaysReplacesPods(policy) && !hasChosenHandle(policy) && findStart(policy, pod) === 'live';
  const selecting = policiesSelecting(identify(pod.metadata), policies);
  const affected = selecting.filter(needsLeader);
  const isAway = affected.length > 0 && (await askFailing?.()) === 'away';
  return isAway ? policies.filter((it) => !affected.includes(it)) : policies;
}

/** Allows the pod, with a patch that changes it to `pod`. */
function allow(review: PodReview, pod: object, warning: string | null = null) {
  const patch = pod === review.pod ? [] : patchOf(review.pod, pod);
  const answer: ReviewReply = { status: 200, body: buildResponse(review, patch, warning) };
  return { answer, isUnchanged: patch.length === 0 };
}

function answerWithoutPolicy(
  review: PodReview,
  pod: PodManifest,
  injections: readonly Injection[],
): ReviewOutcome {
  const messages = injections.flatMap((it) => (it.kind === 'none' ? escaped(it.message) : []));
  const fields = messages.length > 0 ? { message: messages.join('; ') } : {};
  return { ...allow(review, pod), result: 'none', fields };
}

/** `pod` is the pod as it is admitted. */
function answerWithResults(
  review: PodReview,
  pod: PodManifest,
  results: readonly PolicyResult[],
  pinning: Pinning | null,
): ReviewOutcome {
  const allowed = allow(review, pod, warningFor(results, review.pod as PodManifest, pod));
  const message = joinMessages(results);
  const revision = pod.metadata?.annotations?.[REVISION_ANNOTATION];
  return {
    ...allowed,
    result: overallResult(results, allowed.isUnchanged),
    fields: {
      policy: results.map(({ policy }) => policy).join(', '),
      ...(pinning?.kind === 'pinned' && { revision }),
      ...(message !== '' && { message }),
    },
  };
}

function overallResult(results: readonly PolicyResult[], isUnchanged: boolean): ReviewResult {
  if (results.some(isRefusal)) return 'refused';
  const firstSuccess = results.find(isSuccess);
  if (firstSuccess === undefined) return 'none';
  return isUnchanged ? 'unchanged' : firstSuccess.result;
}

/**
 * Leaves a pod that is too large or not valid unchanged. It needs no annotation: the operator
 * applies the same size limit, and a pod that is not valid never starts.
 */
function answerUnread(
  review: PodReview,
  { isRepeat }: ReviewTiming,
  message: string,
): ReviewOutcome {
  // An earlier review has given the warning, or has protected the pod while it was smaller.
  const warning = isRepeat ? null : `${LEFT_AS_IT_IS}: ${message}`;
  return { ...allow(review, review.pod, warning), result: 'refused', fields: { message } };
}

function answerCronJob(review: PodReview, pod: PodManifest): ReviewOutcome {
  const message = 'an edit was refused, so this CronJob starts on the last good content';
  return { ...allow(review, pod), result: 'pinned', fields: { message } };
}

/**
 * A recreated workload's first pod may still match the generated policy of the deleted workload. If
 * that policy gives no pin, this tries the policy that has replaced it.
 */
async function pinOrAskSuccessor(
  request: PinRequest,
  { pin, policiesFor }: ReviewOptions,
): Promise<Pinning> {
  const { policy, pod, isHurried } = request;
  const pinning = await pin(request);
  if (pinning.kind !== 'none' || !isGenerated(policy)) return pinning;
  const policies = await policiesFor(policy.metadata.namespace, pod, isHurried);
  const successor = findPinningPolicy(pod, pod, policies);
  if (successor === null || successor.metadata.uid === policy.metadata.uid) return pinning;
  return await pin({ ...request, policy: successor });
}

function findPinningPolicy(
  newPod: PodManifest,
  withSidecars: PodManifest,
  policies: readonly ReloadPolicy[],
): ReloadPolicy | null {
  if (newPod.metadata?.labels?.[INJECT_LABEL] === 'false') return null;
  const policy = replacingPolicy(identify(newPod.metadata), policies);
  if (!policy) return null;
  // Only a pod that a controller recreates may be pinned. Any other pod would keep its revision
  // forever.
  if (!isRecreatedByController(newPod.metadata, policy)) return null;
  // With `handle.restartOn` a pod needs both. Without its sidecar it could not reload, so it gets
  // no pin either.
  return alwaysReplacesPods(policy) || hasSidecarOf(policy, withSidecars) ? policy : null;
}

/** What one policy wanted to give the pod, and what came of it. */
type PolicyResult = ReturnType<typeof toResult>;

function toResult(policy: string, outcome: Pinning | Injection, gives: 'pin' | 'sidecar') {
  const message =
    'message' in outcome ? cut(escaped(outcome.message), MAX_REASON_LENGTH) : undefined;
  return { policy, gives, result: outcome.kind, message };
}

function isRefusal({ result }: PolicyResult): boolean {
  return result === 'refused';
}

function isSuccess({ result }: PolicyResult): boolean {
  return result === 'pinned' || result === 'injected';
}

function joinMessages(results: readonly PolicyResult[]): string {
  return results.flatMap(({ message }) => message ?? []).join('; ');
}

/** Warns if a policy had to leave the pod out, or if its containers now share their processes. */
function warningFor(
  results: readonly PolicyResult[],
  originalPod: PodManifest,
  pod: PodManifest,
): string | null {
  const refusals = results.filter(isRefusal);
  if (!results.some(isSuccess))
    return refusals.length > 0 ? `${LEFT_AS_IT_IS}: ${joinMessages(results)}` : null;
  const enablesSharedProcesses =
    originalPod.spec.shareProcessNamespace !== true && pod.spec.shareProcessNamespace === true;
  const warnings = refusals.map(
    ({ policy, message }) => `fleet-reload leaves policy ${policy} out of this pod: ${message}`,
  );
  if (enablesSharedProcesses) warnings.push(SHARED_PROCESSES);
  return warnings.join('; ') || null;
}

/**
 * Writes the reasons for refusals to annotations of the pod. The operator copies them to the status
 * of each policy. Two reviews of a pod may disagree. If either gave it the sidecar, the pod is not
 * left out.
 */
function annotateRefusals(
  pod: PodManifest,
  refusals: readonly PolicyResult[],
  policies: readonly ReloadPolicy[],
): PodManifest {
  const { [LEFT_OUT_ANNOTATION]: earlier, ...others } = pod.metadata?.annotations ?? {};
  if (refusals.length === 0 && earlier === undefined) return pod;
  const lacksSidecar = ({ policy }: PolicyResult) =>
    !policies.some((it) => it.metadata.name === policy && hasInjectedSidecar(it, pod));
  const unpinnable = refusals.find(({ gives }) => gives === 'pin')?.message;
  const leftOut = refusals
    .filter((it) => it.gives === 'sidecar' && lacksSidecar(it))
    .map(({ policy, message }) => `${policy}: ${message}`)
    .join('\n');
  const annotations = {
    ...others,
    ...(unpinnable !== undefined && { [UNPINNABLE_ANNOTATION]: unpinnable }),
    ...(leftOut !== '' && { [LEFT_OUT_ANNOTATION]: leftOut }),
  };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

/** A reason may quote parts of the pod, which can be long. */
const MAX_REASON_LENGTH = 1024;

/**
 * The pod's name for the log, or `web-7d9c5b-…` if it has only a generateName. The API server has
 * not validated either yet.
 */
function nameOf({ pod }: PodReview): string {
  const { name, generateName } = (pod['metadata'] ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof name === 'string' && name !== '') return firstLine(name, MAX_NAME_LENGTH);
  return typeof generateName === 'string'
    ? `${firstLine(generateName, MAX_NAME_LENGTH)}…`
    : 'without a name';
}
