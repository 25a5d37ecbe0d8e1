/**
 * The commands that steer rollouts. `freeze` and `unfreeze` annotate a Namespace. The others create
 * a ReloadRequest.
 */

import { InvalidArgumentError, Option } from 'commander';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { WAVES_MAX } from '../../crds/rollout.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { progressOf, rememberedIn } from '../../lib/policy/policy-status.ts';
import { chooseUndoTarget } from '../../lib/policy/undo-target.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { causeOf } from '../../operator/plan/state/index.ts';
import { previewAction, sayKeptSecrets } from '../actions/preview.ts';
import {
  describeHoldsAfterResume,
  describeRemainingHolds,
  isRolloutPaused,
  requestAction,
  requestRevision,
  retryableRevisions,
} from '../actions/request.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  expandRevision,
  getPolicy,
  listPolicies,
  listReloads,
  readRevisions,
  resolvePolicy,
  rolloutsOf,
} from '../cluster/objects.ts';
import { annotateFreeze, requireNamespace } from '../cluster/operators.ts';
import { estimateRollout } from '../show/estimate.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { clusterCommand, multiClusterCommand } from './command.ts';
import { orSharedChange, YES } from './shared-change.ts';

/** The reason is shown next to the action in the Reload, in Events and in the policy's status. */
const REASON = new Option(
  '--reason <text>',
  'your reason, as free text; it is saved for other users to read',
).argParser(parseReason);

type WithReason = { readonly reason?: string };

/**
 * The reason on one line, as the operator acknowledges it. The result is empty if no reason was
 * given.
 */
function reasonField({ reason }: WithReason): WithReason {
  return reason ? { reason: oneLine(reason) } : {};
}

function parseReason(text: string): string {
  // An empty text is usually an unset variable of a script.
  if (text !== '' && oneLine(text) === '')
    throw new InvalidArgumentError('The reason has only spaces.');
  return text;
}

/** Adds the holds that remain. An approval or a promotion has no effect until they end. */
function withHolds(successText: string, holds: string | null): string {
  return holds === null ? successText : `${successText}, and is still held: ${holds}`;
}

function parseWave(text: string): number {
  const wave = /^[0-9]{1,2}$/.test(text) ? Number(text) : 0;
  if (wave < 1 || wave > WAVES_MAX) throw new InvalidArgumentError(`Waves are 1 to ${WAVES_MAX}.`);
  return wave;
}

function nextWave({ status }: ReloadPolicy): number {
  return (status?.wave ?? 0) + 1;
}

export const approve = clusterCommand<WithReason & { readonly wave?: number }>(
  {
    usage: 'approve <name>',
    summary: 'Approve the next wave',
    description: 'approve a wave that is waiting for approval',
    example: "kubectl reload approve web --reason 'the canary looks good'",
    options: [
      new Option('--wave <number>', 'the wave; defaults to the next one').argParser(parseWave),
      REASON,
      YES,
    ],
  },
  orSharedChange('approve', async ({ cluster, args: [name = ''], options }) => {
    const policy = await getPolicy(cluster, name);
    const wave = options.wave ?? nextWave(policy);
    const fields = { wave, ...reasonField(options) };
    const successText = withHolds(`may open wave ${wave}`, describeRemainingHolds(policy));
    return await requestAction(cluster, policy, 'Approve', fields, successText);
  }),
);

export const pause = clusterCommand<WithReason>(
  {
    usage: 'pause <name>',
    summary: 'Pause a rollout',
    description:
      'pause the rollout until you run resume. Pods that have the edit keep it, and no other pod gets it',
    example: "kubectl reload pause web --reason 'we look at errors'",
    options: [REASON],
  },
  async ({ cluster, args: [name = ''], options }) => {
    const policy = await getPolicy(cluster, name);
    return await requestAction(cluster, policy, 'Pause', reasonField(options), 'is paused');
  },
);

export const resume = clusterCommand(
  {
    usage: 'resume <name>',
    summary: 'Resume a paused rollout',
    description: 'resume a paused rollout',
    example: 'kubectl reload resume web',
  },
  async ({ cluster, args: [name = ''] }) => {
    const policy = await getPolicy(cluster, name);
    const { refusal } = previewAction('resume', policy, []);
    const policyPauseNote = policy.spec.paused ? `; ${name} itself has spec.paused` : '';
    if (refusal !== null) return refused(`${refusal}${policyPauseNote}`);
    const holds = describeHoldsAfterResume(policy);
    const successText = withHolds(
      'is resumed',
      holds ?? (policy.spec.paused ? 'the policy is paused' : null),
    );
    return await requestAction(cluster, policy, 'Resume', {}, successText);
  },
);

export const promote = clusterCommand<WithReason & { readonly full?: true }>(
  {
    usage: 'promote <name>',
    summary: 'Skip the current bake, or all bakes',
    description:
      'open the next wave now, without waiting for bake, gates or approval. If the last wave is open, the rollout ends when all pods have the edit. A pause, a freeze or a closed window still makes the rollout wait',
    example: "kubectl reload promote web --full --reason 'this edit fixes the outage'",
    options: [
      new Option('--full', "open all waves, as fast as the policy's maxUnavailable allows"),
      REASON,
    ],
  },
  async ({ cluster, args: [name = ''], options }) => {
    const policy = await getPolicy(cluster, name);
    const wave = nextWave(policy);
    const isFull = options.full || wave > policy.spec.waves.length;
    // A promotion without a wave number applies to all waves.
    const fields = { ...(!isFull && { wave }), ...reasonField(options) };
    const holds = describeRemainingHolds(policy);
    const oneWave = holds === null ? `opens wave ${wave} now` : `is promoted to wave ${wave}`;
    const successText = withHolds(isFull ? 'is fully promoted' : oneWave, holds);
    return await requestAction(cluster, policy, 'Promote', fields, successText);
  },
);

export const abort = clusterCommand<WithReason>(
  {
    usage: 'abort <name>',
    summary: 'Stop a rollout and roll it back',
    description:
      'end the rollout: pods with the edit go back to the last good config, and the edit is refused',
    example: "kubectl reload abort web --reason 'wrong cluster'",
    options: [REASON, YES],
  },
  orSharedChange('abort', async ({ cluster, args: [name = ''], options }) =>
    abortRollout(cluster, await getPolicy(cluster, name), options),
  ),
);

function abortRollout(
  cluster: Cluster,
  policy: ReloadPolicy,
  options: WithReason,
): Promise<Outcome> {
  const successText = 'is aborted: its pods are returning to stable';
  return requestAction(cluster, policy, 'Abort', reasonField(options), successText);
}

export const freeze = multiClusterCommand<WithReason>(
  {
    usage: 'freeze <namespace>',
    summary: 'Hold all rollouts of a namespace',
    description:
      "make all rollouts of a namespace wait until you run unfreeze. For the whole cluster, name the operator's namespace. Automatic rollback and abort still work",
    example: "kubectl reload freeze shop --reason 'the audit is on'",
    options: [REASON],
  },
  async ({ cluster, args: [namespace = ''], options: { reason = '' } }) => {
    const before = await annotateFreeze(cluster, namespace, reason);
    return done(
      `${namespace} is frozen${before === undefined ? '' : `; it was already frozen: ${before || 'no reason given'}`}`,
    );
  },
);

export const unfreeze = multiClusterCommand(
  {
    usage: 'unfreeze <namespace>',
    summary: 'End a freeze',
    description: 'end a freeze: rollouts continue if their windows are open',
    example: 'kubectl reload unfreeze shop',
  },
  async ({ cluster, args: [namespace = ''] }) => {
    const before = await annotateFreeze(cluster, namespace, null);
    return done(
      before === undefined ? `${namespace} was not frozen` : `${namespace} is no longer frozen`,
    );
  },
);

export const undo = clusterCommand<WithReason & { readonly to?: string; readonly now?: true }>(
  {
    usage: 'undo <name>',
    summary: 'Go back to an earlier revision',
    description:
      'take back an edit. If the edit is still rolling out, undo is the same as abort, and needs no --now. Otherwise the pods go back to the previous stable revision, without bakes and gates. Only ConfigMaps go back: if a Secret has changed too, it keeps its value, and the undo has waves. Your sources are not reverted: their content stays refused until you edit them or run retry. To wait for the pods, run wait --for=undone',
    example: "kubectl reload undo web --reason 'v7 takes the shop down'",
    options: [
      new Option(
        '--now',
        'skip bakes, gates and approvals also for a revision that needs them, such as one that was stable long ago',
      ),
      new Option(
        '--to <revision>',
        'roll out this revision, which `history` lists. This also works while an edit is rolling out',
      ),
      REASON,
      YES,
    ],
  },
  orSharedChange('undo', async ({ cluster, args, options }) => {
    const { to: typedRevision, now: skipWaits, reason = 'no reason given' } = options;
    const policy = await getPolicy(cluster, args[0] ?? '');
    const { name } = policy.metadata;
    const to =
      typedRevision && expandRevision(typedRevision, (await readRevisions(cluster)).keys());
    const progress = progressOf(policy.status);
    // A rollout for `pin` or `leave` changes no content, so undo looks at the rollout before it.
    const candidate = progress === null || causeOf(progress).restart ? null : progress.candidate;
    const isGoingBack = progress?.startedBy?.kind === 'Undo' || progress?.noWaves === 'GoingBack';
    // The current rollout is itself a return to an earlier revision, so a repeated undo must not
    // abort it. With --now, its remaining waves are skipped.
    if (candidate !== null && isGoingBack && (to ?? candidate) === candidate) {
      const message = shortenDigests(
        `${name}-${progress.rollout} is already returning to ${candidate}`,
      );
      if (!hasWaves(policy)) return done(`${message}, without waves`);
      return skipWaits
        ? await promoteFully(cluster, policy, reason)
        : done(`${message}. ${nowHint(name)}`);
    }
    // An edit is still rolling out, so undo aborts it.
    if (candidate !== null && to === undefined)
      return await abortRollout(cluster, policy, { reason });
    return await goBack(cluster, policy, { to, skipWaits, reason });
  }),
);

type UndoOptions = {
  /** The revision to go to. Undefined stands for the previous stable one. */
  readonly to: string | undefined;
  readonly skipWaits: true | undefined;
  readonly reason: string;
};

/** Asks the operator to roll out an earlier revision. */
async function goBack(
  cluster: Cluster,
  policy: ReloadPolicy,
  { to, skipWaits, reason }: UndoOptions,
): Promise<Outcome> {
  const { name } = policy.metadata;
  const reloads = await listReloads(cluster);
  const chosen =
    to === undefined ? chooseUndoTarget(policy, reloads) : { revision: to, refusal: null };
  if (chosen.refusal !== null) return refused(chosen.refusal);
  const { revision } = chosen;
  const answer = await requestRevision(cluster, policy, { action: 'Undo', revision, reason });
  if (answer.exitCode !== 0) return answer;
  const kept = sayKeptSecrets(policy, reloads, revision);
  const outcome = { ...answer, stderr: kept === null ? [] : [kept] };
  const policyAfterUndo = await getPolicy(cluster, name);
  if (!hasWaves(policyAfterUndo)) return outcome;
  if (skipWaits) return await promoteFully(cluster, policyAfterUndo, reason);
  const { waves } = toPlannerPolicy(policy.spec);
  const { message } = estimateRollout(
    waves,
    rolloutsOf(name, reloads),
    policy.status?.pods?.managed,
  );
  return { ...outcome, stderr: [...outcome.stderr, `${message} ${nowHint(name)}`] };
}

/**
 * Whether a rollout is under way and goes in waves. A return to a recent stable revision has no
 * waves.
 */
function hasWaves({ status }: ReloadPolicy): boolean {
  return status?.candidateRevision !== undefined && rememberedIn(status).noWaves === null;
}

function promoteFully(cluster: Cluster, policy: ReloadPolicy, reason: string): Promise<Outcome> {
  const successText = shortenDigests(
    `goes back to ${policy.status?.candidateRevision} without waiting for waves`,
  );
  return requestAction(cluster, policy, 'Promote', reasonField({ reason }), successText);
}

function nowHint(name: string): string {
  return `If that is too slow: kubectl reload undo ${name} --now`;
}

type RetryOptions = { readonly reason: string; readonly policy?: string };

export const retry = clusterCommand<RetryOptions>(
  {
    usage: 'retry <name|revision>',
    summary: 'Try a failed edit again',
    description:
      'try a refused revision again, without any wait: the one that you name, or the last one that failed in a workload. If the sources still have this content, it rolls out again. This also releases a workload that waits because another one has refused the edit',
    example: "kubectl reload retry web --reason 'the disk is empty again'",
    options: [
      new Option('--reason <text>', 'required: why the revision should succeed now')
        .argParser(parseReason)
        .makeOptionMandatory(),
      new Option(
        '--policy <name>',
        'the policy; needed only if several policies have refused the revision',
      ),
      YES,
    ],
  },
  orSharedChange('retry', async ({ cluster, args, options }) => {
    const { reason, policy: typedPolicy } = options;
    // The argument names a policy or a workload. If neither matches, it is taken as a revision.
    const [typed = ''] = args;
    const named = await resolvePolicy(cluster, typed);
    if (named !== null && waitsForOtherPolicy(named)) {
      const rollout = (named.status?.rollout ?? 0) + 1;
      return await requestRevision(cluster, named, { action: 'Retry', rollout, reason });
    }
    const revision = named === null ? typed : retryableRevisions(named.status).at(-1)?.revision;
    if (revision === undefined) return refused(`${typed} has refused no revision`);
    const policyName = (typedPolicy ? await getPolicy(cluster, typedPolicy) : named)?.metadata.name;
    const failures = (await listPolicies(cluster))
      .filter(({ metadata }) => policyName === undefined || policyName === metadata.name)
      .flatMap((policy) => findFailure(policy, revision) ?? []);
    const reloadNames = failures.map(({ owner, rollout }) => `${owner.metadata.name}-${rollout}`);
    const [failure, another] = failures;
    if (failure === undefined) {
      await requireNamespace(cluster);
      return refused(`no policy of ${cluster.namespace} has refused ${revision}`);
    }
    if (another !== undefined)
      return refused(
        `${reloadNames.join(' and ')} both failed with ${revision}: choose one with --policy`,
      );
    const { owner, rollout } = failure;
    const answer = await requestRevision(cluster, owner, { action: 'Retry', rollout, reason });
    const isOpen =
      rollout === owner.status?.rollout && owner.status.candidateRevision !== undefined;
    if (answer.exitCode !== 0 || !isOpen || !isRolloutPaused(owner)) return answer;
    const note = `The rollout stays paused. To continue: kubectl reload resume ${owner.metadata.name}`;
    return { ...answer, stderr: [...answer.stderr, note] };
  }),
);

/** The dashboard's buttons run these commands. */
export const commands = [approve, pause, resume, promote, abort, retry, undo, freeze, unfreeze];

/** Another workload has refused the same edit, or the policy is waiting for its fleet. */
function waitsForOtherPolicy(policy: ReloadPolicy): boolean {
  return hasReason(policy, 'RefusedElsewhere') || Boolean(policy.status?.memory?.fleet?.waits);
}

/** The last rollout of the policy in which the revision failed. `typed` may be abbreviated. */
function findFailure(owner: ReloadPolicy, typed: string) {
  const retryable = retryableRevisions(owner.status);
  const revisions = retryable.map((it) => it.revision);
  const revision = expandRevision(typed, revisions);
  const failure = retryable.findLast((it) => it.revision === revision);
  return failure && { owner, rollout: failure.rollout };
}
