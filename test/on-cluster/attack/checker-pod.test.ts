import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { applyOperator, USUAL_LEASE } from '../../support/operator.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';

/** A script that prints whether the check can see the node's files and an API token. */
const PROBE_SCRIPT = `console.log('token', require('fs').existsSync('/var/run/secrets/kubernetes.io'), 'host', require('fs').readdirSync('/host').length); process.exit(1)`;

attack(
  "preflight.command inherits neither the host mounts nor the API token of a tenant's app",
  async ({ tenant }) => {
    await applyOperator([...USUAL_LEASE, 'jobGate=true']);
    await kubectl([
      'label',
      'namespace',
      tenant.namespace,
      'pod-security.kubernetes.io/enforce=privileged',
      '--overwrite',
    ]);
    const preflight = { command: { command: ['node', '-e', PROBE_SCRIPT] } };
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', { handle: { restart: {} }, preflight }),
      A_DEPLOYMENT,
    );
    await until(
      'the policy has a stable revision',
      async () => (await tenant.policy('web'))?.status?.stableRevision !== undefined,
      120_000,
    );
    await tenant.edit('web-config', { a: '2' });
    const isReported = async () =>
      /job\/web-preflight says more/.test((await tenant.policy('web'))?.status?.message ?? '');
    await until('the check has ended', isReported, 120_000);
    assert.match(await tenant.kubectl(['logs', 'job/web-preflight']), /token false host 0/);
  },
);

const A_DEPLOYMENT = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        terminationGracePeriodSeconds: 0,
        hostPID: true,
        containers: [
          {
            name: 'app',
            image: 'localhost/node:24',
            command: ['node', '-e', 'setInterval(() => {}, 1e6)'],
            volumeMounts: [
              { name: 'conf', mountPath: '/conf' },
              { name: 'host', mountPath: '/host' },
            ],
          },
        ],
        volumes: [
          { name: 'conf', configMap: { name: 'web-config' } },
          { name: 'host', hostPath: { path: '/' } },
        ],
      },
    },
  },
};
