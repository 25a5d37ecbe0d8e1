/** A backup and restore of the test app, as Velero makes them. */

import { kubectl } from './kubectl.ts';
import type { StartingWorkload } from './starting-workload.ts';
import { until } from './until.ts';

/**
 * Deletes the app, its policy and our copies. The returned function restores some kinds as a backup
 * tool does: without the status, the uids, the owners and generateName. `hasAllCopies` is for a
 * tool that ignores our exclusion labels.
 */
export async function backUpAndDelete({ namespace, pods }: StartingWorkload, hasAllCopies = false) {
  type Item = { kind: string; metadata: { name: string; labels?: object; annotations?: object } };
  const run = (...args: string[]) => kubectl([...args, '-n', namespace]);
  const list = async (...args: string[]) =>
    (JSON.parse(await run('get', ...args, '-o', 'json')) as { items: Item[] }).items;
  const copies = ['secrets,configmaps', '-l', 'fleetreload.dev/copy'];
  const included = copies.with(2, 'fleetreload.dev/copy,velero.io/exclude-from-backup!=true');
  const backup = [
    ...(await list(...(hasAllCopies ? copies : included))),
    ...(await list('pods,rs,controllerrevisions,deployments,sts,rp')),
  ];
  await run('delete', 'reloadpolicies,deployments,sts,reloads', '--all', '--cascade=foreground');
  await until('the pods are gone', () => pods().length === 0);
  await run('delete', ...copies);
  return async (...kinds: readonly string[]) => {
    const items = kinds
      .flatMap((kind) => backup.filter((it) => it.kind === kind))
      .filter(({ metadata }) => !('deletionTimestamp' in metadata))
      .map(({ metadata: { name, labels, annotations }, ...item }) => ({
        ...item,
        status: undefined,
        metadata: { name, labels, annotations },
      }));
    const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await kubectl(['create', '-n', namespace, '-f', '-'], manifest);
  };
}
