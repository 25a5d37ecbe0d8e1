import { z } from 'zod';
import { LABEL_KEY, LABEL_KEY_MAX, labelKey, labelValue } from './names.ts';
import { celText, type Rule, ruled, setOf } from './rule.ts';

const MAX_LABELS = 16;

const MatchLabels = ruled(z.record(z.string(), labelValue('matchLabels')).meta({ maxProperties: MAX_LABELS }), {
  cel: `self.all(key, key.size() <= ${LABEL_KEY_MAX} && key.matches(${celText(LABEL_KEY)}))`,
  message: "matchLabels: a key must be a label's key such as app or example.com/app",
  holds: (labels) => Object.keys(labels).every((key) => key.length <= LABEL_KEY_MAX && LABEL_KEY.test(key)),
}).refine((labels) => Object.keys(labels).length <= MAX_LABELS, `matchLabels must have at most ${MAX_LABELS} labels`);

type Expression = z.output<typeof Expression>;
const Expression = z.object({
  key: labelKey('key', 'app or example.com/app').describe("The label's key, such as app."),
  operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist']).describe('How the label is compared with values.'),
  values: setOf(z.array(labelValue('values')).max(64))
    .optional()
    .describe('For In and NotIn at least one; for Exists and DoesNotExist none.'),
});

const valuesFitOperator: Rule<Expression> = {
  cel: "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",
  message: 'values: In and NotIn need at least one, Exists and DoesNotExist none',
  holds: ({ operator, values = [] }) => (operator === 'In' || operator === 'NotIn') === values.length > 0,
};

/** Selects pods in the policy's namespace. An empty selector would select all pods, so it is rejected. */
export const Selector = ruled(
  z.object({
    matchLabels: MatchLabels.optional().describe('Labels that a pod must have, such as {app: checkout}.'),
    matchExpressions: z
      .array(ruled(Expression, valuesFitOperator))
      .max(16)
      .optional()
      .describe('Conditions on labels that a pod must meet, besides matchLabels.'),
  }),
  {
    cel: '(has(self.matchLabels) && size(self.matchLabels) > 0) || (has(self.matchExpressions) && size(self.matchExpressions) > 0)',
    message: 'selector must not be empty: name the labels of the pods',
    holds: ({ matchLabels = {}, matchExpressions = [] }) => Object.keys(matchLabels).length + matchExpressions.length > 0,
  },
);
