import { Option } from 'commander';
import { offline } from './command.ts';
import { appended, fileOption, readFiles } from '../manifests/files.ts';
import { injectInto } from '../manifests/inject.ts';

type Options = {
  readonly filename: readonly string[];
  readonly policy?: readonly string[];
  readonly image: string;
  readonly operator: string;
};

export const inject = offline<Options>(
  {
    usage: 'inject',
    says: 'print your manifests with the sidecar added, as our admission webhook would add it to pods. Comments and the order of fields are kept',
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
