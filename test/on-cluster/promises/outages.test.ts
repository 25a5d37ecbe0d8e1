/**
 * Outages that only one namespace sees, so that other stories can run beside them.
 * test/on-cluster/disruptive kills the real programs.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { isReady, linesOf, pidOf, restartsOf } from '../../support/containers.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { atRest, succeeds } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import type { TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const WAVES = '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]';
const story = storiesOf(
  nodeKind({
    replicas: 3,
    waves: WAVES,
    maxUnavailable: 2,
    reloadMs: 0,
    source: 'ConfigMap',
    timeout: HANG_TIMEOUT,
  }),
);

story(
  'while the API server refuses to record a wave, no pod gets the edit; then each pod gets it once',
  async (testApp) => {
    const start = await atRest(testApp);
    const rules = refuseWaves(testApp.namespace);
    await kubectl(['apply', '-f', '-'], rules);
    try {
      await until('the API server knows the rule', () => isWaveRefused(testApp));
      await testApp.edit(appConfig('v2'));
      const refusals = () =>
        linesOf(testApp.operator.leader(), 'operator').filter((line) => line.includes(REFUSAL));
      await until('the operator has tried twice to record the wave', () => refusals().length >= 2);
      await testApp.assertNoReloadsSince(start.old);
    } finally {
      await kubectl(['delete', '-f', '-'], rules);
    }
    await succeeds(testApp, start, 'v2');
  },
);

story(
  'a pod that reaches neither the operator nor the API server serves on, and its containers restart on the last good config',
  async (testApp) => {
    assert.equal((await testApp.rollOut(appConfig('v2'))).status?.outcome, 'Succeeded');
    // The ConfigMap itself now has a config that must not come back with the restart.
    assert.equal(
      (await testApp.rollOut(appConfig('v3', { refuse: 'no' }))).status?.outcome,
      'RolledBack',
    );
    const name = testApp.pods()[0]?.metadata.name ?? '';
    const pod = () => testApp.pod(name);
    execFileSync(
      'nsenter',
      ['--net', '--target', String(pidOf(pod(), 'app')), 'nft', '--file', '-'],
      { input: DROP_OUTGOING },
    );
    await testApp.serves('v2');

    const containers = ['fleet-reload', 'app'];
    for (const container of containers) process.kill(pidOf(pod(), container), 'SIGKILL');
    await until(
      'both containers run again',
      () => containers.every((it) => restartsOf(pod(), it) === 1) && isReady(pod()),
    );
    await testApp.serves('v2');
    // The operator may log the end of the old connection late. A new connection would not end.
    await until(
      'the sidecar has no connection to the operator',
      () => !testApp.operator.connected(testApp.namespace).has(name),
    );
  },
);

/** The pod answers probes and requests, and can open no connection to others. */
const DROP_OUTGOING = `table inet outage {
  chain output { type filter hook output priority 0; oifname != "lo" tcp flags & (syn | ack) == syn drop; }
}`;

const REFUSAL = 'the test refuses to record a wave';

function refuseWaves(namespace: string): string {
  return `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: ${namespace} }
spec:
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ${namespace} } }
    resourceRules: [{ apiGroups: [fleetreload.dev], apiVersions: ["*"], operations: [UPDATE], resources: [reloadpolicies/status] }]
  validations: [{ expression: "!has(object.status.wave)", message: ${REFUSAL} }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: ${namespace} }
spec: { policyName: ${namespace}, validationActions: [Deny] }
`;
}

function isWaveRefused({ namespace }: TestApp): Promise<boolean> {
  const patch = [
    '--subresource=status',
    '--type=merge',
    '--patch={"status":{"wave":1}}',
    '--dry-run=server',
  ];
  return kubectl(['patch', 'reloadpolicy/web', '-n', namespace, ...patch]).then(
    () => false,
    (error: Error) => error.message.includes(REFUSAL),
  );
}
