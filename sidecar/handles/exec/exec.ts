/** The handle `exec` reloads the app by the policy's command, which runs in the app's container. */

import { integer, string } from '../frame-fields.ts';
import { handleRunner } from '../kind.ts';
import { checkLoop, findLoopFault, runCommand } from './run-command.ts';

type Exec = {
  readonly container: string;
  /** The policy's `handle.timeout`. */
  readonly timeoutMs: number;
  /** The command is only `kill`. */
  readonly readsNoFiles?: true;
};

const NAMES = { field: 'handle.exec', noun: 'command' };

export const exec = handleRunner({
  isIdempotent: true,
  isBlindToStart: true,
  confirmsEarly: true,
  mayReadFiles: (handle: Exec) => !handle.readsNoFiles,
  recheckMs: 60_000,
  read: (fields): Exec => ({
    container: string(fields['container'], 'container', 253),
    timeoutMs: integer(fields['timeoutMs'], 'timeoutMs', 1, 24 * 3600 * 1000),
    ...(fields['readsNoFiles'] === true && { readsNoFiles: true }),
  }),
  name: () => 'the command',
  findFault: (handle, _containerId, context) => findLoopFault({ ...handle, ...NAMES }, context),
  precheck: async (handle, _containerId, context) =>
    (await checkLoop({ ...handle, ...NAMES }, context)) ?? { kind: 'seen', before: null },
  fire: async (handle, _before, context) => {
    const at = context.wallClock();
    const failure = await runCommand({ ...handle, ...NAMES }, context);
    return failure ?? { kind: 'fired', at, proved: true };
  },
});
