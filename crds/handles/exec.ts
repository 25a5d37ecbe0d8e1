import { z } from 'zod';
import { containerName } from '../names.ts';
import { handleKind } from './handle-kind.ts';

export const exec = handleKind({
  schema: z.object({
    container: containerName('container').describe(
      'The container in which the command runs, such as httpd.',
    ),
    command: z
      .array(z.string().max(4096))
      .min(1)
      .max(16)
      .describe(
        "The program and its arguments, such as [sh, -c, 'httpd -t && httpd -k graceful']. It runs with the container's user, variables and working directory, after the new files are in place. A changed command only reaches new pods: run kubectl reload pin.",
      ),
  }),
  describe:
    "Reloads the app by running a command in its container. Exit code 0 confirms the reload, unless verify is also set. Any other code refuses the edit, and the command's output is the message.",
  docs: {
    when: 'a command checks and reloads the app: httpd, php-fpm, Caddy, Varnish, BIND, Postfix',
    needs: 'an image with `sh` and basic tools. A command that only sends a signal needs `verify`',
  },
  confirmsReload: true,
  command: (spec) => spec,
  // The command is in the pod's spec, so the sidecar can only ask to run it.
  toWire: ({ container }, timeoutMs) => ({ container, timeoutMs }),
});
