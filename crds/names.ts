/**
 * Schemas for names that Kubernetes restricts (objects, containers, data keys and labels), and for
 * a label selector.
 */

import { z } from 'zod';
import { nonEmptyText, textField } from './basic-fields.ts';
import { celText, matches, type Rule, ruled, setOf } from './rule.ts';

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
export const DNS_LABEL = new RegExp(`^${LABEL}$`);
const DNS_NAME = new RegExp(`^${LABEL}(\\.${LABEL})*$`);
/** A key of a ConfigMap or Secret must not be `.`, and must not begin with `..`. */
const DATA_KEY = /^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$/;

/** The name of an object in the API, such as a ConfigMap's. */
export function objectName(field: string) {
  return ruled(
    nonEmptyText(253),
    matches(
      DNS_NAME,
      `${field} must be a valid object name, consisting of lowercase letters, digits, hyphens or dots`,
    ),
  );
}

/** A reference to an object of that kind, such as `{ name: web-tls }`. */
export function objectRef(kind: string) {
  return z.object({ name: objectName('name').describe(`The ${kind}'s name.`) });
}

/** A reference to one key of a Secret. */
export const secretKeyRef = objectRef('Secret').extend({
  key: dataKey('key').describe('The key to select.'),
});

/** A reference to a Secret with a login. */
export const passwordRef = z.object({
  secret: objectRef('Secret').describe('A Secret with the keys username and password.'),
});

export function containerName(field: string) {
  return ruled(
    nonEmptyText(63),
    matches(
      DNS_LABEL,
      `${field} must be a valid container name, consisting of lowercase letters, digits or hyphens`,
    ),
  );
}

/** A key of a ConfigMap or Secret, which is a file's name. */
export function dataKey(field: string) {
  return ruled(
    nonEmptyText(253),
    matches(
      DATA_KEY,
      `${field} must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots`,
    ),
  );
}

/** The annotation of a source that repeats its policy's `spec.change`. */
export const CHANGE = 'fleetreload.dev/change';
export const CHANGE_MAX = 128;

/** The annotation of a source that lets one edit skip its bakes. Its value is the reason. */
export const URGENT = 'fleetreload.dev/urgent';

export const changeName = nonEmptyText(CHANGE_MAX);

export const LABEL_KEY =
  /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/;
const LABEL_KEY_MAX = 317;
export const LABEL_VALUE = /^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$/;

export function labelKey(field: string, example: string) {
  return ruled(
    textField(LABEL_KEY_MAX),
    matches(LABEL_KEY, `${field} must be a valid label key, such as ${example}`),
  );
}

function labelValue(field: string) {
  return ruled(
    textField(63),
    matches(
      LABEL_VALUE,
      `${field} must contain valid label values, consisting of letters, digits, hyphens, underscores or dots`,
    ),
  );
}

const MAX_LABELS = 16;

const MatchLabels = ruled(
  z.record(z.string(), labelValue('matchLabels')).meta({ maxProperties: MAX_LABELS }),
  {
    cel: `self.all(key, key.size() <= ${LABEL_KEY_MAX} && key.matches(${celText(LABEL_KEY)}))`,
    message: 'each key in matchLabels must be a valid label key, such as app or example.com/app',
    holds: (labels) =>
      Object.keys(labels).every((key) => key.length <= LABEL_KEY_MAX && LABEL_KEY.test(key)),
  },
).refine(
  (labels) => Object.keys(labels).length <= MAX_LABELS,
  `matchLabels must have at most ${MAX_LABELS} labels`,
);

type Expression = z.output<typeof Expression>;
const Expression = z.object({
  key: labelKey('key', 'app or example.com/app').describe("The label's key, such as app."),
  operator: z
    .enum(['In', 'NotIn', 'Exists', 'DoesNotExist'])
    .describe('How the label is compared with values.'),
  values: setOf(z.array(labelValue('values')).max(64))
    .optional()
    .describe(
      'The values to compare with. Must be non-empty for In and NotIn, and empty for Exists and DoesNotExist.',
    ),
});

const valuesFitOperator: Rule<Expression> = {
  cel: "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",
  message: 'values must be non-empty for In and NotIn, and empty for Exists and DoesNotExist',
  holds: ({ operator, values = [] }) =>
    (operator === 'In' || operator === 'NotIn') === values.length > 0,
};

/**
 * Selects pods in the policy's namespace. An empty selector would select all pods, so it is
 * rejected.
 */
export const Selector = ruled(
  z.object({
    matchLabels: MatchLabels.optional().describe(
      'Labels that a pod must have, such as {app: checkout}.',
    ),
    matchExpressions: z
      .array(ruled(Expression, valuesFitOperator))
      .max(16)
      .optional()
      .describe('Label requirements that a pod must meet in addition to matchLabels.'),
  }),
  {
    cel: '(has(self.matchLabels) && size(self.matchLabels) > 0) || (has(self.matchExpressions) && size(self.matchExpressions) > 0)',
    message: 'selector must not be empty; specify matchLabels or matchExpressions',
    holds: ({ matchLabels = {}, matchExpressions = [] }) =>
      Object.keys(matchLabels).length + matchExpressions.length > 0,
  },
);
