import { Option } from 'commander';
import { nothingUnderWay, patch, say, stillHeld, underWay } from '../actions/request.ts';
import { policyOf, reloadOf } from '../cluster/objects.ts';
import { reasonIn, reasonOption, waveOption, type WithReason } from '../terminal/options.ts';
import { done, refused } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

export const approve = onCluster<WithReason & { readonly wave?: number }>(
  {
    usage: 'approve <name>',
    says: 'approve a wave that waits for approval',
    example: "kubectl reload approve web --reason 'the canary looks good'",
    options: [waveOption('the wave; without it, the next one'), reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) => {
    const policy = await policyOf(cluster, name);
    const wave = options.wave ?? (policy.status?.wave ?? 0) + 1;
    const outcome = await say(cluster, policy, 'approve', { wave, ...reasonIn(options) }, `may open wave ${wave}`);
    const held = outcome.exitCode === 0 ? stillHeld(await policyOf(cluster, name)) : null;
    return held === null ? outcome : done(`${outcome.stdout.trimEnd()}, and is still held: ${held}`);
  },
);

export const pause = onCluster<WithReason>(
  {
    usage: 'pause <name>',
    says: 'pause the rollout until you run resume. Pods that have the edit keep it, and no other pod gets it',
    example: "kubectl reload pause web --reason 'we look at errors'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) => say(cluster, await policyOf(cluster, name), 'pause', reasonIn(options), 'is paused'),
);

export const resume = onCluster(
  {
    usage: 'resume <name>',
    says: 'end a pause: the rollout goes on',
    example: 'kubectl reload resume web',
  },
  async ({ cluster, args: [name = ''] }) => {
    const policy = await policyOf(cluster, name);
    const reload = underWay(policy);
    if (reload === null) return refused(nothingUnderWay(policy));
    const held = policy.spec.paused ? `; ${name} itself has spec.paused` : '';
    if ((await reloadOf(cluster, reload))?.spec.pause === undefined) return refused(`${reload} is not paused${held}`);
    await patch(cluster, reload, [{ op: 'remove', path: '/spec/pause' }]);
    return done(`${reload} goes on${held}`);
  },
);

export const promote = onCluster<WithReason & { readonly full?: true }>(
  {
    usage: 'promote <name>',
    says: 'open the next wave now, without waiting for bake, gates or approval. If the last wave is open, the rollout ends when all pods have the edit. A pause, a freeze or a closed window still makes the rollout wait',
    example: "kubectl reload promote web --full --reason 'this edit fixes the outage'",
    options: [new Option('--full', "open all waves, as fast as the policy's maxUnavailable allows"), reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) => {
    const policy = await policyOf(cluster, name);
    const wave = (policy.status?.wave ?? 0) + 1;
    const isFull = options.full || wave > policy.spec.waves.length;
    return await say(
      cluster,
      policy,
      'promote',
      { ...(isFull ? {} : { wave }), ...reasonIn(options) },
      isFull ? 'waits for no wave any more' : `opens wave ${wave} now`,
    );
  },
);

export const abort = onCluster<WithReason>(
  {
    usage: 'abort <name>',
    says: 'end the rollout: pods with the edit go back to the last good config, and the edit is in quarantine',
    example: "kubectl reload abort web --reason 'wrong cluster'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) =>
    say(cluster, await policyOf(cluster, name), 'abort', reasonIn(options), 'is aborted: its pods go back to stable'),
);
