/** The policy of examples/nginx with short times, for the demo and the tests. Not safe to copy. */

import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

export const FIRST_BAKE_MS = 8000;

type Manifest = {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly handle: object };
};

export function readQuickPolicy(): Manifest {
  const file = `${import.meta.dirname}/../../examples/nginx/3-policy.yaml`;
  const policy = parse(readFileSync(file, 'utf8')) as Manifest;
  const spec = {
    ...policy.spec,
    handle: { ...policy.spec.handle, timeout: '3s' },
    waves: [
      { upTo: 1, bake: `${FIRST_BAKE_MS / 1000}s` },
      { upTo: '30%', bake: '3s' },
      { upTo: '100%', bake: '3s' },
    ],
    maxUnavailable: '50%',
  };
  return { ...policy, spec };
}
