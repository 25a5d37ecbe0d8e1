import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aDeployment } from './pods.ts';

const REPLICAS = 12;

attack(
  'a tenant copies the annotations of a pod into its template: a wave of one pod stays one pod',
  async ({ tenant }) => {
    const waves = [{ upTo: 1, bake: '10m' }, { upTo: '100%' }];
    // The webhook records a pod's slot in this annotation. In a template, it makes all pods claim
    // the same slot.
    const slot = { 'fleetreload.dev/slot': 'copied' };
    await tenant.apply(
      aSource('web-config', { a: '1' }),
      aPolicy('web', { handle: { restart: {} }, waves }),
      aDeployment('web', slot),
    );
    const status = async () => (await tenant.policy('web'))?.status;
    const scale = (replicas: number) =>
      tenant.kubectl(['scale', 'deployment/web', `--replicas=${replicas}`]);
    await until(
      'the source is adopted',
      async () => (await status())?.stableRevision !== undefined,
      60_000,
    );
    await scale(3);
    await tenant.kubectl(['rollout', 'status', 'deployment/web', '--timeout=120s']);

    await tenant.edit('web-config', { a: '2' });
    await until(
      'the canary bakes',
      async () => (await status())?.bakeStartTime !== undefined,
      120_000,
    );
    await scale(0);
    await until('all pods are gone', async () => (await revisions()).length === 0, 60_000);
    await scale(REPLICAS);
    await until('all pods are made', async () => (await revisions()).length === REPLICAS, 60_000);
    const candidate = (await status())?.candidateRevision;
    assert.ok(candidate);
    assert.ok((await revisions()).some(Boolean), 'no pod is pinned');
    assert.ok((await revisions()).filter((revision) => revision === candidate).length <= 1);

    async function revisions(): Promise<readonly string[]> {
      const { items } = JSON.parse(
        await tenant.kubectl(['get', 'pods', '-l', 'app=web', '-o', 'json']),
      ) as {
        readonly items: readonly AnnotatedPod[];
      };
      return items.map(({ metadata }) => metadata.annotations?.['fleetreload.dev/revision'] ?? '');
    }
  },
);

type AnnotatedPod = {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
};
