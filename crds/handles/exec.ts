import { z } from 'zod';
import { commandFields } from '../command.ts';
import { isOnlyKill } from './ends-in-signal.ts';
import { handleKind } from './handle-kind.ts';

export const exec = handleKind({
  schema: z.object(commandFields('[httpd, -k, graceful]')),
  describe:
    "Reloads the app by running a command in its container. Exit code 0 confirms the reload, unless verify is also set, or the command's last step only sends a signal, as kill, nginx -s reload and httpd -k graceful do. Any other code refuses the edit, and the command's output is the message.",
  docs: {
    when: 'a command reloads the app: httpd, php-fpm, Caddy, Varnish, BIND, Postfix',
    needs:
      'an image with `sh` and basic tools. Test the files first with [`check`](../reference/reloadpolicy.md#spec.handle.check). A command that only sends a signal needs `verify`',
  },
  confirmsReload: true,
  command: (spec) => spec,
  // The command is in the pod's spec, so the sidecar can only ask to run it.
  toWire: ({ container, command }, timeoutMs) => ({
    container,
    timeoutMs,
    ...(isOnlyKill(command) && { readsNoFiles: true }),
  }),
});
