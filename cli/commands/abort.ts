import { onCluster } from './command.ts';
import { policyOf } from '../cluster/objects.ts';
import { reasonIn, reasonOption, type WithReason } from '../terminal/reason.ts';
import { say } from '../actions/say.ts';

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
