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

/** Each name looks like the pin of a source that did not exist. Nobody schedules the pod. */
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
