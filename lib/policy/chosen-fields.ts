/**
 * We never write to a user's spec. So if a policy without a handle needs a sidecar, the operator
 * keeps the fields for it in `status.memory.chosen`. Each reader of the policy applies them here.
 */

import { ChosenFields } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf, withoutHash } from '../../crds/source.ts';

/**
 * `policy` has its spec as written, with its class. Pass no `fields` if that spec has a handle.
 * Afterwards the status has `chosen` only if the spec follows it.
 */
export function withChosenFields(policy: ReloadPolicy, fields: object | undefined): ReloadPolicy {
  const { spec, status } = policy;
  const { chosen: stored, ...memory } = status?.memory ?? {};
  const chosen = fields && ChosenFields.safeParse(fields).data;
  if (!fields || !chosen) return stored ? { ...policy, status: { ...status, memory } } : policy;

  // An entry that the user wrote keeps its fields, such as `keys`.
  const keyOf = (entry: (typeof spec.sources)[number]) =>
    sourcesOf([entry]).map(({ kind, name }) => `${kind}/${withoutHash(name)}`)[0];
  const written = new Map(spec.sources.map((it) => [keyOf(it), it]));
  const sources = chosen.sources.map((it) => written.get(keyOf(it)) ?? it);
  const refusal = spec.gates.refusal ?? chosen.gates?.refusal;
  const gates = { ...spec.gates, ...(refusal && { refusal }) };
  return {
    ...policy,
    spec: { ...spec, sources, handle: chosen.handle, gates },
    status: { ...status, memory: { ...memory, chosen: fields } },
  };
}
