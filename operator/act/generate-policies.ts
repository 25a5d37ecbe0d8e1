/**
 * Writes the generated policies. In a namespace with the label `fleetreload.dev/protect=true`, each
 * workload has one. A run handles one namespace: it observes, plans and writes. Only changes in the
 * cluster start a run, and a run that fails is repeated.
 *
 * This file decides nothing. The table in lib/policy/plan-generated-policies.ts says when a policy
 * is created, changed or deleted. lib/policy/join-application.ts says when Argo CD sees it.
 */

import { POLICIES, pathIn, policiesAt } from '../../lib/kube/client.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { createQueue, SLOW_TURNS } from '../../lib/kube/queue.ts';
import { type JoinWrite, planJoins } from '../../lib/policy/join-application.ts';
import {
  type PolicyWrite,
  planGeneratedPolicies,
} from '../../lib/policy/plan-generated-policies.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import {
  canProtect,
  observeProtection,
  type ProtectionContext,
} from '../observe/workloads/observe-protection.ts';
import type { ActContext } from './act-context.ts';

type GeneratorContext = ProtectionContext & Pick<ActContext, 'kube' | 'isOff' | 'lead' | 'log'>;

/**
 * The pause after a run, for each workload of the namespace. Many changes in a large namespace then
 * share one run.
 */
const REST_MS_PER_WORKLOAD = 0.2;

/** Returns the queue of namespaces. It begins with all that have a workload or a policy. */
export function createPolicyGenerator(context: GeneratorContext) {
  const { workloadsIn, policies, lead, log } = context;
  const failingNamespaces = new Set<string>();
  const queue = createQueue({
    workers: 2,
    slowTurns: SLOW_TURNS,
    work: updateNamespace,
    restMs: (namespace) => workloadsIn(namespace).length * REST_MS_PER_WORKLOAD,
    onError: (namespace, error) =>
      log.warn(
        { namespace, message: String(error) },
        'a generated policy could not be written: trying again',
      ),
  });
  for (const { namespace } of workloadsIn()) queue.add(namespace);
  for (const { metadata } of policiesIn(policies.list())) queue.add(metadata.namespace);
  return {
    ...queue,
    /** Whether the last run in the namespace could not write a policy. */
    isFailingIn: (namespace: string) => failingNamespaces.has(namespace),
  };

  async function updateNamespace(namespace: string): Promise<void> {
    if (!canProtect(namespace, context) || context.isAnalysisPending(namespace)) return;
    const writes = await planWrites(namespace);
    // One refused write does not stop the others.
    const errors: unknown[] = [];
    for (const write of writes) {
      if (!lead.isLeading()) return;
      await writePolicy(namespace, write, context).catch((error: unknown) => {
        if (!isWatchBehind(error)) errors.push(error);
      });
    }
    if (errors.length > 0) {
      failingNamespaces.add(namespace);
      throw errors[0];
    }
    failingNamespaces.delete(namespace);
  }

  async function planWrites(namespace: string): Promise<readonly (PolicyWrite | JoinWrite)[]> {
    // A namespace that is switched off must hold no Application.
    if (context.isOff(namespace)) return planJoins(policiesIn(policies.list(namespace)), []);
    const { retryAt, ...state } = await observeProtection(namespace, context);
    if (retryAt !== null) queue.addAfter(namespace, retryAt - context.now());
    return [...planJoins(state.policies, workloadsIn(namespace)), ...planGeneratedPolicies(state)];
  }
}

/** Such an error needs no retry, because the watch's next event starts another run. */
function isWatchBehind(error: unknown): boolean {
  return isKube(error, 'AlreadyExists', 'NotFound', 'Conflict', 'NamespaceTerminating');
}

async function writePolicy(
  namespace: string,
  write: PolicyWrite | JoinWrite,
  { kube, log }: GeneratorContext,
): Promise<void> {
  if (write.kind === 'create') {
    await kube.create(pathIn(POLICIES, namespace), write.body);
    return log.info({ namespace, policy: write.body.metadata.name }, 'a policy was generated');
  }
  // The uid keeps the write from reaching a newer policy of the same name.
  const { name, uid } = write.policy.metadata;
  const path = policiesAt(namespace, name);
  if (write.kind === 'delete') await kube.remove(path, { preconditions: { uid } });
  else if (write.kind === 'patch')
    await kube.patch(path, { metadata: { uid }, spec: write.spec }, 'merge');
  else await kube.patch(path, { metadata: { ...write.metadata, uid } }, 'merge');
  log.info({ namespace, policy: name, action: write.kind }, 'a generated policy was updated');
}
