import { LISTED_MESSAGE_MAX } from '../../crds/message.ts';
import { cut } from '../text/cut.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { timeOf } from '../../crds/time.ts';
import type { ProvenRelease } from '../../operator/plan/situation.ts';

type Stored = NonNullable<ReloadPolicyStatus['releases']>[number];

export function storeRelease({ owner, template, spec, state, revision, since, readyAt, message }: ProvenRelease): Stored {
  return {
    owner,
    template,
    spec,
    state,
    ...(revision !== null && { revision }),
    since: timeOf(since),
    ...(readyAt !== null && { readyAt: timeOf(readyAt) }),
    ...(message !== null && { message: cut(message, LISTED_MESSAGE_MAX) }),
  };
}

export function readRelease({ revision, since, readyAt, message, ...rest }: Stored): ProvenRelease {
  return {
    ...rest,
    revision: revision ?? null,
    since: Date.parse(since),
    readyAt: readyAt === undefined ? null : Date.parse(readyAt),
    message: message ?? null,
  };
}
