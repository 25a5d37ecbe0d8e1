import { onCluster } from './command.ts';
import { annotateFreeze } from '../cluster/freeze.ts';
import { done } from '../terminal/outcome.ts';

export const unfreeze = onCluster(
  {
    usage: 'unfreeze <namespace>',
    says: 'end a freeze: rollouts go on, if their windows are open',
    example: 'kubectl reload unfreeze shop',
  },
  async ({ cluster, args: [namespace = ''] }) => {
    const before = await annotateFreeze(cluster, namespace, null);
    return done(before === undefined ? `${namespace} was not frozen` : `${namespace} is frozen no more`);
  },
);
