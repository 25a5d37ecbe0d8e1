import { z } from 'zod';
import { nonEmptyText } from '../basic-fields.ts';
import { containerName } from '../names.ts';
import { oneOf } from './gate-kind.ts';

export type RefusalSpec = z.output<typeof RefusalGate>;
export const RefusalGate = z.object({
  container: containerName('container').describe('The container whose log is read.'),
  phrases: z
    .array(nonEmptyText(256))
    .min(1)
    .max(8)
    .describe(
      'The gate fails if a log line contains one of these, such as Error reloading config.',
    ),
  ignore: z
    .array(nonEmptyText(256))
    .max(8)
    .optional()
    .describe('A log line does not count if it also contains one of these.'),
});

export const refusal = oneOf(RefusalGate, {
  describe:
    "Searches the app's log for a message indicating that it rejected the config. This gate is named refusal.",
  docs: 'for an app that logs an error and keeps running when it rejects a file. A [profile](protect.md#profiles) adds it to a generated policy. The gate reads at most 1 MiB of a log every 5 seconds, and reports `NotJudged` if it skipped lines and found no refusal.',
});
