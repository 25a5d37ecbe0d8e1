/** The field `fleet` of a ReloadClass, and the labels that put a namespace into a fleet. */

import { z } from 'zod';
import { count, positiveInt, textField } from './basic-fields.ts';
import { durationField } from './duration.ts';
import { ruled } from './rule.ts';

/** This label of a Namespace names the ReloadClass of its fleet. */
export const FLEET_LABEL = 'fleetreload.dev/fleet';
/** This label of a Namespace is a whole number. Lower stages go first, and no stage means last. */
export const STAGE_LABEL = 'fleetreload.dev/stage';

const SOURCE_PATTERN = '^(ConfigMap|Secret)/[-.a-z0-9*]+$';

const SharedSource = ruled(textField(263), {
  cel: `self.matches('${SOURCE_PATTERN}')`,
  message:
    'write a source as ConfigMap/NAME or Secret/NAME, such as ConfigMap/base or ConfigMap/*-config',
  holds: (source) => new RegExp(SOURCE_PATTERN).test(source),
});

export const FleetSpec = z.object({
  maxConcurrent: positiveInt()
    .optional()
    .describe(
      'The maximum number of rollouts that replace pods at the same time. A rollout counts for at most ten minutes. With a limit above 1, no namespace gets all of it. Rollbacks, retries, urgent edits and unlisted Secrets never wait. If omitted, there is no limit.',
    ),
  sources: z
    .array(SharedSource)
    .max(16)
    .default([])
    .describe(
      'The sources whose changes are shared, such as ConfigMap/base. A * stands for any text, as in ConfigMap/*-config, and all that one entry matches count as one source. A shared change starts in one namespace, follows the stages, and stops if it fails. List a Secret only if all namespaces of the fleet may know its value.',
    ),
  maxFailures: count()
    .default(0)
    .describe(
      'The number of namespaces in which a shared change can fail without stopping it in the others.',
    ),
  maxWait: durationField('maxWait', { from: '1s', upTo: '720h' })
    .default('5m')
    .describe(
      'How long a change waits to arrive in an earlier stage. After that it starts without that stage, with a warning. A duration from 1s to 720h.',
    ),
});
