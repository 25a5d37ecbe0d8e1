import { createPodWithRawByte } from '../../support/raw-bytes.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { anApp } from './pods.ts';

attack(
  'a tenant creates a pod with invalid UTF-8: the operator still sees later pods',
  async ({ tenant }) => {
    await createPodWithRawByte(tenant.namespace, 'raw', tenant.namespace);
    await tenant.apply(aSource('web-config', { a: '0' }));
    await tenant.apply(
      aPolicy('web', {}),
      anApp('web', { configMap: { name: 'web-config' } }, 'to.end()'),
    );
    await until(
      'the later pod is connected',
      async () => (await tenant.policy('web'))?.status?.pods?.applied === 1,
      120_000,
    );
  },
);
