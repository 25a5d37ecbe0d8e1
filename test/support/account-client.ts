import assert from 'node:assert/strict';
import { connectAs, type Kube } from '../../lib/kube/client.ts';
import { readKubeconfig, toCredentials } from '../../lib/kube/credentials.ts';
import { kubectl } from './kubectl.ts';

/** A client with a real token of a ServiceAccount, and no other credentials. */
export async function connectAsAccount(namespace: string, account: string): Promise<Kube> {
  const token = (await kubectl(['create', 'token', account, '-n', namespace])).trim();
  const config = await readKubeconfig();
  const cluster = config.getCurrentCluster() ?? assert.fail('the kubeconfig has no cluster');
  config.loadFromClusterAndUser(cluster, { name: account, token });
  return connectAs(toCredentials(config), { version: 'test' });
}
