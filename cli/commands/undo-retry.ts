import { Option } from 'commander';
import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { awaitAnswer, patchReload, requestAction, previousStable, retryableRevisions, whyNothingToUndo } from '../actions/request.ts';
import { readUserField, type Cluster, MANAGER } from '../cluster/cluster.ts';
import { expandRevision, listPolicies, getPolicy, listReloads, readRevisions } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { onCluster, reasonField, reasonOption, type WithReason } from './command.ts';
import { reloadsAt } from '../../lib/kube/client.ts';
import { estimateRollout } from '../show/history.ts';
import { progressOf, rememberedIn } from '../../lib/policy/policy-status.ts';
import { currentRestart } from '../../operator/plan/causes.ts';

export const undo = onCluster<WithReason & { readonly to?: string; readonly now?: true }>(
  {
    usage: 'undo <name>',
    description:
      'take back an edit. If the edit is still rolling out, undo is the same as abort, and needs no --now. Otherwise the pods go back to the previous stable revision, without bakes and gates. Your sources are not reverted: their content stays in quarantine until you edit them or run retry',
    example: "kubectl reload undo web --reason 'v7 takes the shop down'",
    options: [
      new Option('--now', 'skip bakes, gates and approvals also for a revision that needs them, such as one that was stable long ago'),
      new Option('--to <revision>', 'roll out this revision, which `history` lists. This also works while an edit is rolling out'),
      reasonOption(),
    ],
  },
  async ({ cluster, args: [name = ''], options: { to: typed, now: skipWaits, reason = 'undone' } }) => {
    const policy = await getPolicy(cluster, name);
    const to = typed && expandRevision(typed, (await readRevisions(cluster)).keys());
    const progress = progressOf(policy.status);
    // A renewal, a pin or a leave changes no content, so undo looks at the rollout before it.
    const candidate = progress === null || currentRestart(progress) ? null : progress.candidate;
    const isGoingBack = progress?.startedBy?.kind === 'Undo' || progress?.noWaves === 'GoingBack';
    // The way back to this revision is rolling out already. --now speeds it up.
    if (candidate !== null && isGoingBack && (to ?? candidate) === candidate) {
      const message = `${name}-${progress.rollout} goes back to ${candidate} already`;
      if (!hasWaves(policy)) return done(`${message}, without waves`);
      return skipWaits ? await promoteFully(cluster, policy, reason) : done(`${message}. ${nowHint(name)}`);
    }
    // An edit is still rolling out, so undo aborts it.
    if (candidate !== null && to === undefined)
      return await requestAction(cluster, policy, 'abort', reasonField({ reason }), 'is aborted: its pods go back to stable');
    const reloads = await listReloads(cluster);
    const whyNothing = to === undefined ? whyNothingToUndo(policy, reloads) : null;
    if (whyNothing !== null) return refused(`${whyNothing}: undo changes nothing without --to`);
    // No rollout is in the way: a new Reload asks the operator to roll out the earlier revision.
    const revision = to ?? previousStable(policy, reloads);
    if (revision === null) return refused(`no record says what ${name} ran before: say where to go with --to`);
    // After an undo, the revision before stable is the one that was undone. The operator's refusal would advise a retry of it.
    if (to === undefined && policy.status?.quarantined?.some((it) => it.revision === revision))
      return refused(
        `${name} is undone already: ${revision} was taken back. To go back further, pick a revision from \`kubectl reload history ${name}\`, and give it to --to`,
      );
    const { metadata } = await cluster.kube.create<Reload>(
      reloadsAt(cluster.namespace),
      {
        apiVersion: API_VERSION,
        kind: 'Reload',
        metadata: { generateName: `${name}-undo-` },
        spec: { policy: name, revision, because: reason, ...(await readUserField(cluster)) },
      },
      { query: MANAGER },
    );
    const outcome = await awaitAnswer(cluster, metadata.name);
    if (outcome.exitCode !== 0) return outcome;
    const begun = await getPolicy(cluster, name);
    if (!hasWaves(begun)) return outcome;
    if (skipWaits) return await promoteFully(cluster, begun, reason);
    const history = reloads.filter(({ spec }) => spec.policy === name);
    const { message } = estimateRollout(toPlannerPolicy(policy.spec).waves, history, policy.status?.pods?.managed);
    return { ...outcome, stderr: [`${message} ${nowHint(name)}`] };
  },
);

/** A rollout is under way, and waits for bakes. The way back to a recent stable revision does not. */
function hasWaves({ status }: ReloadPolicy): boolean {
  return status?.candidateRevision !== undefined && rememberedIn(status).noWaves === null;
}

async function promoteFully(cluster: Cluster, policy: ReloadPolicy, reason: string): Promise<Outcome> {
  return await requestAction(
    cluster,
    policy,
    'promote',
    reasonField({ reason }),
    `goes back to ${policy.status?.candidateRevision} without waiting for waves`,
  );
}

function nowHint(name: string): string {
  return `If that is too slow: kubectl reload undo ${name} --now`;
}

type RetryOptions = { readonly reason: string; readonly policy?: string };

export const retry = onCluster<RetryOptions>(
  {
    usage: 'retry <revision>',
    description: 'take a revision out of quarantine. If the sources still have this content, it rolls out again',
    example: "kubectl reload retry 9c01d2e4b6a83f2a --reason 'the disk is empty again'",
    options: [
      new Option('--reason <text>', 'required: why the revision should succeed now').makeOptionMandatory(),
      new Option('--policy <name>', 'the policy; needed only if several policies have the revision in quarantine'),
    ],
  },
  async ({ cluster, args: [revision = ''], options: { reason, policy } }) => {
    const reloadNames = (await listPolicies(cluster)).flatMap(({ metadata: { name }, status }) => {
      const retryable = retryableRevisions(status);
      const whole = expandRevision(
        revision,
        retryable.map((it) => it.revision),
      );
      const rollout = retryable.findLast((it) => it.revision === whole)?.rollout;
      return rollout !== undefined && (policy ?? name) === name ? [`${name}-${rollout}`] : [];
    });
    const [reload, another] = reloadNames;
    if (reload === undefined) return refused(`no policy of ${cluster.namespace} has ${revision} in quarantine`);
    if (another !== undefined) return refused(`${reloadNames.join(' and ')} both failed with ${revision}: say which with --policy`);
    await patchReload(cluster, reload, [{ op: 'add', path: '/spec/retry', value: { reason, ...(await readUserField(cluster)) } }]);
    return await awaitAnswer(cluster, reload, (answer) => answer.reason === reason);
  },
);
