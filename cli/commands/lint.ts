import { offline } from './command.ts';
import { fileOption, readFiles } from '../manifests/files.ts';
import { lint as linted } from '../manifests/lint.ts';

export const lint = offline<{ readonly filename: readonly string[] }>(
  {
    usage: 'lint',
    says: 'find mistakes in policies in files. It needs no cluster',
    example: 'kubectl reload lint -f policy.yaml -f web.yaml',
    options: [fileOption().makeOptionMandatory()],
    exitCodes:
      '0 no mistake; 1 a mistake; 2 the files or the command line are wrong; 3 you can apply the policy, but it has neither handle.verify nor a gate to check the apps after an edit. The output says which to add.',
  },
  ({ options: { filename } }) => linted(readFiles(filename)),
);
