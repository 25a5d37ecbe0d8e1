/** The handle `http` reloads the app with an HTTP request on the pod's loopback. */

import { METHODS } from '../../../crds/access.ts';
import { errorSummary } from '../../../lib/text/one-line.ts';
import { failed } from '../../state/work.ts';
import { checkPort } from '../check-port.ts';
import { integer, list, object, oneOf, path, readAccess, string } from '../frame-fields.ts';
import { type HandleContext, handleRunner, readKeyText } from '../kind.ts';
import { askApp } from '../loopback.ts';

/**
 * `read` parses the operator's frame. `precheck` runs before the files change, and returns `seen`
 * if it passes. `fire` sends the request. `before` is null, because only the handle `signal`
 * records the app's processes.
 */
export const http = handleRunner({
  read: (fields) => ({
    port: integer(fields['port'], 'port', 1, 65535),
    path: path(fields['path']),
    method: oneOf(fields['method'], 'method', METHODS),
    headers: list(fields['headers'], 'headers', 64).map((value) => {
      const header = object(value, 'header');
      return {
        name: string(header['name'], 'name', 256),
        value: string(header['value'], 'value', 8192),
      };
    }),
    ...(fields['bodyKey'] !== undefined && { bodyKey: string(fields['bodyKey'], 'bodyKey', 253) }),
    ...readAccess(fields),
  }),
  name: ({ method, path: urlPath }) => `${method} ${urlPath}`,
  sendsKey: ({ bodyKey }, key) => key === bodyKey,
  findFault: ({ port }, _containerId, { proc }) => checkPort(port, proc),
  precheck: async ({ verify, bodyKey, port }, _containerId, context) => {
    if (verify?.kind === 'workers')
      return failed('verify.workers needs handle.signal, which names the process');
    const body = readBody(bodyKey, context);
    if (typeof body !== 'string') return body;
    const fault = await checkPort(port, context.proc);
    return fault === null ? { kind: 'seen', before: null } : failed(fault, { absent: true });
  },
  /** If the app refuses, the message has the HTTP status and the first line of the body. */
  fire: async (handle, _before, context) => {
    const firedAt = context.wallClock();
    const body = readBody(handle.bodyKey, context);
    if (typeof body !== 'string') return body;
    const answer = await askApp({ ...handle, body }, context);
    if (answer.kind === 'answer') return { kind: 'fired', at: firedAt };
    if (answer.login !== 'unavailable') return answer;
    // A fix must reach a crashed app even while the token server is down.
    return { ...answer, absent: (await checkPort(handle.port, context.proc)) !== null };
  },
});

/**
 * Returns the request's body, which is the value of this key in the new revision. Returns a failure
 * if the key cannot be read.
 */
function readBody(key: string | undefined, context: HandleContext) {
  try {
    return key === undefined ? '' : readKeyText(key, context, 'handle.http.body');
  } catch (error) {
    return failed(errorSummary(error));
  }
}
