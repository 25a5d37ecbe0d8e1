// The schema of `spec.preflight`: checks of an edit that run before any pod gets it.

import { z } from 'zod';
import { durationField } from './duration.ts';
import { matches, ruled, setOf, exactlyOneOf } from './rule.ts';

/** Changes that preflight rejects unless the policy lists them in `preflight.allow`. */
const ALLOWABLE_CHANGES = ['Empty'] as const;

const KeySchema = z.object({
  source: z.string().min(1).max(253).describe('The name of the ConfigMap or Secret.'),
  key: z.string().min(1).max(253).describe('JSON where the name ends in .json, else YAML.'),
  schema: z
    .looseObject({})
    .meta({ 'x-kubernetes-preserve-unknown-fields': true })
    .describe(
      'A JSON Schema, of draft 2020-12 where its $schema names no other one. It must hold all that it refers to.',
    ),
});

/** Runs the app's own config check in a pod that gets no traffic. */
const Checker = ruled(
  z.object({
    container: z
      .string()
      .max(63)
      .optional()
      .describe(
        'The container whose image, user, files and variables the check uses. Left out: the first container that reads a source.',
      ),
    command: z
      .array(z.string().max(1024))
      .min(1)
      .max(32)
      .optional()
      .describe(
        "The app's own checker, such as [nginx, -t]. It must end with 0. It runs in no shell.",
      ),
    staysUp: durationField('staysUp', { from: '1s', upTo: '10m' })
      .optional()
      .describe(
        'In place of command: the app itself is started, and must run for this time. A duration from 1s to 10m.',
      ),
    timeout: durationField('timeout', { from: '1s', upTo: '1h' })
      .default('2m')
      .describe(
        'How long the check may take, with the pull of its image. A duration from 1s to 1h.',
      ),
  }),
  exactlyOneOf(
    ['command', 'staysUp'],
    'preflight.command must have exactly one of command and staysUp',
  ),
);
export type Checker = z.output<typeof Checker>;

export const Preflight = z.object({
  jsonSchema: z
    .array(KeySchema)
    .max(16)
    .default([])
    .describe('What keys must look like. The error names the path that does not match.'),
  command: Checker.optional().describe(
    "The app's own checker, or a trial start, in a separate pod. Needs the chart's value jobGate, since the operator makes a Job for it.",
  ),
  maxGrowth: ruled(
    z.string().max(6),
    matches(/^[1-9][0-9]{0,4}%$/, 'maxGrowth must be a percent such as 50%, from 1% to 99999%'),
  )
    .default('90%')
    .describe(
      'How much larger than in stable a key may be. With 50%, a key of 100 KB may grow to 150 KB. A key of up to 16 KiB may have any size.',
    ),
  maxShrink: ruled(
    z.string().max(4),
    matches(/^([1-9][0-9]?|100)%$/, 'maxShrink must be a percent such as 50%, from 1% to 100%'),
  )
    .default('50%')
    .describe(
      'How much smaller than in stable a source may be, all of its keys together. With 50%, a source of 100 KB must keep 50 KB. With 100% there is no limit. A source of up to 1 KiB has no limit either.',
    ),
  allow: setOf(z.array(z.enum(ALLOWABLE_CHANGES)).max(ALLOWABLE_CHANGES.length))
    .default([])
    .describe(
      'What an edit may also do. Empty: make a key empty that has a value in stable, or remove all keys of a source that has several.',
    ),
});
