// The commands that steer rollouts. `freeze` and `unfreeze` annotate a Namespace. The others change the spec of the open rollout's Reload.

import { Option } from 'commander';
import { describeNoRollout, patchReload, requestAction, describeRemainingHolds, openReloadName } from '../actions/request.ts';
import { getPolicy, findReload } from '../cluster/objects.ts';
import { done, refused } from '../terminal/outcome.ts';
import { onCluster, onClusters, reasonField, reasonOption, waveOption, type WithReason } from './command.ts';
import { annotateFreeze } from '../cluster/operators.ts';

export const approve = onCluster<WithReason & { readonly wave?: number }>(
  {
    usage: 'approve <name>',
    description: 'approve a wave that waits for approval',
    example: "kubectl reload approve web --reason 'the canary looks good'",
    options: [waveOption('the wave; without it, the next one'), reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) => {
    const policy = await getPolicy(cluster, name);
    const wave = options.wave ?? (policy.status?.wave ?? 0) + 1;
    const outcome = await requestAction(cluster, policy, 'approve', { wave, ...reasonField(options) }, `may open wave ${wave}`);
    const holds = outcome.exitCode === 0 ? describeRemainingHolds(await getPolicy(cluster, name)) : null;
    return holds === null ? outcome : done(`${outcome.stdout.trimEnd()}, and is still held: ${holds}`);
  },
);

export const pause = onCluster<WithReason>(
  {
    usage: 'pause <name>',
    description: 'pause the rollout until you run resume. Pods that have the edit keep it, and no other pod gets it',
    example: "kubectl reload pause web --reason 'we look at errors'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) =>
    requestAction(cluster, await getPolicy(cluster, name), 'pause', reasonField(options), 'is paused'),
);

export const resume = onCluster(
  {
    usage: 'resume <name>',
    description: 'end a pause: the rollout goes on',
    example: 'kubectl reload resume web',
  },
  async ({ cluster, args: [name = ''] }) => {
    const policy = await getPolicy(cluster, name);
    const reload = openReloadName(policy);
    if (reload === null) return refused(describeNoRollout(policy));
    const policyPauseNote = policy.spec.paused ? `; ${name} itself has spec.paused` : '';
    if ((await findReload(cluster, reload))?.spec.pause === undefined) return refused(`${reload} is not paused${policyPauseNote}`);
    await patchReload(cluster, reload, [{ op: 'remove', path: '/spec/pause' }]);
    return done(`${reload} goes on${policyPauseNote}`);
  },
);

export const promote = onCluster<WithReason & { readonly full?: true }>(
  {
    usage: 'promote <name>',
    description:
      'open the next wave now, without waiting for bake, gates or approval. If the last wave is open, the rollout ends when all pods have the edit. A pause, a freeze or a closed window still makes the rollout wait',
    example: "kubectl reload promote web --full --reason 'this edit fixes the outage'",
    options: [new Option('--full', "open all waves, as fast as the policy's maxUnavailable allows"), reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) => {
    const policy = await getPolicy(cluster, name);
    const wave = (policy.status?.wave ?? 0) + 1;
    // A promotion without a wave number applies to all waves.
    const isFull = options.full || wave > policy.spec.waves.length;
    return await requestAction(
      cluster,
      policy,
      'promote',
      { ...(isFull ? {} : { wave }), ...reasonField(options) },
      isFull ? 'waits for no wave any more' : `opens wave ${wave} now`,
    );
  },
);

export const abort = onCluster<WithReason>(
  {
    usage: 'abort <name>',
    description: 'end the rollout: pods with the edit go back to the last good config, and the edit is in quarantine',
    example: "kubectl reload abort web --reason 'wrong cluster'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) =>
    requestAction(cluster, await getPolicy(cluster, name), 'abort', reasonField(options), 'is aborted: its pods go back to stable'),
);

export const freeze = onClusters<WithReason>(
  {
    usage: 'freeze <namespace>',
    description:
      "make all rollouts of a namespace wait until you run unfreeze. For the whole cluster, name the operator's namespace. Automatic rollback and abort still work",
    example: "kubectl reload freeze shop --reason 'the audit is on'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [namespace = ''], options: { reason = '' } }) => {
    const before = await annotateFreeze(cluster, namespace, reason);
    return done(`${namespace} is frozen${before === undefined ? '' : `; it was already: ${before || 'no reason given'}`}`);
  },
);

export const unfreeze = onClusters(
  {
    usage: 'unfreeze <namespace>',
    description: 'end a freeze: rollouts go on, if their windows are open',
    example: 'kubectl reload unfreeze shop',
  },
  async ({ cluster, args: [namespace = ''] }) => {
    const before = await annotateFreeze(cluster, namespace, null);
    return done(before === undefined ? `${namespace} was not frozen` : `${namespace} is frozen no more`);
  },
);
