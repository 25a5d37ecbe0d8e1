import { onCluster } from './command.ts';
import { policyOf } from '../cluster/objects.ts';
import { reasonIn, reasonOption, type WithReason } from '../terminal/reason.ts';
import { say } from '../actions/say.ts';

export const pause = onCluster<WithReason>(
  {
    usage: 'pause <name>',
    says: 'pause the rollout until you run resume. Pods that have the edit keep it, and no other pod gets it',
    example: "kubectl reload pause web --reason 'we look at errors'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [name = ''], options }) => say(cluster, await policyOf(cluster, name), 'pause', reasonIn(options), 'is paused'),
);
