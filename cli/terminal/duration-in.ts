import { InvalidArgumentError } from 'commander';
import { DURATION } from '../../crds/duration.ts';

/** Of an option. */
export function durationIn(text: string): string {
  if (!DURATION.test(text)) throw new InvalidArgumentError('A duration is such as 30s or 1h30m.');
  return text;
}
