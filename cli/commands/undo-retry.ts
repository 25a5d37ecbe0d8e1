import { Option } from 'commander';
import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { before, retryable } from '../actions/past-revisions.ts';
import { answered, patch, say } from '../actions/request.ts';
import { byUser, type Cluster, MANAGER } from '../cluster/cluster.ts';
import { policiesIn, policyOf, reloadPath, reloadsIn } from '../cluster/objects.ts';
import { estimate } from '../show/estimate.ts';
import { reasonIn, reasonOption, type WithReason } from '../terminal/options.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

export const undo = onCluster<WithReason & { readonly to?: string; readonly now?: true }>(
  {
    usage: 'undo <name>',
    says: 'take back an edit. If the edit is still rolling out, undo is the same as abort, and needs no --now. Otherwise the previous stable revision rolls out, in waves. Your sources are not reverted: their content stays in quarantine until you edit them or run retry',
    example: "kubectl reload undo web --now --reason 'v7 takes the shop down'",
    options: [
      new Option('--now', "skip bakes, gates and approvals: all pods go back as fast as the policy's maxUnavailable allows"),
      new Option('--to <revision>', 'roll out this revision, which `history` lists. This also works while an edit is rolling out'),
      reasonOption(),
    ],
  },
  async ({ cluster, args: [name = ''], options: { to, now, reason = 'undone' } }) => {
    const policy = await policyOf(cluster, name);
    const { candidateRevision: candidate, startedBy, rollout = 0, outcome: ended } = policy.status ?? {};
    if (candidate !== undefined && startedBy?.kind === 'Undo' && (to ?? candidate) === candidate)
      return now ? await hurry(cluster, policy, reason) : done(`${name}-${rollout} goes back to ${candidate} already. ${quicker(name)}`);
    if (candidate !== undefined && to === undefined)
      return await say(cluster, policy, 'abort', reasonIn({ reason }), 'is aborted: its pods go back to stable');
    // The person on call means the last edit. The edit before it is the good one, which the pods go back to.
    if (to === undefined && rollout > 0 && ended !== 'Succeeded')
      return refused(`${name}-${rollout} did not succeed, so its revision never became stable: undo changes nothing without --to`);
    const reloads = await reloadsIn(cluster);
    const revision = to ?? before(policy, reloads);
    if (revision === null) return refused(`no record says what ${name} ran before: say where to go with --to`);
    const { metadata } = await cluster.kube.create<Reload>(
      reloadPath(cluster.namespace),
      {
        apiVersion: API_VERSION,
        kind: 'Reload',
        metadata: { generateName: `${name}-undo-` },
        spec: { policy: name, revision, because: reason, ...(await byUser(cluster)) },
      },
      { query: MANAGER },
    );
    const outcome = await answered(cluster, metadata.name);
    if (outcome.exitCode !== 0) return outcome;
    if (now) return await hurry(cluster, await policyOf(cluster, name), reason);
    const its = reloads.filter(({ spec }) => spec.policy === name);
    const { says } = estimate(toPlannerPolicy(policy.spec).waves, its, policy.status?.pods?.managed);
    return { ...outcome, said: [`${says} ${quicker(name)}`] };
  },
);

async function hurry(cluster: Cluster, policy: ReloadPolicy, reason: string): Promise<Outcome> {
  return await say(
    cluster,
    policy,
    'promote',
    reasonIn({ reason }),
    `goes back to ${policy.status?.candidateRevision} without waiting for waves`,
  );
}

function quicker(name: string): string {
  return `If that is too slow: kubectl reload undo ${name} --now`;
}

type RetryOptions = { readonly reason: string; readonly policy?: string };

export const retry = onCluster<RetryOptions>(
  {
    usage: 'retry <revision>',
    says: 'take a revision out of quarantine. If the sources still have this content, it rolls out again',
    example: "kubectl reload retry 9c01d2e4b6a83f2a --reason 'the disk is empty again'",
    options: [
      new Option('--reason <text>', 'required: why the revision should succeed now').makeOptionMandatory(),
      new Option('--policy <name>', 'the policy; needed only if several policies have the revision in quarantine'),
    ],
  },
  async ({ cluster, args: [revision = ''], options: { reason, policy } }) => {
    const found = (await policiesIn(cluster)).flatMap(({ metadata: { name }, status }) => {
      const rollout = retryable(status).findLast((it) => it.revision === revision)?.rollout;
      return rollout !== undefined && (policy ?? name) === name ? [`${name}-${rollout}`] : [];
    });
    const [reload, another] = found;
    if (reload === undefined) return refused(`no policy of ${cluster.namespace} has ${revision} in quarantine`);
    if (another !== undefined) return refused(`${found.join(' and ')} both failed with ${revision}: say which with --policy`);
    await patch(cluster, reload, [{ op: 'add', path: '/spec/retry', value: { reason, ...(await byUser(cluster)) } }]);
    return await answered(cluster, reload, (answer) => answer.reason === reason);
  },
);
