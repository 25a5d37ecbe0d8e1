import { InvalidArgumentError, Option } from 'commander';
import { WAVES_MAX } from '../../crds/action.ts';
import { DURATION } from '../../crds/duration.ts';
import { oneLine } from '../../lib/text/one-line.ts';

/** The reason is shown next to the action in the Reload, in Events and in the policy's status. */
export function reasonOption(): Option {
  return new Option('--reason <text>', 'your reason, as free text; it is saved for other users to read');
}

export type WithReason = { readonly reason?: string };

/** The reason on one line, as the operator acknowledges it. The result is empty if no reason was given. */
export function reasonField({ reason }: WithReason): { readonly reason?: string } {
  return reason ? { reason: oneLine(reason) } : {};
}

export function waveOption(description: string): Option {
  return new Option('--wave <number>', description).argParser((text: string) => {
    const wave = /^[0-9]{1,2}$/.test(text) ? Number(text) : 0;
    if (wave < 1 || wave > WAVES_MAX) throw new InvalidArgumentError(`Waves are 1 to ${WAVES_MAX}.`);
    return wave;
  });
}

/** Checks the value of a duration option, and returns it unchanged. */
export function parseDuration(text: string): string {
  if (!DURATION.test(text)) throw new InvalidArgumentError('A duration is such as 30s or 1h30m.');
  return text;
}
