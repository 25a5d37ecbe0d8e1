import { z } from 'zod';
import { containerName } from '../names.ts';
import { oneOf } from './gate-kind.ts';

export type RefusalSpec = z.output<typeof RefusalGate>;
const RefusalGate = z.object({
  container: containerName('container').describe('The container whose log is read.'),
  phrases: z
    .array(z.string().min(1).max(256))
    .min(1)
    .max(8)
    .describe(
      'The gate fails if a log line contains one of these, such as Error reloading config.',
    ),
});

export const refusal = oneOf(RefusalGate, {
  describe:
    "Looks in the app's log for its own word that it has refused the config. The name of this gate is refusal.",
  docs: 'for an app that refuses a bad file, says so in its log, and runs on. A [profile](deliveries.md#profiles) adds it to a generated policy.',
});
