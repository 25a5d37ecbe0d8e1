/**
 * Decides which Kubernetes Events a policy gets, by comparing its progress before and after a
 * reconcile. In a progress, `actions` lists the acknowledged actions of people, and `verb` is the
 * action: pause, abort, approve or promote.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { withoutHash } from '../../crds/source.ts';
import type { KubeObject } from '../../lib/kube/client.ts';
import { DELIVERY_REASONS, sayHowToUndoLive } from '../../lib/model/delivery.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import { codeOf, sayReasons } from '../../lib/model/reasons.ts';
import type { Acknowledged, Millis, Plan, Progress } from '../../lib/model/situation.ts';
import { sayAction, sayStart } from '../../lib/model/words.ts';
import { nameRollout } from '../../lib/policy/prose.ts';
import { sourcePath } from '../../lib/sources/source-kinds.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { type Event, emitEvent } from '../../lib/workloads/kube-events.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { WORKLOADS } from '../../lib/workloads/workloads.ts';
import type { Observed } from '../observe/observe.ts';
import { isTargetPod, whyWithoutSidecar } from '../observe/pods/selected-pods.ts';
import { sayRequest } from '../observe/policies/actions-and-requests.ts';
import { editedSources } from '../observe/sources/edits.ts';
import type { ReportContext } from './report-context.ts';

/** A selector may match any number of workloads. */
const MAX_WARNED_WORKLOADS = 10;

/** `subject` begins a message: `rollout 3 (ConfigMap web-config, default.conf)`. */
type NamedProgress = Progress & { readonly subject: string };

/**
 * The most important change of one reconcile, as a list of at most one Event. A normal rollout has
 * an Event for its start, one for each wave, and one for its end. `answer` is the planner's answer
 * to a Retry or Undo, in which `reload` names the ReloadRequest. `changedBy` is the editor of the
 * candidate's sources, and `summary` says what the rollout changes.
 */
export function transitionsOf(
  before: Progress | null,
  progress: Progress,
  answer: Plan['answer'] = null,
  changedBy: string | null = null,
  summary?: string,
): readonly Event[] {
  const after = { ...progress, subject: nameRollout(progress.rollout, summary) };
  const last = before ?? INITIAL_PROGRESS;
  const event =
    rolloutEvent(last, after, changedBy) ??
    actionEvent(last, after, answer) ??
    failedEvent(last, after) ??
    holdEvent(last, after);
  return event === null ? [] : [event];
}

type EventContext = Pick<ReportContext, 'kube' | 'now' | 'lead'>;

/** Writes an Event. Its reporter names the leadership. */
export async function emitOn(
  object: Parameters<typeof emitEvent>[1],
  event: Event,
  { kube, now, lead }: EventContext,
): Promise<void> {
  await emitEvent(kube, object, event, now(), `epoch-${lead.transitions()}`);
}

/**
 * Repeats the start of a rollout, and its failure, on each edited source. The editor of a ConfigMap
 * may not know that it has a policy.
 */
export async function emitOnEditedSources(
  { policy, reading }: Observed,
  rollout: number,
  event: Event,
  context: EventContext,
): Promise<void> {
  const isStart = event.reason === 'RolloutStarted';
  if (reading.kind !== 'present' || !(isStart || event.type === 'Warning')) return;
  const { namespace, name: policyName } = policy.metadata;
  const subject = isStart ? `Reload ${policyName}-${rollout}` : `ReloadPolicy ${policyName}`;
  const message = `${subject}: ${event.message}`;
  for (const { kind, name: sourceName } of editedSources(policy, reading)) {
    const name =
      reading.observed.find((it) => it.kind === kind && withoutHash(it.name) === sourceName)
        ?.name ?? sourceName;
    // `kubectl describe` finds Events by the object's uid.
    const path = sourcePath(kind, namespace, name);
    const source = await context.kube.get<KubeObject>(path, { metadataOnly: true });
    if (source === null) continue;
    const metadata = { namespace, name, uid: source.metadata.uid };
    await emitOn({ apiVersion: 'v1', kind, metadata }, { ...event, message }, context);
  }
}

/**
 * Repeats a warning on the workloads. After a refusal, Helm and kubectl only say that they are not
 * updated.
 */
export async function emitOnWorkloads(
  { policy, situation, workloadOf }: Observed,
  event: Event,
  context: EventContext,
): Promise<void> {
  if (event.type !== 'Warning') return;
  const { namespace, name: policyName } = policy.metadata;
  const message = `ReloadPolicy ${policyName}: ${event.message}`;
  const workloads = situation.workloads.flatMap(({ name }) => workloadOf(name) ?? []);
  for (const { owner, uid } of workloads.slice(0, MAX_WARNED_WORKLOADS)) {
    const { kind, name } = owner;
    const apiVersion = WORKLOADS.find((it) => it.kind === kind)?.apiVersion;
    if (apiVersion === undefined || uid === undefined) continue;
    const involved = { apiVersion, kind, metadata: { namespace, name, uid } };
    await emitOn(involved, { ...event, message }, context);
  }
}

/** The actions that this reconcile acknowledged. */
export function newlyAcknowledged(
  before: Progress | null,
  after: Progress,
): readonly Acknowledged[] {
  const known = before?.rollout === after.rollout ? before.actions : [];
  return after.actions.filter(
    ({ verb, at }) => !known.some((it) => it.verb === verb && it.at === at),
  );
}

/** The Event for a rollout that started, opened a wave, or ended. */
function rolloutEvent(
  before: Progress,
  after: NamedProgress,
  changedBy: string | null,
): Event | null {
  const { rollout, subject, candidate, outcome } = after;
  if (rollout > before.rollout && candidate !== null)
    return normal('RolloutStarted', describeStart(before, after, changedBy));
  if (candidate !== null && after.waves.length > before.waves.length)
    return normal('WaveOpened', `${subject}: wave ${after.wave + 1} opened for ${candidate}`);
  const wasInProgress = rollout > 0 && rollout === before.rollout && before.outcome === null;
  return wasInProgress && outcome !== null ? outcomeEvent(after, outcome) : null;
}

/** For example: `rollout 7: r2 is new (stable is r1); edited by helm`. */
function describeStart(before: Progress, after: NamedProgress, changedBy: string | null): string {
  const changesContent = after.candidate !== after.stable;
  const superseded =
    before.candidate === after.candidate ? `rollout ${before.rollout}` : before.candidate;
  let message = `${after.subject}: ${describeCause(after)}`;
  if (before.candidate !== null) message += `, and supersedes ${superseded}`;
  if (changesContent && changedBy !== null) message += `; edited by ${oneLine(changedBy)}`;
  if (after.phase === 'Paused') message += `; ${sayReasons(after.reasons)}`;
  return message;
}

function describeCause({ startedBy, candidate, stable }: Progress): string {
  if (candidate === stable) return `${sayStart(startedBy)}: the revision stays ${stable}`;
  const isEdit = startedBy === null || startedBy.kind === 'Edit';
  const change = isEdit ? `${candidate} is new` : `${sayStart(startedBy)}: it goes to ${candidate}`;
  return `${change} (stable is ${stable ?? 'none'})`;
}

/**
 * The Event for a person's action or request. A pause gets its Event only when the rollout is
 * paused.
 */
function actionEvent(before: Progress, after: NamedProgress, answer: Plan['answer']): Event | null {
  if (answer !== null && answer.refused !== null)
    return warning('RequestRefused', `${sayRequest(answer.reload)} is refused: ${answer.refused}`);
  const [acknowledged] = newlyAcknowledged(before, after);
  if (acknowledged !== undefined) return acknowledgedEvent(after, acknowledged);
  // An action that a person has removed again. A removed pause is left out: `holdEvent` reports it
  // as Resumed.
  const removed =
    before.rollout === after.rollout
      ? before.actions.find(
          ({ verb }) => verb !== 'pause' && !after.actions.some((it) => it.verb === verb),
        )
      : undefined;
  if (removed?.refused === null)
    return normal(
      'TakenBack',
      `${after.subject}: ${sayAction(actionName(removed), removed)} is taken back`,
    );
  if (answer === null || before.lastAnswer?.reload === answer.reload) return null;
  return normal(
    'RequestTaken',
    `${sayRequest(answer.reload)} was accepted: ${describeRequestEffect(before, after)}`,
  );
}

function acknowledgedEvent(
  { subject, phase }: NamedProgress,
  acknowledged: Acknowledged,
): Event | null {
  const { verb, wave, refused } = acknowledged;
  const say = (action: string) => `${subject}: ${sayAction(action, acknowledged)}`;
  if (refused !== null)
    return warning('ActionRefused', `${say(actionName(acknowledged))} is refused: ${refused}`);
  switch (verb) {
    case 'abort':
      return warning('Aborted', say('aborted'));
    case 'approve':
      return normal('Approved', say(`wave ${wave} approved`));
    case 'promote':
      return normal('Promoted', say(wave === null ? 'promoted fully' : `promoted to wave ${wave}`));
    case 'pause':
      return phase !== 'Progressing' ? normal('Paused', say('paused')) : null;
  }
}

function actionName({ verb, wave }: Acknowledged): string {
  return wave === null ? verb : `${verb} wave ${wave}`;
}

/** The effect of an accepted request, in words. */
function describeRequestEffect(before: Progress, after: Progress): string {
  const lifted = before.quarantined.filter(
    ({ revision }) => !after.quarantined.some((it) => it.revision === revision),
  );
  return lifted.length > 0
    ? `${lifted.map(({ revision }) => revision).join(', ')} may be rolled out again`
    : sayReasons(after.reasons);
}

/**
 * The Event for a failure, for a candidate that was dropped, or for the policy's first stable
 * revision.
 */
function failedEvent(before: Progress, after: NamedProgress): Event | null {
  const { subject, candidate, stable, reasons, quarantined, failed } = after;
  const message = sayReasons(reasons);
  const known = before.quarantined;
  const newlyQuarantined = quarantined.findLast(
    ({ revision, at }) => !known.some((it) => it.revision === revision && it.at === at),
  );
  if (newlyQuarantined !== undefined) {
    const refused =
      newlyQuarantined.revision === stable ? 'the new pod template' : newlyQuarantined.revision;
    return warning(
      newlyQuarantined.reason,
      `${subject}: ${refused} will not reach any more pods: ${message}`,
    );
  }
  if (failed !== null && before.failed === null)
    return warning(failed.reason, `${subject}: ${message}`);
  // A failure that waits for a second try, or a failure during the rollback: neither is recorded in
  // `failed`.
  if (candidate !== null && after.phase === 'Degraded' && before.phase !== 'Degraded')
    return warning(codeOf(reasons), `${subject}: ${message}`);
  if (before.candidate !== null && candidate === null)
    return normal('CalledBack', `${subject}: ${message}`);
  const isFirstStable = stable !== null && before.stable === null;
  // Most policies begin with the content that their pods already run. That is no news.
  const isNews = !reasons.some(({ reason }) => reason === 'Adopted');
  return isFirstStable && isNews ? normal('Adopted', message) : null;
}

/** The Event for a hold that began or ended, such as an approval, a window or a freeze. */
function holdEvent(before: Progress, after: NamedProgress): Event | null {
  const [wasHeld, isHeld] = [before.phase === 'Paused', after.phase === 'Paused'];
  if (wasHeld === isHeld) return null;
  const prefix = after.candidate === null ? '' : `${after.subject}: `;
  return normal(
    isHeld ? codeOf(after.reasons) : 'Resumed',
    `${prefix}${sayReasons(after.reasons)}`,
  );
}

function outcomeEvent(
  { subject, stable, reasons }: NamedProgress,
  outcome: NonNullable<Progress['outcome']>,
): Event {
  const message = sayReasons(reasons);
  switch (outcome) {
    case 'Succeeded':
      return normal('RolloutSucceeded', `${subject}: ${message}`);
    case 'RolledBack':
      return warning(
        'RolledBack',
        `${subject}: all updated pods are back on ${stable}: ${message}`,
      );
    case 'RollbackFailed':
      return warning('RollbackFailed', `${subject}: ${message}`);
    case 'Aborted':
      return warning('RolloutAborted', `${subject} is over: ${message}`);
    case 'Superseded':
      return normal('Superseded', `${subject}: ${message}`);
  }
}

function normal(reason: string, message: string): Event {
  return { type: 'Normal', reason, message };
}

function warning(reason: string, message: string): Event {
  return { type: 'Warning', reason, message };
}

/** The API server keeps an Event for this long. */
const EVENT_TTL_MS: Millis = 3_600_000;
/**
 * The limit for one policy in that time. Reasons quote names that users choose, so there can be any
 * number of them.
 */
const MAX_EVENTS = 10;

/**
 * Emits one Event on the policy for each reason why pods have no sidecar. The webhook wrote the
 * reason on the pod. An Event for each pod would be too many, because a ReplicaSet creates pods
 * again and again.
 */
export async function emitLeftOut(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  context: ReportContext,
): Promise<void> {
  const { now, cache } = context;
  const { uid } = policy.metadata;
  const emitted = new Map(
    [...(cache.leftOutEvents.get(uid) ?? [])].filter(([, at]) => now() < at + EVENT_TTL_MS),
  );
  for (const pod of pods.filter(({ leftOut }) => leftOut !== undefined)) {
    const reason = isTargetPod(pod) ? whyWithoutSidecar(policy, pod) : null;
    if (reason === null || emitted.has(reason) || emitted.size >= MAX_EVENTS) continue;
    const message = `pod ${pod.name} runs without the sidecar: ${reason}`;
    await emitOn(policy, warning('InjectionRefused', message), context);
    emitted.set(reason, now());
    cache.leftOutEvents.set(uid, emitted);
  }
}

/** The warnings that follow from a change of the policy's status. */
export function statusEvents(
  before: ReloadPolicyStatus,
  after: ReloadPolicyStatus,
): readonly Event[] {
  return [
    ...alarmEvents(before, after),
    ...madeLiveEvents(before, after),
    ...mistakeEvents(before, after),
    ...skippedStageEvents(before, after),
  ];
}

/**
 * The Event for pods that have begun to fail outside of a rollout, or for a renewal that has begun
 * to wait for approval.
 */
function alarmEvents(before: ReloadPolicyStatus, after: ReloadPolicyStatus): Event[] {
  const { reasons, message = '' } = after;
  const reason = reasons?.[0]?.reason;
  const isAlarming = reason === 'PodsFailing' || reason === 'RenewalUnapproved';
  return isAlarming && before.reasons?.[0]?.reason !== reason ? [warning(reason, message)] : [];
}

/** Warns once of each source that loses its protection because it keeps changing. */
function madeLiveEvents(before: ReloadPolicyStatus, after: ReloadPolicyStatus): Event[] {
  const listMadeLive = ({ deliveries = [] }: ReloadPolicyStatus) =>
    deliveries.flatMap(({ kind, name, reason }) =>
      reason === 'KeepsChanging' ? `${kind}/${name}` : [],
    );
  return listMadeLive(after)
    .filter((source) => !listMadeLive(before).includes(source))
    .map((source) =>
      warning(
        'ReadsLive',
        `${source} is now read live, because ${DELIVERY_REASONS.KeepsChanging}; ${sayHowToUndoLive(source)}`,
      ),
    );
}

/** The Event for a new mistake in the annotations of a protected workload. */
function mistakeEvents(before: ReloadPolicyStatus, after: ReloadPolicyStatus): Event[] {
  const findMistake = ({ conditions }: ReloadPolicyStatus) =>
    conditions?.find(({ reason }) => reason === 'InvalidDelivery');
  const mistake = findMistake(after);
  return mistake && !findMistake(before) ? [warning(mistake.reason, mistake.message)] : [];
}

/** Warns of a rollout that has begun without an earlier stage of its fleet. */
function skippedStageEvents(before: ReloadPolicyStatus, after: ReloadPolicyStatus): Event[] {
  const stage = after.memory?.fleet?.skippedStage ?? null;
  if (stage === null || before.rollout === after.rollout) return [];
  const message = `rollout ${after.rollout} started without stage ${stage} of the fleet, which did not receive the change within fleet.maxWait`;
  return [warning('StageSkipped', message)];
}
