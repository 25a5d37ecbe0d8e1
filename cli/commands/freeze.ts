import { annotateFreeze } from '../cluster/freeze.ts';
import { reasonOption, type WithReason } from '../terminal/options.ts';
import { done } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

export const freeze = onCluster<WithReason>(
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

export const unfreeze = onCluster(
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
