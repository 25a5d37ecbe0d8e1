import { onCluster } from './command.ts';
import { policyOf } from '../cluster/objects.ts';
import { done } from '../terminal/outcome.ts';
import { stillHeld } from '../actions/still-held.ts';
import { reasonIn, reasonOption, type WithReason } from '../terminal/reason.ts';
import { say } from '../actions/say.ts';
import { waveOption } from '../terminal/wave-option.ts';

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
