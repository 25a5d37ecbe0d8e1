/**
 * Ten pods with a ReloadPolicy, under load, for the acts of hack/demo. Run it in the project's
 * root.
 */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { type KubeObject, POLICIES, pathIn } from '../../lib/kube/client.ts';
import { ACTS, type Act, type Facts, perform } from '../demo/acts.ts';
import { countServing, type Observer, parseAcks } from '../demo/cluster.ts';
import { kubectl } from '../demo/kubectl.ts';
import { type Load, startLoad } from '../demo/load.ts';
import { type ControlPlane, startControlPlane } from './control-plane.ts';
import { hostPort } from './host-port.ts';
import { installOnNewNode, writePrograms } from './install.ts';
import type { LocalPod } from './node.ts';
import type { Workspace } from './workspace.ts';

export const REQUESTS_A_SECOND = 50;
const REQUEST_TIMEOUT_MS = 30_000;

/** The same acts, with this app's config. An act with a checker needs a container of nginx. */
export const LOCAL_ACTS: readonly Act[] = ACTS.filter((act) => !act.checker).map((act) => ({
  ...act,
  edit: act.edit.replace('hack/demo/', 'hack/local/'),
}));

export type LocalShop = { readonly load: Load; readonly perform: (act: Act) => Promise<Facts> };

export async function startShop(
  workspace: Workspace,
  onStep: (text: string) => void = () => {},
  operatorEnv: Readonly<Record<string, string>> = {},
): Promise<LocalShop> {
  onStep('Starting etcd, the API server and the controller manager');
  const [controlPlane] = await Promise.all([
    startControlPlane(workspace),
    writePrograms(workspace),
  ]);
  onStep('Installing the operator and the webhook');
  const pods = await installOnNewNode(workspace, controlPlane, operatorEnv);

  onStep('Starting ten pods with the sidecar');
  await kubectl('apply', '-f', 'examples/nginx/1-namespace.yaml', '-f', 'hack/local/policy.yaml');
  const observer = observeShop(workspace, controlPlane, pods);
  // The node fills a volume only once.
  await workspace.waitFor('the CA', () =>
    controlPlane.kube.get('/api/v1/namespaces/shop/configmaps/fleetreload-ca'),
  );
  await kubectl('apply', '-f', 'hack/local/web.yaml');
  await workspace.waitFor('the pods', () =>
    kubectl('rollout', 'status', 'deployment/web', '-n', 'shop', '--timeout=10s'),
  );
  await workspace.waitFor('a Healthy policy', async () => {
    const { phase, stableRevision } = observer.status();
    return phase === 'Healthy' && stableRevision;
  });

  // As behind a Service, the Ready pods take turns. Without one, the request fails.
  let turn = 0;
  const nextUrl = () => {
    const urls = listUrls(pods.filter((it) => it.isReady));
    return urls[turn++ % urls.length] ?? '';
  };
  const load = startLoad(nextUrl, REQUESTS_A_SECOND, workspace.signal, REQUEST_TIMEOUT_MS);
  return { load, perform: (act) => perform(act, observer, load) };
}

function observeShop(
  workspace: Workspace,
  { watch }: ControlPlane,
  pods: readonly LocalPod[],
): Observer {
  let status: ReloadPolicyStatus = {};
  watch<KubeObject & { readonly status?: ReloadPolicyStatus }>(
    pathIn(POLICIES, 'shop'),
    ({ object }) => (status = object.status ?? {}),
  );
  const operator = pods.find(({ spec }) => spec.serviceAccountName === 'fleet-reload');
  return {
    status: () => {
      workspace.signal.throwIfAborted();
      return status;
    },
    answers: () => parseAcks(workspace.readLog(`${operator?.metadata.name}/operator`)),
    serving: () => countServing(listUrls(pods)),
  };
}

function listUrls(pods: readonly LocalPod[]): readonly string[] {
  return pods
    .filter(({ metadata }) => metadata.namespace === 'shop')
    .map(({ ip }) => `http://${ip}:${hostPort(8080)}/`);
}
