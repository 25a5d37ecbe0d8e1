/** Creates ReloadRequests with kubectl, as a user without the plugin would. */

import { API_VERSION } from '../../crds/kind.ts';
import { ReloadRequest, type ReloadRequestSpec } from '../../crds/reload-request.ts';
import { kubectl } from './kubectl.ts';

type InNamespace = { readonly namespace: string };
export type RequestFields = Omit<ReloadRequestSpec, 'policy'>;

/** A request for the policy `web`. */
export function requestManifest(fields: object): object {
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadRequest',
    metadata: { generateName: 'web-' },
    spec: { policy: 'web', ...fields },
  };
}

/** Returns the name of the new request. */
export function createRequest(
  { namespace }: InNamespace,
  fields: RequestFields,
  ...flags: readonly string[]
): Promise<string> {
  const args = ['create', '-n', namespace, '-f', '-', '-o', 'jsonpath={.metadata.name}', ...flags];
  return kubectl(args, JSON.stringify(requestManifest(fields)));
}

/** Waits until the operator has answered the request, and returns the request. */
export async function untilAnswered(
  { namespace }: InNamespace,
  name: string,
): Promise<ReloadRequest> {
  const answered = '--for=jsonpath={.status.conditions[0].type}=Accepted';
  const json = await kubectl(['wait', '-n', namespace, `rlr/${name}`, answered, '-o', 'json']);
  return ReloadRequest.parse(JSON.parse(json));
}
