import { Option } from 'commander';
import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { awaitAnswer, patchReload, requestAction, previousStable, retryableRevisions } from '../actions/request.ts';
import { readUserField, type Cluster, MANAGER } from '../cluster/cluster.ts';
import { expandRevision, listPolicies, getPolicy, listReloads, readRevisions } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { onCluster, reasonField, reasonOption, type WithReason } from './command.ts';
import { reloadsAt } from '../../lib/kube/paths.ts';
import { estimateRollout } from '../show/history.ts';
import { rememberedIn } from '../../lib/policy/stored-progress.ts';

export const undo = onCluster<WithReason & { readonly to?: string; readonly now?: true }>(
  {
    usage: 'undo <name>',
    description:
      'take back an edit. If the edit is still rolling out, undo is the same as abort, and needs no --now. Otherwise the previous stable revision rolls out, in waves. Your sources are not reverted: their content stays in quarantine until you edit them or run retry',
    example: "kubectl reload undo web --now --reason 'v7 takes the shop down'",
    options: [
      new Option('--now', "skip bakes, gates and approvals: all pods go back as fast as the policy's maxUnavailable allows"),
      new Option('--to <revision>', 'roll out this revision, which `history` lists. This also works while an edit is rolling out'),
      reasonOption(),
    ],
  },
  async ({ cluster, args: [name = ''], options: { to: typed, now: skipWaits, reason = 'undone' } }) => {
    const policy = await getPolicy(cluster, name);
    const to = typed && expandRevision(typed, (await readRevisions(cluster)).keys());
    const { candidateRevision: candidate, rollout = 0, outcome: lastOutcome } = policy.status ?? {};
    // An undo to this revision is rolling out already. --now speeds it up.
    if (candidate !== undefined && rememberedIn(policy.status).startedBy?.kind === 'Undo' && (to ?? candidate) === candidate)
      return skipWaits
        ? await promoteFully(cluster, policy, reason)
        : done(`${name}-${rollout} goes back to ${candidate} already. ${nowHint(name)}`);
    // An edit is still rolling out, so undo aborts it.
    if (candidate !== undefined && to === undefined)
      return await requestAction(cluster, policy, 'abort', reasonField({ reason }), 'is aborted: its pods go back to stable');
    // The last edit never became stable. Going back one more revision would take a good config away.
    if (to === undefined && rollout > 0 && lastOutcome !== 'Succeeded')
      return refused(`${name}-${rollout} did not succeed, so its revision never became stable: undo changes nothing without --to`);
    // No rollout is in the way: a new Reload asks the operator to roll out the earlier revision.
    const reloads = await listReloads(cluster);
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
    if (skipWaits) return await promoteFully(cluster, await getPolicy(cluster, name), reason);
    const history = reloads.filter(({ spec }) => spec.policy === name);
    const { message } = estimateRollout(toPlannerPolicy(policy.spec).waves, history, policy.status?.pods?.managed);
    return { ...outcome, stderr: [`${message} ${nowHint(name)}`] };
  },
);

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
