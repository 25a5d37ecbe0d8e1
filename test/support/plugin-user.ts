import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { parse, stringify } from 'yaml';
import { kubectl } from './kubectl.ts';
import { plugin } from './plugin.ts';
import { until } from './until.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'users-'));
after(() => rmSync(FOLDER, { recursive: true }));

/**
 * Creates a ServiceAccount with an optional ClusterRole in its namespace. Returns the path of its
 * kubeconfig.
 */
export async function createUser(namespace: string, name: string, role?: string): Promise<string> {
  await kubectl(['create', 'serviceaccount', name, '-n', namespace]);
  if (role !== undefined)
    await kubectl([
      'create',
      'rolebinding',
      name,
      `--clusterrole=${role}`,
      `--serviceaccount=${namespace}:${name}`,
      '-n',
      namespace,
    ]);
  const token = (await kubectl(['create', 'token', name, '-n', namespace])).trim();
  const { clusters } = parse(await kubectl(['config', 'view', '--raw', '--flatten'])) as {
    clusters: readonly { name: string }[];
  };
  const context = { name, context: { cluster: clusters[0]?.name, user: name, namespace } };
  const kubeconfig = join(FOLDER, name);
  const users = [{ name, user: { token } }];
  writeFileSync(
    kubeconfig,
    stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters,
      users,
      contexts: [context],
      'current-context': name,
    }),
  );
  // The aggregated roles are put together by a controller.
  if (role !== undefined)
    await until(
      `${name} may look`,
      async () => (await plugin(['get'], { kubeconfig })).status === 0,
      30_000,
    );
  return kubeconfig;
}
