import { z } from 'zod';
import { messageField, LISTED_MESSAGE_MAX } from './message.ts';
import { revisionName } from './revision.ts';
import { templateFields } from './template.ts';
import { time } from './time.ts';

export const RELEASES_MAX = 10;

/** A release of a Deployment, of a policy with `releases: Canary`. */
export const Release = z.object({
  ...templateFields,
  spec: z.string().max(16).describe('A digest of the spec of its pods, without annotations and hashes of config.'),
  state: z
    .enum(['Proving', 'Failed', 'Passed'])
    .describe(
      'Proving: new pods wait for the first one. Failed: the first one failed, and the others wait until the release is undone. Passed: no pod waits.',
    ),
  revision: revisionName('revision').optional().describe('The revision with which its pods start. Another one is another try.'),
  since: time().describe('Since when.'),
  readyAt: time().optional().describe('When the first pod was Ready. The others wait for two minutes more at most.'),
  message: messageField(LISTED_MESSAGE_MAX).optional().describe('Why it failed, or why no pod waited.'),
});
