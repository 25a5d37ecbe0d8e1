import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { aPolicy, healthy } from '../testing/objects.ts';

const targets = { workload: { kind: 'Deployment', name: 'checkout' } };
const policy = aPolicy(healthy, 'deployment-checkout', { targets });
const kube = {
  get: async () => null,
  list: async (path: string) => ({
    metadata: {},
    items: path.endsWith('/shop/reloadpolicies') ? [policy] : [],
  }),
  close: async () => {},
} as unknown as Kube;

for (const [line, namespace, message] of [
  ['get chekout', 'shop', /did you mean checkout\?$/],
  ['get deployment/chekout', 'shop', /did you mean deployment\/checkout\?$/],
  ['get deployment/db', 'shop', /: see what is protected with kubectl reload status -n shop$/],
  ['get', 'shpo', /^there is no namespace shpo$/],
  ['status', 'shpo', /^there is no namespace shpo$/],
] as const)
  test(`a typing mistake is pointed out: ${line} -n ${namespace}`, async () => {
    const outcomes: Outcome[] = [];
    const program = createProgram({
      open: async () => ({ namespace, kube }),
      end: (it) => outcomes.push(it),
    });
    await program.parseAsync(line.split(' '), { from: 'user' });
    assert.match(outcomes[0]?.stderr.join() ?? '', message);
    assert.equal(outcomes[0]?.exitCode, 1);
  });
