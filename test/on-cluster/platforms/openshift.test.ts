/**
 * Each pod must run as a user of its namespace's range. The suite's API server also checks owner
 * references as OpenShift's does.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';
import { type Pod, pidOf } from '../../support/containers.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { CHART, PATIENT_VALUES, SYSTEM } from '../../support/operator.ts';
import { createPlainNginx, REPLICAS } from '../../support/plain-nginx.ts';
import { workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { rollOutByRestart, runHelmTest, uninstall } from './platform.ts';
import { enforceUserRanges, firstUserOf } from './user-ranges.ts';

const OPTIONS = { values: [...PATIENT_VALUES, 'externalConfig.enabled=true'] };
const NO_USER = { seccompProfile: { type: 'RuntimeDefault' } };

await uninstall('--no-hooks');
after(await enforceUserRanges());

function assertAssignedUser(pod: Pod, container: string): void {
  const status = readFileSync(`/proc/${pidOf(pod, container)}/status`, 'utf8');
  assert.match(status, new RegExp(`^Uid:\t${firstUserOf(pod.metadata.namespace)}\t`, 'm'));
}

story(
  'our pods run as the assigned user, and helm test passes',
  async ({ operator }) => {
    for (const pod of operator.pods()) assertAssignedUser(pod, 'operator');
    for (const pod of operator.webhooks()) assertAssignedUser(pod, 'webhook');
    await runHelmTest();
  },
  OPTIONS,
);

story(
  "the sidecar runs as the app's assigned user, and its signal reloads the app",
  async (stage) => {
    const web = await createPlainNginx(stage, {
      annotations: { 'fleetreload.dev/delivery': 'Reload' },
      securityContext: NO_USER,
    });
    await web.protect();
    const { status, stderr } = await web.runCommand(
      `kubectl reload pin --all -n ${stage.namespace}`,
    );
    assert.equal(status, 0, stderr);
    await web.isWhole(REPLICAS);
    for (const pod of web.pods()) assertAssignedUser(pod, 'fleet-reload');
    await web.edit('v2');
    await web.allServe('v2');
    assert.equal(web.seen.size, 2 * REPLICAS, 'the edit replaced no pod');
  },
  OPTIONS,
);

story(
  'an edit replaces pods, and the uninstall Job returns a detached pod, but can delete none',
  async (stage) => {
    const workload = workloadOf('web');
    Object.assign(workload.spec.template.spec, { securityContext: NO_USER });
    const shop = await rollOutByRestart(stage, workload);
    await kubectl(['delete', 'deployment/fleet-reload', '-n', SYSTEM, '--cascade=foreground']);

    // The operator leaves a pod like this if it is uninstalled in the middle of a wave.
    const uid = await shop.run('get', 'deployment/web', '-o', 'jsonpath={.metadata.uid}');
    const [
      {
        metadata: { name, labels },
      },
    ] = shop.pods() as [Pod];
    const metadata = {
      labels: { 'pod-template-hash': `detached-${labels?.['pod-template-hash']}` },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid, controller: true },
      ],
    };
    await shop.run('patch', 'pod', name, '--type=merge', '-p', JSON.stringify({ metadata }));
    await shop.isWhole(3);
    await uninstall();
    await shop.isWhole(2);

    const hook = await onCluster(
      'helm',
      'template',
      'fleet-reload',
      CHART,
      '-n',
      SYSTEM,
      '-s',
      'templates/uninstalled.yaml',
    );
    // Helm has removed the Job's account and rules by now.
    await kubectl(['apply', '-f', '-'], hook);
    stage.t.after(() => kubectl(['delete', '-f', '-'], hook));
    const asJob = `--as=system:serviceaccount:${SYSTEM}:fleet-reload-gone`;
    await shop.wait('a delete is refused', async () => {
      const answer = await shop
        .run('delete', 'pods', '--all', '--dry-run=server', asJob)
        .catch(String);
      return answer.includes('the uninstall Job cannot delete pods');
    });
  },
  OPTIONS,
);
