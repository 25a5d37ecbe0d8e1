import { Option } from 'commander';
import { answered } from '../actions/answered.ts';
import { onCluster } from './command.ts';
import { policiesIn } from '../cluster/objects.ts';
import { refused } from '../terminal/outcome.ts';
import { retryable } from '../actions/retryable.ts';
import { patch } from '../actions/say.ts';
import { byUser } from '../cluster/user.ts';

type Options = { readonly reason: string; readonly policy?: string };

export const retry = onCluster<Options>(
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
