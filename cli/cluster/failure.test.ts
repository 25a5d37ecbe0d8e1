import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adviseRevert } from './failure.ts';

for (const [manager, workload, command] of [
  ['helm', 'deployment/web', 'helm rollback store -n shop'],
  ['helm-controller', 'deployment/web', 'git revert COMMIT'],
  ['kustomize-controller', undefined, 'git revert COMMIT'],
  ['argocd-controller', undefined, 'git revert COMMIT'],
  ['kubectl-set', 'deployment/web', 'kubectl rollout undo deployment/web -n shop'],
  ['kubectl-edit', undefined, 'kubectl reload diff web -n shop'],
] as const)
  test(`after a change by ${manager} in a Helm release, the advice is ${command}`, () => {
    const change = { namespace: 'shop', policy: 'web', helmRelease: 'store', manager, workload };
    assert.equal(adviseRevert(change).split(': ')[1], command);
  });
