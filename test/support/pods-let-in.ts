import { kubectl } from './kubectl.ts';
import { until } from './until.ts';

/** Waits for the default ServiceAccount. A new namespace admits no pods until it exists. */
export async function podsAreLetIn(namespace: string): Promise<void> {
  const isThere = () =>
    kubectl(['-n', namespace, 'get', 'serviceaccount', 'default']).then(
      () => true,
      () => false,
    );
  await until(`${namespace} has its ServiceAccount`, isThere);
}
