import { SECRET } from '../content.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

const DIGEST = /[0-9a-f]{64}/;
/** The reason `BringsBackUndone` quotes changed lines on purpose, but only those of a ConfigMap. */
const QUOTED_CHANGE = /ConfigMap web, key app\.conf( [+-]\\"[^"]*")+/g;

/**
 * I9: no log, Event or status contains secret bytes, or a digest from which they could be guessed.
 * This checks the operator's output. sidecar/log/json-log.test.ts checks the sidecar's.
 */
export function secretsStay({ broken }: Judge): Partial<Hooks> {
  return {
    onOperatorOutput: (_, output, where) => {
      if (where === 'configmaps') return;
      const text = JSON.stringify(output);
      if (text.replaceAll(QUOTED_CHANGE, '').includes(SECRET) || DIGEST.test(text))
        broken('no log, event or status contains source content (I9)', `${where}: ${text}`);
    },
  };
}
