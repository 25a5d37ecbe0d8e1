import { Option } from 'commander';
import { oneLine } from '../../lib/text/one-line.ts';

/** The reason is shown beside the verb in the record, in Events and in the policy's status. */
export function reasonOption(): Option {
  return new Option('--reason <text>', 'your reason, as free text; it is saved for other users to read');
}

export type WithReason = { readonly reason?: string };

/** As it is heard, in one line; nothing where none was given. */
export function reasonIn({ reason }: WithReason): { readonly reason?: string } {
  return reason ? { reason: oneLine(reason) } : {};
}
