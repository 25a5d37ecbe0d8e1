/**
 * The message about an edit that preflight has held. Such an edit has no rollout, and so no Reload
 * that could record the delivery. The leader remembers it instead.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { explain } from '../../../lib/policy/explain.ts';
import { readChange } from '../../../lib/policy/last-edit.ts';
import { oneLine } from '../../../lib/text/one-line.ts';
import { type Message, sayForReceiver } from './message.ts';

/** Null unless preflight holds an edit. `since` tells the same content from a later try of it. */
export function findHeldEdit({ metadata, status = {} }: ReloadPolicy) {
  const { reasons = [], conditions = [], sourceRevision: revision = '' } = status;
  const reason = reasons.find((it) => it.reason === 'PreflightFailed')?.text;
  const since = conditions.find(({ type }) => type === 'Stalled')?.lastTransitionTime;
  if (reason === undefined || since === undefined) return null;
  return { id: `${metadata.uid}-Held-${revision}-${Date.parse(since)}`, revision, reason, since };
}

export async function describeHeldEdit(
  kube: Pick<Kube, 'get' | 'list'>,
  policy: ReloadPolicy,
  cluster: string,
): Promise<Message | null> {
  const held = findHeldEdit(policy);
  if (held === null) return null;
  const { namespace, name } = policy.metadata;
  const { rollout = 0, stableRevision: from } = policy.status ?? {};
  // Without the tool's name, the message advises a more general step.
  const change = await readChange(kube, policy).catch(() => undefined);
  const subject = `${cluster && `${cluster}: `}${namespace}/${name}`;
  return {
    id: held.id,
    kind: 'Held',
    ...(cluster && { cluster }),
    namespace,
    policy: name,
    rollout,
    revision: held.revision,
    ...(from !== undefined && { from }),
    ...(change?.manager !== undefined && { changedBy: oneLine(change.manager) }),
    reason: oneLine(held.reason),
    text: `${subject}: ${sayForReceiver(explain(policy, { change }))}`,
  };
}
