/** The LogKey kind: the key of an encrypted log in a Reload. */

import { z } from 'zod';
import { textField } from './basic-fields.ts';
import type { Kind } from './kind.ts';

export const logKeyKind: Kind = {
  kind: 'LogKey',
  plural: 'logkeys',
  shortName: 'rlk',
  isInternal: true,
  description:
    "A LogKey holds the key of the encrypted log in a Reload. The operator creates it. Do not grant access to it: an admission policy gives the key to users who are allowed to read the pod's log.",
  spec: z
    .object({
      pod: textField(253).describe('The name of the pod that wrote the log.'),
      key: textField(64).describe('The AES-256 key, in hexadecimal.'),
    })
    .describe('The key, and the pod whose log it protects.'),
  columns: [{ name: 'Pod', type: 'string', jsonPath: '.spec.pod' }],
};
