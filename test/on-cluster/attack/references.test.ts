/**
 * `attack` itself checks that the operator does not restart or lose its Lease, and that edits in
 * another namespace, the neighbour's, are not slowed down too much. `measure(n)` waits for n more
 * of those edits.
 */

import { until } from '../../support/until.ts';
import { aPolicy, attack } from './attack.ts';
import { aDeployment } from './pods.ts';

const DEPLOYMENTS = 40;
const REFERENCES = 200;

attack(
  'a tenant makes pods that each refer to hundreds of other ConfigMaps, for a policy that names no sources: the policy says that they are too many',
  async ({ tenant, measure }) => {
    await tenant.create(...Array.from({ length: DEPLOYMENTS }, (_, i) => aReferringDeployment(i)));
    await tenant.create(
      aPolicy('web', {
        sources: undefined,
        handle: { restart: {} },
        targets: { selector: { matchLabels: { all: 'web' } } },
      }),
    );
    const message = async () => (await tenant.policy('web'))?.status?.message ?? '';
    const all = `refer to ${DEPLOYMENTS * REFERENCES} ConfigMaps and Secrets`;
    await until(
      'the policy has counted all references',
      async () => (await message()).includes(all),
      120_000,
    );
    await measure(5);
  },
);

/**
 * A Deployment whose pod is never scheduled. Its references end in a digest of zeros, which is how
 * a pinned pod refers to a source that did not exist.
 */
function aReferringDeployment(i: number): object {
  type Template = {
    readonly metadata: object;
    readonly spec: { readonly containers: readonly [object] };
  };
  const deployment = aDeployment(`web-${i}`) as { readonly spec: { readonly template: Template } };
  const { spec } = deployment.spec.template;
  const envFrom = Array.from({ length: REFERENCES }, (_, n) => ({
    configMapRef: { name: `a${i}-${n}-0000000000000000`, optional: true },
  }));
  const template = {
    metadata: { labels: { app: `web-${i}`, all: 'web' } },
    spec: { ...spec, schedulerName: 'nobody', containers: [{ ...spec.containers[0], envFrom }] },
  };
  return { ...deployment, spec: { ...deployment.spec, template } };
}
