import { setTimeout as sleep } from 'node:timers/promises';
import { Option } from 'commander';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isKube } from '../../lib/kube/errors.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { policiesIn, policyOf, reloadOf } from '../cluster/objects.ts';
import { targetPodsOf } from '../cluster/pods.ts';
import { type Format, listed, outputOption, structured } from '../show/format.ts';
import { policies, summary } from '../show/policies.ts';
import { type Seen, standing } from '../show/policy-tree.ts';
import { drawing, lines, type Screen } from '../show/screen.ts';
import { tree } from '../show/tree.ts';
import { done, type Outcome, sentenceOf } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

type ListOptions = { readonly allNamespaces?: true; readonly output?: Format };

export const list = onCluster<ListOptions>(
  {
    usage: 'list',
    says: 'list the policies of a namespace, and how far each rollout is',
    example: 'kubectl reload list -A -o wide',
    options: [new Option('-A, --all-namespaces', 'of all namespaces'), outputOption()],
  },
  async ({ cluster, options: { allNamespaces: everywhere = false, output } }) => {
    const found: readonly ReloadPolicy[] = await policiesIn(cluster, { everywhere });
    const text = structured(listed(found), output);
    if (text !== null) return done(text);
    if (found.length > 0) return done(policies(found, { everywhere, wide: output === 'wide', now: Date.now() }));
    return {
      ...done(''),
      said: [everywhere ? 'there is no ReloadPolicy' : `there is no ReloadPolicy in the namespace ${cluster.namespace}`],
    };
  },
);

type GetOptions = { readonly watch?: true; readonly output?: Format };

export const get = onCluster<GetOptions>(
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

const EVERY_MS = 1000;

/** Until somebody interrupts it. */
export async function watch(cluster: Cluster, name: string, screen: Screen): Promise<Outcome> {
  const interrupted = new AbortController();
  process.once('SIGINT', () => interrupted.abort());
  const draw = screen.rows === null ? lines(screen.write) : drawing(screen.write, screen.rows);
  while (!interrupted.signal.aborted) {
    draw(screen.rows === null ? summary(await policyOf(cluster, name)) : tree(standing(await look(cluster, name)), screen));
    await sleep(EVERY_MS, null, { signal: interrupted.signal }).catch(() => {});
  }
  return done('');
}

/** A policy, its present or last rollout, and its pods, as they are now. */
export async function look(cluster: Cluster, name: string): Promise<Seen> {
  const policy = await policyOf(cluster, name);
  const { rollout = 0 } = policy.status ?? {};
  const [reload, pods] = await Promise.all([
    rollout === 0 ? null : reloadOf(cluster, `${name}-${rollout}`),
    targetPodsOf(cluster, policy).catch(whyForbidden),
  ]);
  return { policy, reload, pods };
}

/** Who approves may read the policy, and need not be allowed to read pods. */
function whyForbidden(error: unknown): string {
  if (isKube(error, 'Forbidden')) return sentenceOf(error);
  throw error;
}
