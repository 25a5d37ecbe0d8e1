import { Option } from 'commander';
import { onCluster } from './command.ts';
import { look } from '../watch/poll-policy.ts';
import { policyOf } from '../cluster/objects.ts';
import { done } from '../terminal/outcome.ts';
import { type Format, outputOption, structured } from '../show/output.ts';
import { standing } from '../show/standing.ts';
import { tree } from '../show/tree.ts';
import { watch } from '../watch/watch.ts';

type Options = { readonly watch?: true; readonly output?: Format };

export const get = onCluster<Options>(
  {
    usage: 'get <name>',
    says: 'show a policy as a tree: its rollout, its waves, and which pod runs which revision, and why',
    example: 'kubectl reload get web -w',
    options: [
      new Option('-w, --watch', 'go on until Ctrl-C: a terminal shows the present state, a pipe gets a line for each change'),
      outputOption(),
    ],
  },
  async ({ cluster, args: [name = ''], options: { watch: following, output }, screen }) => {
    if (following) return await watch(cluster, name, screen);
    const text = output && structured(await policyOf(cluster, name), output);
    return done(text ?? tree(standing(await look(cluster, name)), screen));
  },
);
