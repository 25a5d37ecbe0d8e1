// Draws the explanation that the terminal also prints. The page adds no words of its own.

import { h } from './dom.mjs';

/** @import { Explanation } from '../../../lib/policy/explain.ts' */
/** @import { ReadExplanation } from '../../cluster/failure.ts' */

/** @param {Explanation & Partial<ReadExplanation>} explanation */
export function explanation({ what, why, next, details, log, isLogWithheld }) {
  return h(
    'section.explanation',
    { 'aria-live': 'polite' },
    h('p.lead', {}, what),
    why && h('p.why', {}, h('b', {}, 'Why: '), why),
    next && h('p.step', {}, h('b', {}, 'Next step: '), next),
    details.map((sentence) => h('p.detail', {}, sentence)),
    isLogWithheld && h('button', { type: 'button', 'data-show-log': true }, 'Show the log'),
    log &&
      log.lines.length > 0 &&
      h(
        'details',
        { 'data-key': 'log' },
        h('summary', {}, `The log of ${log.pod}, container ${log.container}`),
        h('pre', {}, log.lines.join('\n')),
      ),
  );
}
