import { kubectl } from './kubectl.ts';

/** Binds a role of the chart to `NAMESPACE:ACCOUNT`, for tests in which no operator runs. */
export async function bindRole(role: string, account: string, namespace: string): Promise<void> {
  const grant = [`--clusterrole=${role}`, `--serviceaccount=${account}`];
  await kubectl(['create', 'rolebinding', role, '-n', namespace, ...grant]);
}
