import { Option } from 'commander';
import { onCluster } from './command.ts';
import { policyOf } from '../cluster/objects.ts';
import { reasonIn, reasonOption, type WithReason } from '../terminal/reason.ts';
import { say } from '../actions/say.ts';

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
