import { onCluster } from './command.ts';
import { annotateFreeze } from '../cluster/freeze.ts';
import { done } from '../terminal/outcome.ts';
import { reasonOption, type WithReason } from '../terminal/reason.ts';

export const freeze = onCluster<WithReason>(
  {
    usage: 'freeze <namespace>',
    says: "make all rollouts of a namespace wait until you run unfreeze. For the whole cluster, name the operator's namespace. Automatic rollback and abort still work",
    example: "kubectl reload freeze shop --reason 'the audit is on'",
    options: [reasonOption()],
  },
  async ({ cluster, args: [namespace = ''], options: { reason = '' } }) => {
    const before = await annotateFreeze(cluster, namespace, reason);
    return done(`${namespace} is frozen${before === undefined ? '' : `; it was already: ${before || 'no reason given'}`}`);
  },
);
