import { z } from 'zod';
import { SIGNALS } from '../access.ts';
import { containerName } from '../names.ts';
import { handleKind } from './handle-kind.ts';

export const signal = handleKind({
  schema: z.object({
    signal: z.enum(SIGNALS).default('SIGHUP').describe('The signal that makes the app reload.'),
    container: containerName('container')
      .optional()
      .describe(
        'The container that the process runs in, such as nginx. If omitted, the process is found by its name alone.',
      ),
    process: z
      .string()
      .min(1)
      .max(15)
      .describe(
        'The name of the process, such as nginx. The signal is sent to the oldest process with this name whose parent has a different name. Limited to 15 bytes, as in /proc/PID/comm.',
      ),
  }),
  describe: 'Reloads the app by sending a signal. Requires shareProcessNamespace: true on the pod.',
  docs: {
    when: 'the app reloads on SIGHUP, USR1, USR2 or WINCH: nginx, haproxy, many daemons',
    needs:
      '`shareProcessNamespace: true`, and a sidecar that runs as the same user as the app. The webhook sets both',
  },
  target: ({ signal: by, process, container }) => ({ by, process, container }),
  hasWorkers: true,
  toWire: ({ signal: signalName, process, container }) => ({
    signal: signalName,
    process,
    container: container ?? null,
  }),
});
