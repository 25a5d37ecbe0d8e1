import { z } from 'zod';
import { commandFields } from '../command.ts';
import { durationField } from '../duration.ts';
import type { Command } from '../handles/handle-kind.ts';
import { gateName, roundFields, severalOf } from './gate-kind.ts';

export type ExecSpec = z.output<typeof ExecGate>;
const ExecGate = z.object({
  name: gateName(),
  ...commandFields('[nslookup, db.shop.test, 127.0.0.1]'),
  timeout: durationField('timeout', { from: '1s', upTo: '1m' })
    .default('5s')
    .describe(
      'The time after which the command is killed, and counts as failed. A duration from 1s to 1m.',
    ),
  ...roundFields(),
});

export const MAX_EXEC_GATES = 4;

export const exec = severalOf(ExecGate, {
  maxGates: MAX_EXEC_GATES,
  describe:
    "Commands that must exit with 0 in every updated pod while a wave is baking. They also run in pods on stable, for comparison. Requires a handle that reloads, and sh in the container's image. A ReloadClass cannot set this field.",
  docs: 'runs [a command](gates.md#a-command-as-a-gate) in each pod that has the sidecar, such as a DNS lookup or a login. It must exit with 0, and is judged like `http`.',
});

/** Pods that start on an edit run `handle.check` as a gate. No other gate's name can have a dot. */
export const CHECK_GATE = 'handle.check';

export function commandOfGate({ name, container, command }: ExecSpec): Command {
  return { container, command, field: name === CHECK_GATE ? name : `gates.exec[${name}]` };
}
