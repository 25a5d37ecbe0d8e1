/**
 * The demo for Linux without root and without containers. It needs KUBE_BIN and KUBECTL, which
 * `make demo` provides.
 */

import { readFileSync } from 'node:fs';
import { styleText } from 'node:util';
import type { FleetApp } from '../demo/cluster.ts';
import { performFleetAct } from '../demo/fleet-act.ts';
import { applyText, kubectl } from '../demo/kubectl.ts';
import { reportEdit, reportTotals } from '../demo/report.ts';
import { runAsMain, say, seconds, title } from '../demo/screen.ts';
import { LOCAL_ACTS, REQUESTS_A_SECOND, startShop } from './shop.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

/** No Helm release here, because the stand-in for the kubelet cannot replace pods. */
const RELOADING_APP: FleetApp = {
  subject: 'One typo',
  source: 'ConfigMap/web-config',
  policy: 'web',
  install: async (namespace) => {
    await applyIn(namespace, 'policy.yaml');
    const flags = ['-n', namespace, '--timeout=2m'];
    // A pod that starts before the CA exists gets it only much later.
    await kubectl('wait', '--for=create', 'configmap/fleetreload-ca', ...flags);
    await applyIn(namespace, 'web.yaml');
    await kubectl('rollout', 'status', 'deployment/web', ...flags);
  },
  deliverTypo: (namespace) => applyIn(namespace, 'edits/2-bad.yaml'),
};

await runAsMain(async () => {
  const workspace = createWorkspace();
  try {
    return await runDemo(workspace);
  } finally {
    await workspace.close();
  }
});

/** Returns true if every promise was kept. */
async function runDemo(workspace: Workspace): Promise<boolean> {
  const startedAt = Date.now();
  say(styleText('bold', 'Fleet Reload: a bad change stops at one pod'));
  say('The pods of this demo are local processes, not containers.');
  say('Real: etcd, API server, controller manager, operator, webhook and sidecars.');
  say('Stand-ins: the kubelet, the scheduler and the network.');
  say();
  const shop = await startShop(workspace, (step) => say(styleText('gray', `${step} …`)));
  say(`The setup took ${seconds(Date.now() - startedAt)}.`);

  say();
  say(`Ten pods of a web app with a ReloadPolicy, under ${REQUESTS_A_SECOND} requests a second.`);
  say('They reload without a restart. Each step applies a file of hack/local/edits.');
  say('The demo shortens the bakes. For waves that are safe to copy, see examples/nginx.');
  const broken: string[] = [];
  for (const [index, act] of LOCAL_ACTS.entries()) {
    title(index + 1, act.title);
    broken.push(...reportEdit(act, await shop.perform(act)));
  }
  broken.push(...(await performFleetAct(LOCAL_ACTS.length + 1, RELOADING_APP)));
  say();
  return reportTotals(await shop.load.report(), broken);
}

/** Applies a file of this folder in another namespace than `shop`, with one pod. */
function applyIn(namespace: string, file: string): Promise<void> {
  const manifests = readFileSync(`hack/local/${file}`, 'utf8');
  return applyText(
    manifests.replaceAll(/\bshop\b/g, namespace).replace(/replicas: \d+/, 'replicas: 1'),
  );
}
