import { inFilesOrCluster } from './command.ts';
import { objectsIn } from '../manifests/documents.ts';
import { fileOption, readFiles } from '../manifests/files.ts';
import { migrate as migrated } from '../migrate/migrate.ts';
import type { Seen } from '../migrate/object.ts';
import { readNamespace } from '../migrate/read-namespace.ts';

export const migrate = inFilesOrCluster<{ readonly filename?: readonly string[] }>(
  {
    usage: 'migrate',
    says: 'print policies that replace the annotations of these tools: Stakater Reloader, wave-k8s and the Spring Cloud configuration watcher. stderr lists annotations that have no equivalent',
    example: 'kubectl reload migrate -n shop > policies.yaml',
    options: [fileOption('a file of manifests, or - for stdin, in place of the cluster; repeatable')],
    exitCodes: '0 done; 1 there is nothing to migrate, or the API server refused; 2 the files or the command line are wrong.',
  },
  ({ options: { filename } }) =>
    filename === undefined ? null : migrated(objectsIn(readFiles(filename)).map(({ value }) => value as Seen)),
  async ({ cluster }) => migrated(await readNamespace(cluster)),
);
