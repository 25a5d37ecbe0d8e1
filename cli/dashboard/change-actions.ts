// The server's side of a shared change's buttons. They take the same steps as the commands do.

import { hash } from 'node:crypto';
import { z } from 'zod';
import type { Kube } from '../../lib/kube/client.ts';
import type { GroupVerb } from '../actions/group-steps.ts';
import { listPolicies } from '../cluster/objects.ts';
import { planChange, renderSteps, sendSteps } from '../commands/shared-change.ts';
import { misused, type Outcome, refused } from '../terminal/outcome.ts';

const ChangeCommand = z.object({
  verb: z.enum(['abort', 'approve', 'retry', 'undo']),
  address: z.string(),
});

/** The body of a POST. `digest` is that of the plan which the user has confirmed. */
export type ChangeRequest = z.input<typeof ChangeRequest>;
const ChangeRequest = ChangeCommand.extend({ digest: z.string(), why: z.string().max(500) });

export type ChangePlan = {
  /** What would happen in each policy, and what is skipped. */
  readonly lines: readonly string[];
  readonly needsReason: boolean;
  /** Null if the verb would do nothing. */
  readonly digest: string | null;
};

/** `plan` says what a button would do. `act` runs a {@link ChangeRequest}. */
export function createChangeActions(kube: Kube) {
  // Each step uses the namespace of its own policy.
  const cluster = { kube, namespace: '' };
  const planSteps = async ({ verb, address }: z.infer<typeof ChangeCommand>) => {
    const policies = await listPolicies(cluster, { everywhere: true });
    const { steps, notes } = await planChange(verb, cluster, policies, address);
    const requests = steps.flatMap((it) =>
      it.kind === 'request' ? { uid: it.policy.metadata.uid, ...it.request } : [],
    );
    const digest = requests.length === 0 ? null : hash('sha256', JSON.stringify(requests));
    return { steps, notes, digest };
  };
  return {
    plan: async (query: URLSearchParams): Promise<ChangePlan> => {
      const command = ChangeCommand.parse(Object.fromEntries(query));
      const { steps, notes, digest } = await planSteps(command);
      const lines = [...renderSteps(steps), ...notes].map((line) => line.trim());
      return { lines, needsReason: needsReason(command.verb), digest };
    },
    act: async (body: unknown): Promise<Outcome> => {
      const request = ChangeRequest.parse(body);
      const { verb, address, why } = request;
      if (needsReason(verb) && why.trim() === '') return misused(`${verb} needs a reason`);
      const { steps, digest } = await planSteps(request);
      // A large fleet never stands still, and an abort must not fail for that.
      const givesChangeToPods = verb === 'approve' || verb === 'retry';
      if (givesChangeToPods && digest !== request.digest)
        return refused(
          'The change has moved on in the meantime. Nothing was done: check it and try again.',
        );
      return await sendSteps(cluster, steps, why.trim() || `${verb} of ${address}`);
    },
  };
}

function needsReason(verb: GroupVerb): boolean {
  return verb === 'retry' || verb === 'undo';
}
