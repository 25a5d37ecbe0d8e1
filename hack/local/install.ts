/** Starts the node, and installs deploy/install.yaml on it. */

import { readFileSync } from 'node:fs';
import { stop as stopEsbuild } from 'esbuild';
import { type Document, parseAllDocuments, type YAMLMap, type YAMLSeq } from 'yaml';
import { applyText, kubectl } from '../demo/kubectl.ts';
import { imageFiles, PROGRAMS, processOf } from '../images/programs.ts';
import type { ControlPlane } from './control-plane.ts';
import { hostPort } from './host-port.ts';
import { type LocalPod, startNode } from './node.ts';
import type { Workspace } from './workspace.ts';

/** Writes three bundles of our images, and the two programs of this folder. */
export async function writePrograms(workspace: Workspace): Promise<void> {
  const files = {
    'app/operator.mjs': PROGRAMS.operator.files['app/operator.mjs'],
    'app/webhook.mjs': PROGRAMS.operator.files['app/webhook.mjs'],
    ...PROGRAMS.sidecar.files,
    'app/app.cjs': 'hack/local/app.ts',
    'app/pod-network.cjs': 'hack/local/pod-network.ts',
  };
  for (const { path, bytes } of await imageFiles({ files, needsKoffi: true }, process.arch))
    workspace.write(path, bytes);
  // Its process would keep hundreds of megabytes.
  await stopEsbuild();
}

/** Resolves when the operator and the webhook are Ready. Returns the node's pods. */
export async function installOnNewNode(
  workspace: Workspace,
  controlPlane: ControlPlane,
  operatorEnv: Readonly<Record<string, string>> = {},
): Promise<readonly LocalPod[]> {
  const webhookAddress = `${workspace.subnet}.3`;
  const hosts = {
    'fleet-reload.fleet-reload-system.svc': `${workspace.subnet}.2`,
    'fleet-reload-webhook.fleet-reload-system.svc': webhookAddress,
  };
  const entrypoints = {
    'localhost/fleet-reload-operator:dev': processOf(PROGRAMS.operator).entrypoint,
    'localhost/fleet-reload-sidecar:dev': processOf(PROGRAMS.sidecar).entrypoint,
  };
  const pods = await startNode({ ...controlPlane, workspace, hosts, entrypoints });
  // On a busy machine, the API server can time out while it compiles the rules of a CRD.
  await workspace.waitFor('the CRDs', () =>
    kubectl('apply', '--server-side', '--validate=false', '-f', 'crds/'),
  );
  await workspace.waitFor('established CRDs', () =>
    kubectl('wait', '--for=condition=Established', '-f', 'crds/'),
  );
  // With the usual Lease, the only replica could lose it on a busy machine.
  const manifests = readFileSync('deploy/install.yaml', 'utf8')
    .replace(/--lease-duration=\w+/, '--lease-duration=2m')
    .replace(/--renew-deadline=\w+/, '--renew-deadline=100s');
  const objects = parseAllDocuments(manifests);
  for (const object of objects) adaptToNode(object, webhookAddress);
  const operator = objects.find(
    (it) => it.get('kind') === 'Deployment' && it.getIn(['metadata', 'name']) === 'fleet-reload',
  );
  for (const [name, value] of Object.entries(operatorEnv))
    operator?.addIn(['spec', 'template', 'spec', 'containers', 0, 'env'], { name, value });
  await applyText(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  await workspace.waitFor(
    'the operator and the webhook',
    async () => pods.filter((it) => it.isReady).length === 2,
  );
  return pods;
}

/**
 * No kube-proxy runs. So each program has one replica, and the API server calls the webhook's pod
 * directly.
 */
function adaptToNode(object: Document, webhookAddress: string): void {
  const kind = object.get('kind');
  if (kind === 'Deployment') object.setIn(['spec', 'replicas'], 1);
  if (kind === 'Service' && object.getIn(['metadata', 'name']) === 'fleet-reload-webhook') {
    object.setIn(['spec', 'type'], 'ExternalName');
    object.setIn(['spec', 'externalName'], webhookAddress);
  }
  if (kind !== 'MutatingWebhookConfiguration') return;
  for (const entry of (object.get('webhooks') as YAMLSeq<YAMLMap>).items) {
    entry.setIn(['clientConfig', 'service', 'port'], hostPort(9443));
    // After a timeout on a busy machine, a pod would have no sidecar.
    entry.set('timeoutSeconds', 30);
  }
}
