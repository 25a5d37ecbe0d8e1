import { Option } from 'commander';
import { appended, fileOption, parseObjects, readFiles } from '../manifests/files.ts';
import { injectInto } from '../manifests/inject.ts';
import { lintFiles } from '../manifests/lint.ts';
import { migrateObjects, readNamespace } from '../migrate/migrate.ts';
import { inFilesOrCluster, offline } from './command.ts';
import type { AnnotatedObject } from '../migrate/tools.ts';

export const lint = offline<{ readonly filename: readonly string[] }>(
  {
    usage: 'lint',
    description: 'find mistakes in policies in files. It needs no cluster',
    example: 'kubectl reload lint -f policy.yaml -f web.yaml',
    options: [fileOption().makeOptionMandatory()],
    exitCodes:
      '0 no mistake; 1 a mistake; 2 the files or the command line are wrong; 3 you can apply the policy, but it checks the apps too little after an edit. The output says what to change.',
  },
  ({ options: { filename } }) => lintFiles(readFiles(filename)),
);

type InjectOptions = {
  readonly filename: readonly string[];
  readonly policy?: readonly string[];
  readonly image: string;
  readonly operator: string;
};

export const inject = offline<InjectOptions>(
  {
    usage: 'inject',
    description:
      'print your manifests with the sidecar added, as our admission webhook would add it to pods. Comments and the order of fields are kept',
    example: 'kubectl reload inject -f policy.yaml -f web.yaml > injected.yaml',
    options: [
      fileOption().makeOptionMandatory(),
      new Option('--policy <file>', 'a file with a ReloadPolicy, if the other files do not have it; repeatable').argParser(appended),
      new Option('--image <ref>', "the sidecar's image").default('localhost/fleet-reload-sidecar:dev'),
      new Option('--operator <host:port>', 'the address of the operator').default('fleet-reload.fleet-reload-system.svc:8443'),
    ],
    exitCodes:
      '0 done; 1 a pod cannot get the sidecar: stderr says why, and no manifest is printed; 2 the files or the command line are wrong.',
  },
  ({ options: { filename, policy = [], image, operator } }) => injectInto(readFiles(filename), readFiles(policy), { image, operator }),
);

export const migrate = inFilesOrCluster<{ readonly filename?: readonly string[] }>(
  {
    usage: 'migrate',
    description:
      'print policies that replace the annotations of these tools: Stakater Reloader, wave-k8s and the Spring Cloud configuration watcher. stderr lists annotations that have no equivalent',
    example: 'kubectl reload migrate -n shop > policies.yaml',
    options: [fileOption('a file of manifests, or - for stdin, in place of the cluster; repeatable')],
    exitCodes: '0 done; 1 there is nothing to migrate, or the API server refused; 2 the files or the command line are wrong.',
  },
  ({ options: { filename } }) =>
    filename === undefined ? null : migrateObjects(parseObjects(readFiles(filename)).map(({ value }) => value as AnnotatedObject)),
  async ({ cluster }) => migrateObjects(await readNamespace(cluster)),
);
