/**
 * A DaemonSet's pod is *misplaced* if the DaemonSet no longer selects its node. The node `small`
 * has 4 cores, and `large` has 16.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { stripWorkload } from '../../../lib/workloads/workloads.ts';
import { findUnwantedPods } from './unwanted-pods.ts';

const cores = (operator: string) => ({
  matchExpressions: [{ key: 'cores', operator, values: ['8'] }],
});

for (const [term, expected] of [
  [cores('Gt'), 'small'],
  [cores('Lt'), 'large'],
  [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['small'] }] }, 'large'],
] as const)
  test(`with the node affinity ${JSON.stringify(term)}, the pod on the ${expected} node is misplaced`, () => {
    const nodeAffinity = {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] },
    };
    const workload = stripWorkload('DaemonSet', {
      metadata: { name: 'agent' },
      spec: { template: { spec: { affinity: { nodeAffinity } } } },
      status: { desiredNumberScheduled: 1 },
    } as never);
    const owner = workloadId('DaemonSet', 'agent');
    const selected = ['small', 'large'].map((node) => ({
      name: node,
      node,
      owner,
      phase: 'Running',
    }));

    const unwanted = findUnwantedPods(
      { selected, templates: [], workloadOf: () => workload } as never,
      (node) => ({ cores: node === 'small' ? '4' : '16' }),
    );

    assert.deepEqual(
      unwanted.filter(({ why }) => why === 'misplaced').map(({ name }) => name),
      [expected],
    );
  });
