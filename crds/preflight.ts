// The schema of `spec.preflight`: checks of an edit that run before any pod gets it.

import { z } from 'zod';
import { nonEmptyText, textField, unvalidatedObject } from './basic-fields.ts';
import { durationField } from './duration.ts';
import { eitherOr, matches, ruled, setOf } from './rule.ts';

/** Changes that preflight rejects unless the policy lists them in `preflight.allow`. */
const ALLOWABLE_CHANGES = ['Empty'] as const;

const KeySchema = z.object({
  source: nonEmptyText(253).describe('The name of the ConfigMap or Secret.'),
  key: nonEmptyText(253).describe(
    'The key to validate. If its name ends in .json or .jsonc, it is parsed as JSON, with comments and trailing commas. Otherwise it is parsed as YAML 1.2 with merge keys, so yes and on are strings. Each document that is not empty must match. A schema with fields is refused for other formats, such as .properties and .toml.',
  ),
  schema: unvalidatedObject().describe(
    'A self-contained JSON Schema. Draft 2020-12 is assumed unless $schema specifies another draft. The keyword format is enforced, and its duration is that of ISO 8601, such as PT30S. $dynamicRef is followed if its anchor is unique or belongs to the root schema, and refused otherwise. An invalid schema holds every edit, and kubectl reload lint reports it.',
  ),
});

/** Runs the app's own config check in a pod that gets no traffic. */
const Checker = ruled(
  z.object({
    container: textField(63)
      .optional()
      .describe(
        'The container whose image, user, files and variables the check uses. Defaults to the first container that reads a source.',
      ),
    command: z
      .array(textField(1024))
      .min(1)
      .max(32)
      .optional()
      .describe(
        'A command that validates the config, such as [nginx, -t]. It must exit with status 0. It is not run in a shell.',
      ),
    staysUp: durationField('staysUp', { from: '1s', upTo: '10m' })
      .optional()
      .describe(
        'An alternative to command that starts the app itself and requires it to keep running for this long. A duration from 1s to 10m.',
      ),
    timeout: durationField('timeout', { from: '1s', upTo: '1h' })
      .default('2m')
      .describe(
        'The time limit for the check, including the image pull. A duration from 1s to 1h.',
      ),
  }),
  eitherOr('preflight.command', 'command', 'staysUp'),
);
export type Checker = z.output<typeof Checker>;

export const SIZE_LIMITS = { maxGrowth: '90%', maxShrink: '50%' } as const;

export const Preflight = z.object({
  jsonSchema: z
    .array(KeySchema)
    .max(16)
    .default([])
    .describe('Schemas that keys must conform to. Errors include the path that does not match.'),
  command: Checker.optional().describe(
    "Runs the app's config checker, or starts the app, in a separate pod. Requires the jobGate Helm value, because the check runs as a Job.",
  ),
  maxGrowth: ruled(
    textField(6),
    matches(/^[1-9][0-9]{0,4}%$/, 'maxGrowth must be a percentage from 1% to 99999%'),
  )
    .default(SIZE_LIMITS.maxGrowth)
    .describe(
      'How much a key can grow relative to the stable revision. For example, 50% allows a 100 KB key to grow to 150 KB. Keys of up to 16 KiB are exempt. Secrets are checked only if the limit is below its default.',
    ),
  maxShrink: ruled(
    textField(4),
    matches(/^([1-9][0-9]?|100)%$/, 'maxShrink must be a percentage from 1% to 100%'),
  )
    .default(SIZE_LIMITS.maxShrink)
    .describe(
      'How much the total size of a source can shrink relative to the stable revision. For example, 50% allows a 100 KB source to shrink to 50 KB, and 100% disables the limit. Sources of up to 1 KiB are exempt. Secrets are checked only if the limit is below its default.',
    ),
  allow: setOf(z.array(z.enum(ALLOWABLE_CHANGES)).max(ALLOWABLE_CHANGES.length))
    .default([])
    .describe(
      'Edits to allow that are otherwise rejected. Empty allows clearing a key of a ConfigMap that has several lines in the stable revision, or removing all keys from a ConfigMap that has several. A Secret may always be emptied.',
    ),
});
