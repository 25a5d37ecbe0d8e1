/** The fields of a policy that say when pods get an edit: `waves`, `trigger` and `windows`. */

import { z } from 'zod';
import { nonEmptyText, textField } from './basic-fields.ts';
import { DURATION, durationField, millis } from './duration.ts';
import { labelKey } from './names.ts';
import { celText, matches, type Rule, ruled } from './rule.ts';

/** A number of pods, or a percentage of all pods of a policy. */
export type Share = number | `${number}%`;

/** 1% to 100%, in order. */
const PERCENTS: readonly string[] = Array.from({ length: 100 }, (_, i) => `${i + 1}%`);
/**
 * `PERCENTS` as a CEL list. API servers up to 1.33 reject a regular expression on an int-or-string
 * field: they ignore `maxLength`, and estimate the cost for a string of 3 MB.
 */
export const CEL_PERCENTS = JSON.stringify(PERCENTS);
/** The largest count. A policy never has this many pods. */
const MAX_COUNT = 100_000;

/** The schema of `3` or `10%`. `0%` is rejected: write the count 0, if `atLeast` allows it. */
export function shareField(field: string, { atLeast }: { readonly atLeast: 0 | 1 }) {
  const share = z
    .union([z.int(), textField(32) as z.ZodType<Share & string>])
    .meta({ 'x-kubernetes-int-or-string': true, maxLength: 32 });
  return ruled(share, {
    cel: `type(self) == int ? self >= ${atLeast} && self <= ${MAX_COUNT} : self in ${CEL_PERCENTS}`,
    message: `${field} must be an integer from ${atLeast} to ${MAX_COUNT} (without quotes), or a percentage from 1% to 100%`,
    holds: (value) =>
      typeof value === 'number' ? value >= atLeast && value <= MAX_COUNT : PERCENTS.includes(value),
  });
}

type Wave = z.output<typeof Wave>;
const Wave = z.object({
  upTo: shareField('upTo', { atLeast: 1 }).describe(
    'The total number of pods to update by the end of this wave, including earlier waves. Can be a number, such as 1, or a percentage of all pods, such as 10%, rounded up.',
  ),
  bake: durationField('bake', { from: '0s', upTo: '24h' })
    .default('30s')
    .describe(
      'How long the gates must keep passing after the last pod in the wave is updated. A duration from 0s to 24h.',
    ),
  minBake: durationField('minBake', { from: '30s', upTo: '24h' })
    .optional()
    .describe(
      'If set, the bake can end after this time, once the gates have seen enough. The time saved is added to the last bake. It has no effect in the last wave, or with 20 pods or more. A duration from 30s to 24h.',
    ),
  approval: z
    .enum(['Required'])
    .optional()
    .describe(
      'If Required, the wave does not start until it is approved by a ReloadRequest. This also works for the first wave.',
    ),
  spread: labelKey('spread', 'topology.kubernetes.io/zone')
    .optional()
    .describe(
      'A node label, such as topology.kubernetes.io/zone. The wave selects pods evenly across its values.',
    ),
});

// In CEL, `[value].all(name, …)` gives a value a name: it is computed once.

/**
 * Counts must rise, and percents must rise. A count is not compared with a percent here, because
 * that needs the number of pods.
 */
const countsRise: Rule<readonly Wave[]> = {
  cel: '[self.map(w, type(w.upTo) == int, int(w.upTo))].all(counts, counts.isSorted() && counts.all(a, counts.exists_one(b, a == b)))',
  message: 'pod counts in upTo must increase with each wave',
  holds: (waves) =>
    isStrictlyRising(waves.flatMap(({ upTo }) => (typeof upTo === 'number' ? [upTo] : []))),
};
const percentsRise: Rule<readonly Wave[]> = {
  cel: `[${CEL_PERCENTS}].all(percents, self.map(w, w.upTo in percents, w.upTo) == percents.filter(p, self.exists(w, w.upTo == p)))`,
  message: 'percentages in upTo must increase with each wave',
  holds: (waves) =>
    isStrictlyRising(
      waves.flatMap(({ upTo }) => (typeof upTo === 'string' ? [Number.parseInt(upTo, 10)] : [])),
    ),
};

/**
 * A revision that passes the last gate becomes stable for all pods. So the last wave must test it
 * on all pods.
 */
const lastWaveReachesAll: Rule<readonly Wave[]> = {
  cel: "self.size() == 0 || self[self.size() - 1].upTo == '100%'",
  message: 'the last wave must reach 100%',
  holds: (waves) => waves.length === 0 || waves.at(-1)?.upTo === '100%',
};

export const Waves = ruled(
  z.array(Wave).min(1).max(16),
  countsRise,
  percentsRise,
  lastWaveReachesAll,
);

function isStrictlyRising(numbers: readonly number[]): boolean {
  return numbers.every((number, i) => i === 0 || number > (numbers[i - 1] ?? 0));
}

const TriggerFields = z.object({
  quiet: durationField('quiet', { from: '0s', upTo: '10m' })
    .optional()
    .describe(
      'How long to wait for further edits before starting a rollout. Defaults to 0s if the policy has one source, and 2s otherwise. A duration from 0s to 10m.',
    ),
  maxWait: durationField('maxWait', { from: '0s', upTo: '1h' })
    .default('30s')
    .describe(
      'The maximum delay between the first edit and the start of the rollout, even if edits keep arriving. A duration from 0s to 1h.',
    ),
  minInterval: durationField('minInterval', { from: '0s', upTo: '24h' })
    .default('0s')
    .describe('The minimum time between the starts of two rollouts. A duration from 0s to 24h.'),
  renewalInterval: durationField('renewalInterval', { from: '0s', upTo: '24h' })
    .default('10m')
    .describe(
      'The minimum time between pod replacements for automatically renewed Secrets. A duration from 0s to 24h.',
    ),
});

/** This rule skips invalid durations, because the fields' own rules report them. */
const quietIsAtMostMaxWait: Rule<z.output<typeof TriggerFields>> = {
  cel: `!has(self.quiet) || !self.quiet.matches(${celText(DURATION)}) || !self.maxWait.matches(${celText(DURATION)}) || duration(self.quiet) <= duration(self.maxWait)`,
  message: 'trigger.quiet must not be longer than trigger.maxWait',
  holds: ({ quiet, maxWait }) =>
    quiet === undefined ||
    !DURATION.test(quiet) ||
    !DURATION.test(maxWait) ||
    millis(quiet) <= millis(maxWait),
};

export const Trigger = ruled(TriggerFields, quietIsAtMostMaxWait);

/** Checks only the characters and the number of fields. The operator checks the values. */
const CRON = /^[-0-9A-Za-z*/,#?]+( +[-0-9A-Za-z*/,#?]+){4}$/;
const TIME_ZONE = /^[A-Za-z0-9_+-]+(\/[A-Za-z0-9_+-]+)*$/;

const Window = z.object({
  cron: ruled(
    nonEmptyText(128),
    matches(
      CRON,
      'cron must have five fields (minute, hour, day of month, month and day of week), such as 0 2 * * 1-5',
    ),
  ).describe(
    'When the window opens, in cron format: minute, hour, day of month, month and day of week. For example, 0 2 * * 1-5 is 02:00 from Monday to Friday.',
  ),
  duration: durationField('duration', { from: '1m', upTo: '168h' }).describe(
    'How long the window stays open. A duration from 1m to 168h.',
  ),
  timeZone: ruled(
    nonEmptyText(64),
    matches(TIME_ZONE, 'timeZone must be an IANA time zone name, such as Europe/Berlin'),
  )
    .default('UTC')
    .describe(
      'The IANA time zone for cron, such as Europe/Berlin. Daylight saving time is taken into account.',
    ),
});

export const Windows = z.array(Window).min(1).max(16);
