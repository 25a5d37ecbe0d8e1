// The server's side of the dashboard's buttons: lists the actions that the user may take, and runs
// one as a CLI command.

import { isDeepStrictEqual } from 'node:util';
import { Command } from 'commander';
import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type CallOptions, type Kube, policiesAt } from '../../lib/kube/client.ts';
import { freezeIn } from '../../lib/policy/planned-policy.ts';
import { mayCreateRequests } from '../actions/request.ts';
import { type Cluster, isAllowed } from '../cluster/cluster.ts';
import { getPolicy } from '../cluster/objects.ts';
import { getNamespace } from '../cluster/operators.ts';
import { commands } from '../commands/steer.ts';
import { misused, type Outcome, refused } from '../terminal/outcome.ts';
import type { Live } from './live.ts';
import { type OfferedAction, offeredActions, type Right } from './offered-actions.ts';

/**
 * The body of a POST: the action, with the `effect` and the target that the user confirmed. `why`
 * is the user's reason.
 */
export type ActionRequest = z.input<typeof ActionRequest>;
const ActionRequest = z.object({
  namespace: z.string(),
  policy: z.string(),
  name: z.string(),
  effect: z.string(),
  target: z.unknown(),
  why: z.string().max(500),
});

/**
 * `offers` lists the actions for a policy. `act` runs the action of an `ActionRequest`.
 * `forgetRights` makes both ask for the user's rights again.
 */
export function createActions(kube: Kube, caches: Pick<Live, 'findPolicy' | 'reloads'>) {
  const rightsByNamespace = new Map<string, Promise<ReadonlySet<Right>>>();

  const listActions = async (policy: ReloadPolicy): Promise<readonly OfferedAction[]> => {
    const { namespace } = policy.metadata;
    // The rights are cached for each namespace. A failed review is not cached.
    const review = rightsByNamespace.get(namespace) ?? reviewRights(kube, namespace);
    rightsByNamespace.set(namespace, review);
    review.catch(() => rightsByNamespace.delete(namespace));
    const [rights, isFrozen] = await Promise.all([review, isFrozenIn(kube, namespace)]);
    return offeredActions({ policy, reloads: caches.reloads(namespace), rights, isFrozen });
  };
  return {
    forgetRights: () => rightsByNamespace.clear(),
    offers: async (namespace: string, name: string) => {
      const policy = caches.findPolicy(namespace, name);
      return policy === undefined ? [] : await listActions(policy);
    },
    act: async (body: unknown): Promise<Outcome> => {
      const request = ActionRequest.parse(body);
      const { namespace, name, effect, target, why } = request;
      // The policy is read anew: the watch may be behind, and the next wave or another rollout may
      // have begun.
      const policy = await getPolicy({ kube, namespace }, request.policy);
      // The action runs only if it still does what the user confirmed.
      const action = (await listActions(policy)).find(
        (it) => it.name === name && it.whyUnavailable === null,
      );
      if (action?.effect !== effect || !isDeepStrictEqual(action.target, target))
        return refused(
          'The rollout has moved on in the meantime. Nothing was done: check it and try again.',
        );
      if (action.reason === 'required' && why.trim() === '')
        return misused(`${name} needs a reason`);
      const reason = action.reason !== 'none' && why.trim() !== '' ? [`--reason=${why}`] : [];
      const cluster = { kube: withFirstPolicyRead(policy, kube), namespace };
      return await runCommand(cluster, [...action.args, ...reason]);
    },
  };
}

/**
 * A client whose first read of the policy returns the version that was just checked. So the command
 * acts on the rollout that the user confirmed, even if a newer one has begun since. Later reads go
 * to the API server. `close` does nothing, because the dashboard shares the connection.
 */
function withFirstPolicyRead(policy: ReloadPolicy, kube: Kube): Kube {
  const pathsNotYetRead = new Set([policiesAt(policy.metadata.namespace, policy.metadata.name)]);
  return {
    ...kube,
    get: async <T>(path: string, options?: CallOptions) =>
      // `delete` returns true only the first time.
      pathsNotYetRead.delete(path) ? (policy as T) : await kube.get<T>(path, options),
    close: async () => {},
  };
}

/** Runs the same command that the terminal would run. */
async function runCommand(cluster: Cluster, args: readonly string[]): Promise<Outcome> {
  const program = new Command().exitOverride();
  let outcome = refused('The command did not end.');
  for (const { add } of commands)
    add(program, { open: async () => cluster, end: (result) => (outcome = result) });
  await program.parseAsync(args, { from: 'user' });
  return outcome;
}

async function reviewRights(kube: Kube, namespace: string): Promise<ReadonlySet<Right>> {
  const [mayRequest, mayFreeze] = await Promise.all([
    mayCreateRequests({ kube, namespace }),
    // The API server treats a request for the Namespace `shop` as a request in the namespace
    // `shop`. So this review sets both `name` and `namespace`.
    isAllowed(kube, {
      namespace,
      verb: 'patch',
      group: '',
      resource: 'namespaces',
      name: namespace,
    }),
  ]);
  const rights = new Set<Right>();
  if (mayRequest) rights.add('create reloadrequests');
  if (mayFreeze) rights.add('patch namespaces');
  return rights;
}

/** If the user may not read the Namespace, the page offers Freeze. The API server then decides. */
async function isFrozenIn(kube: Kube, namespace: string): Promise<boolean> {
  const found = await getNamespace({ kube, namespace }, namespace).catch(() => null);
  return freezeIn(found?.metadata.annotations) !== null;
}
