import { SECRET } from '../content.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

const DIGEST = /[0-9a-f]{64}/;
/** The reason `BringsBackUndone` quotes changed lines on purpose, but only those of a ConfigMap. */
const QUOTED_CHANGE = /ConfigMap web, key app\.conf( [+-]\\"[^"]*")+/g;

/**
 * I9: secret bytes, and digests by which they could be guessed, are in no log, event and status. Here: what the operator says, of whatever is kept as a
 * revision. What a sidecar says is proved in sidecar/log/json-log.test.ts, and that argv, environment and core dumps have none of it, by how it is started.
 */
export function secretsStay({ broken }: Judge): Partial<Hooks> {
  return {
    speaks: (_, words, where) => {
      if (where === 'configmaps') return;
      const text = JSON.stringify(words);
      const beyondSeals = where === 'reloads' ? JSON.stringify(words, withoutSeals) : text;
      if (text.replaceAll(QUOTED_CHANGE, '').includes(SECRET) || DIGEST.test(beyondSeals))
        broken('what sources say is in no log, event or status (I9)', `${where}: ${text}`);
    },
  };
}

/** The digest of a rollout's record is made of what stands beside it, and of no content: see lib/policy/policy-reloads.ts. */
function withoutSeals(field: string, value: unknown): unknown {
  return (field === 'digest' || field === 'previous') &&
    typeof value === 'string' &&
    value.length === 64
    ? undefined
    : value;
}
